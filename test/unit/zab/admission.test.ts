import { expect, it } from 'vitest';
import { ZXID_NONE } from '../../../src/base/model/zxid.ts';
import { FastElection } from '../../../src/zab/election/fast-election.ts';
import { PeerState } from '../../../src/zab/messages.ts';
import { FakeContext, z } from './fake.ts';
import { Ensemble } from './leader-rig.ts';

/* Peers that send no extension, as Apache ZooKeeper does. */

const NO_DATABASE = z(0xffffffff, 0xffffffff);
const withHistory = { committed: [z(1, 1)], acceptedEpoch: 1, currentEpoch: 1 };

function looking(leader, zxid, peerEpoch) {
  return {
    kind: 'notification',
    state: PeerState.LOOKING,
    leader,
    zxid,
    peerEpoch,
    electionEpoch: 1,
    version: 2,
    config: null,
  };
}

it.each([ZXID_NONE, NO_DATABASE])(
  'an empty follower at %s does not complete a quorum, and gets a snapshot after one',
  (zxid) => {
    const e = new Ensemble(withHistory);
    e.info('empty', 2).disk().effects();
    expect(e.ackEpoch('empty', zxid, 0).effects()).toEqual([]);
    e.join('a', 3, z(1, 1), 1).disk().effects();
    expect(e.ack('a').effects()).toEqual(['a <- UPTODATE', 'a <- PING 2.0']);
    expect(e.pong('a').effects()).toEqual(['empty <- SNAP 1.1', 'stream empty']);
  },
);

it.each([
  ['a longer history', z(7, 1), 7, false],
  ['a shorter history', z(1, 1), 1, true],
])('a voter with a later promise and %s', (_what, zxid, epoch, resigns) => {
  const e = new Ensemble(withHistory).establish();
  e.ctx.screen.accepts(3, looking(3, zxid, epoch));
  e.info('b', 3, 7);
  expect(e.ctx.left !== null).toBe(resigns);
});

it('an empty server supports a candidate only when the others make a quorum', () => {
  const ctx = new FakeContext();
  const election = new FastElection(ctx, 0);
  election.start();
  const hear = (from) => {
    const vote = looking(2, z(1, 5), 1);
    ctx.screen.accepts(from, vote);
    return election.message(from, vote);
  };
  expect(hear(2)).toBeUndefined();
  expect(ctx.effects().filter((line) => line.includes('1.5'))).toEqual([]);
  expect(hear(3)?.vote.leader).toBe(2);
});

it('the vote of a server without a database does not count', () => {
  const election = new FastElection(new FakeContext(), 0);
  election.start();
  expect(election.message(2, looking(2, NO_DATABASE, 0))).toBeUndefined();
  expect(election.proposal.leader).toBe(1);
});
