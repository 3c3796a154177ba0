import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { UnbatchedWrites } from '../../../../src/base/util/unbatched-writes.ts';
import type { QuorumLink, Transport } from '../../../../src/index.ts';
import { Packet } from '../../../../src/zab/messages.ts';
import { Rig } from '../../../system/ensemble/rig.ts';

test('a write is expected to be unbatched when several before it were, and no other is in flight', () => {
  const writes = new UnbatchedWrites();
  const expected: boolean[] = [];
  for (let i = 0; i < 5; i++) {
    expected.push(writes.areExpected(0));
    writes.committed(1);
  }
  expect(expected).toEqual([false, false, false, false, true]);
  expect([writes.areExpected(1), writes.areExpected(2)]).toEqual([true, false]);
  writes.committed(2);
  writes.committed(1);
  expect(writes.areExpected(0)).toBe(false);
});

type Sent = (type: number, isUrgent: boolean, link: QuorumLink) => void;

/** Reports the type of each message and whether it was urgent, or followed at once by an urgent one. */
function recording(transport: Transport, sent: Sent): Transport {
  const record = (link: QuorumLink): QuorumLink => {
    const send = link.send.bind(link);
    const buffered: number[] = [];
    const flush = (isUrgent: boolean): void => {
      for (const type of buffered.splice(0)) sent(type, isUrgent, link);
    };
    link.send = (message, isUrgent = false) => {
      buffered.push(message.type);
      if (isUrgent) flush(true);
      else queueMicrotask(() => flush(false));
      send(message);
    };
    return link;
  };
  return {
    open(options, handler, done) {
      const incoming = (link: QuorumLink) => handler.incoming(record(link));
      const outer = {
        ...handler,
        incoming,
        election: handler.election.bind(handler),
        electionLink: handler.electionLink.bind(handler),
      };
      transport.open(options, outer, (error, open) => {
        if (open !== undefined) {
          const dial = open.dial.bind(open);
          open.dial = (peer, owner) => record(dial(peer, owner));
        }
        done(error, open);
      });
    },
  };
}

/** Starts three servers, and then stops their time so that no PING becomes due and flushes the messages under test. */
async function startRecorded(sent: Sent, earlyCommit = true) {
  const rig = new Rig({ voters: 3, earlyCommit });
  const now = vi.spyOn(rig.clock, 'now');
  for (const { id } of rig.servers) rig.make(id, { transport: recording(rig.network.transport(), sent) });
  await Promise.all([...rig.nodes.values()].map((node) => node.start()));
  const roles = await rig.roles();
  now.mockReturnValue(rig.clock.now());
  return { rig, ...roles };
}

test('messages of an unbatched write are sent immediately, and those of concurrent writes at the end of the turn', async () => {
  const steps = [Packet.REQUEST, Packet.PROPOSAL, Packet.ACK, Packet.COMMIT];
  let seen = new Map<number, boolean[]>();
  const sent = (type: number, isUrgent: boolean): void => void seen.set(type, [...(seen.get(type) ?? []), isUrgent]);
  const { rig, others } = await startRecorded(sent);
  const session = await others[0].openSession();
  for (let i = 0; i < 10; i++) await session.create(`/before${i}`);
  await rig.converge();
  seen = new Map();
  await session.create('/lone');
  await rig.converge();
  for (const step of steps) expect(seen.get(step), `packets of type ${step}`).not.toContain(false);
  await Promise.all(Array.from({ length: 20 }, (_, i) => session.create(`/many${i}`)));
  seen = new Map();
  await Promise.all(Array.from({ length: 20 }, (_, i) => session.create(`/more${i}`)));
  for (const step of [Packet.REQUEST, Packet.PROPOSAL])
    expect(seen.get(step), `packets of type ${step}`).not.toContain(true);
  // Only the leader's ACK to the follower whose callers await it does not wait.
  expect(seen.get(Packet.ACK)?.toSorted()).toEqual([false, false, false, true]);
  await rig.stopAll();
});

test('without earlyCommit, among concurrent writes a COMMIT is sent immediately only to the follower whose caller awaits it', async () => {
  const commits = new Map<QuorumLink, Set<boolean>>();
  const { rig, leader, others } = await startRecorded((type, isUrgent, link) => {
    if (type === Packet.COMMIT) commits.set(link, (commits.get(link) ?? new Set()).add(isUrgent));
  }, false);
  const urgenciesOfWritesAt = async (node) => {
    const write = () => Promise.all(Array.from({ length: 20 }, () => node.session.setData('/', 'x')));
    await write();
    await rig.converge();
    commits.clear();
    await write();
    await rig.converge();
    return [...commits.values()].map((urgencies) => [...urgencies].join()).sort();
  };
  expect(await urgenciesOfWritesAt(others[0])).toEqual(['false', 'true']);
  expect(await urgenciesOfWritesAt(leader)).toEqual(['false', 'false']);
  await rig.stopAll();
});

test("without earlyCommit, the COMMIT of a write at the leader leaves with the proposal of that caller's next write", async () => {
  const seen: [type: number, isUrgent: boolean][] = [];
  const { rig, leader } = await startRecorded((type, isUrgent) => seen.push([type, isUrgent]), false);
  const session = await leader.openSession();
  for (let i = 0; i < 20; i++) await session.create(`/before${i}`);
  seen.length = 0;
  for (let i = 0; i < 10; i++) await session.create(`/after${i}`);
  await rig.converge();
  const urgencies = (type: number) => new Set(seen.filter(([one]) => one === type).map(([, isUrgent]) => isUrgent));
  expect([urgencies(Packet.COMMIT), urgencies(Packet.PROPOSAL)]).toEqual([new Set([false]), new Set([true])]);
  await nextTurn();
  seen.length = 0;
  await session.create('/single');
  expect(urgencies(Packet.COMMIT)).toEqual(new Set([true]));
  await rig.stopAll();
});
