import { expect, test } from 'vitest';
import { zxidHex } from '../../../src/base/model/zxid.ts';
import { Candidacy } from '../../../src/zab/election/candidacy.ts';
import { notification } from '../../../src/zab/election/notification.ts';
import { NO_VOTE } from '../../../src/zab/election/vote.ts';
import { Packet, PeerState, PROTOCOL_VERSION } from '../../../src/zab/messages.ts';
import { Follower } from '../../../src/zab/roles/follower.ts';
import { HistoryFetch } from '../../../src/zab/sync/history-fetch.ts';
import { HistorySource } from '../../../src/zab/sync/history-source.ts';
import { entry, FakeContext, FakeLink, z } from './fake.ts';

const link = new FakeLink('L');
const OWN = { committed: [z(2, 1), z(2, 2)], currentEpoch: 2, acceptedEpoch: 5 };

const offer = (epoch, last, transfer = true) => ({
  type: Packet.LEADERINFO,
  zxid: z(epoch, 0),
  protocolVersion: PROTOCOL_VERSION,
  extension: { transfer, last: zxidHex(last) },
});

function connected(Role) {
  const ctx = new FakeContext(OWN);
  const role = new Role(ctx, 3);
  role.dialled(link);
  ctx.effects();
  const receive = (...messages) => {
    for (const message of messages) role.message(link, message);
    return ctx.effects();
  };
  return { ctx, role, receive };
}

test('a fetch promises nothing, stores the entries before the epoch, commits nothing, and ends once it is durable', () => {
  const { ctx, role, receive } = connected(HistoryFetch);
  expect(receive(offer(3, z(3, 1)))).toEqual(['L <- durable ACKEPOCH 2.2 epoch -1']);
  expect(
    receive(
      { type: Packet.DIFF, zxid: z(3, 1) },
      { type: Packet.PROPOSAL, entry: entry(z(3, 1)) },
      { type: Packet.COMMIT, zxid: z(3, 1) },
      { type: Packet.NEWLEADER, zxid: z(3, 0), config: null },
    ),
  ).toEqual(['append 3.1', 'currentEpoch 3', 'L <- durable ACK 3.0']);
  ctx.isDurable = false;
  role.persisted();
  expect(ctx.left).toBe(null);
  ctx.isDurable = true;
  role.persisted();
  expect([ctx.left, ctx.history.promisedEpoch]).toEqual(['the history is complete', 5]);
});

test.each([
  ['an equal history', HistoryFetch, offer(2, z(2, 2)), 'not longer'],
  ['more entries of an earlier epoch', HistoryFetch, offer(1, z(1, 9)), 'not longer'],
  ['a leader', HistoryFetch, offer(6, z(5, 1), false), 'offers no history'],
  ['a transfer that a follower has not asked for', Follower, offer(6, z(5, 1)), 'does not lead'],
])('%s is rejected before anything is written', (_name, Role, message, reason) => {
  const { ctx, receive } = connected(Role);
  expect(receive(message)).toEqual(['close L']);
  expect(ctx.left).toContain(reason);
});

test.each([
  ['with a durable history', OWN, true, 'L <- LEADERINFO 2.0'],
  ['with a write in flight', OWN, false, 'close L'],
  ['without a history', {}, true, 'close L'],
])('the response of a source %s', (_name, shape, isDurable, effect) => {
  const ctx = Object.assign(new FakeContext(shape), { isDurable });
  const request = { type: Packet.FOLLOWERINFO, serverId: 2, protocolVersion: PROTOCOL_VERSION };
  new HistorySource(ctx).requested(link, { ...request, extension: { transfer: true } });
  expect(ctx.effects()).toEqual([effect]);
});

test.each([
  ['with a durable history fetches the longest', OWN, true, 2],
  ['with a write in flight fetches none', OWN, false, undefined],
  ['without a history fetches none', {}, true, undefined],
])('a candidate %s', (_name, shape, isDurable, source) => {
  const ctx = Object.assign(new FakeContext(shape), { isDurable });
  for (const id of [2, 3]) {
    const other = new FakeContext({ id, committed: [z(6 - id, 1)] });
    ctx.reachability.heard(id, notification(other, 1, PeerState.LOOKING, NO_VOTE, 1), false);
  }
  const own = { leader: 1, zxid: ctx.history.lastLogged, peerEpoch: ctx.history.reachedEpoch };
  expect(new Candidacy(ctx, own, new Map()).historyToFetch?.leader).toBe(source);
});
