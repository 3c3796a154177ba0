import { expect, test, vi } from 'vitest';
import { FailureDetector } from '../../../src/zab/failure-detector.ts';
import { PeerState } from '../../../src/zab/messages.ts';
import { FakeContext } from './fake.ts';

const TIMEOUT = 1000;

/** A follower of server 2 with bytes in flight that never arrive. */
function stalledFollower() {
  const ctx = new FakeContext({});
  ctx.config.leaderTimeout = TIMEOUT;
  const link = { bytesSent: 100, bytesReceived: 50 };
  const blocked = vi.fn();
  const detector = new FailureDetector(ctx, () => {});
  detector.watch({
    kind: 'following',
    leaderId: 2,
    serving: true,
    epoch: 1,
    isConnected: true,
    lastHeard: 0,
    link,
    blocked,
  });
  const extension = { heartbeat: 'reply', leaderTimeout: TIMEOUT, sent: 50, received: 80 };
  const reply = { kind: 'notification', state: PeerState.LEADING, leader: 2, peerEpoch: 1, extension };
  ctx.reachability.heard(2, reply, false);
  const advance = (ms, { answered }) => {
    for (const end = ctx.now + ms; ctx.now < end;) {
      ctx.now = detector.deadline;
      detector.tick();
      if (answered) detector.notified(2, reply, () => undefined);
    }
  };
  return { advance, blocked };
}

test('after a partition, the quorum link has a full timeout to deliver again', () => {
  const { advance, blocked } = stalledFollower();
  advance(TIMEOUT / 2, { answered: true });
  advance(2 * TIMEOUT, { answered: false });

  // The first reply can come at the end of its interval, and so just before the second.
  advance(TIMEOUT + TIMEOUT / 5, { answered: true });
  expect(blocked).not.toHaveBeenCalled();

  advance(TIMEOUT / 5, { answered: true });
  expect(blocked).toHaveBeenCalledOnce();
});

test('a few lost heartbeats do not hide a blocked quorum link', () => {
  const { advance, blocked } = stalledFollower();
  advance(TIMEOUT / 2, { answered: true });
  advance(TIMEOUT / 2, { answered: false });
  advance(TIMEOUT / 2 + TIMEOUT / 5, { answered: true });
  expect(blocked).toHaveBeenCalledOnce();
});
