import { afterEach, expect, it, vi } from 'vitest';
import { runSeed } from '../../../src/testing/explore/run.ts';
import type { Violation } from '../../../src/testing/probes/probe.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { Outbox } from '../../../src/zab/outbox.ts';
import { Peer } from '../../../src/zab/peer.ts';
import { begin, create, level } from '../../simulation/scenarios/kit.ts';

/* With a fault in the replica or its disk, the check of the right rule is the first to report. */

type Fault = (sim: Simulator) => unknown;

afterEach(() => void vi.restoreAllMocks());

/** Writes, a failover, and the return of the former leader with an uncommitted write. */
async function failover(sim: Simulator): Promise<void> {
  const leader = sim.leader!;
  const others = sim.servers.filter((id) => id !== leader);
  const session = await sim.openSession(leader);
  await create(session, '/a', '/b');
  await level(sim, leader, ...others);
  sim.isolate(leader);
  begin(session, '/uncommitted');
  await sim.until(() => others.some((next) => others.every((id) => sim.serves(id, next))));
  sim.crash(leader, { power: true });
  sim.heal();
  sim.restart(leader);
  await sim.settled();
  await create(await sim.openSession(leader), '/c');
}

async function firstBroken(fault: Fault): Promise<string | undefined> {
  const { failure } = await runSeed(1, { faults: false, setup: async (sim) => fault(sim), scenario: failover });
  return (failure as Violation | null)?.rule ?? failure?.message;
}

/** A crash returns the data directory to its present state, in the files that match. */
const forgets =
  (files: RegExp): Fault =>
  async (sim) => {
    const id = sim.servers.find((server) => server !== sim.leader)!;
    await create(await sim.openSession(id), '/kept');
    const disk = sim.disk(id);
    const paths = disk.list('/data').filter((path) => files.test(path));
    const before = paths.map((path) => disk.get(path)!.slice());
    await create(await sim.openSession(id), '/forgotten');
    const leader = sim.leader!;
    sim.crash(leader);
    sim.restart(leader);
    await sim.settled();
    sim.crash(id);
    for (const [i, path] of paths.entries()) disk.put(path, before[i]);
    sim.restart(id);
    await sim.settled();
  };

const outbox = Outbox.prototype;

it('nothing is reported without a fault', async () => expect(await firstBroken(() => {})).toBeUndefined());

it.each<[rule: string, what: string, Fault]>([
  [
    'DurableBeforeAck',
    'messages do not wait for the disk',
    () => vi.spyOn(outbox, 'sendDurable').mockImplementation(outbox.send),
  ],
  [
    'DurableBeforeAck',
    'the current epoch is not written',
    () => vi.spyOn(outbox, 'setCurrentEpoch').mockReturnValue(0),
  ],
  ['DurableBeforeAck', 'a TRUNC is not carried out', () => vi.spyOn(outbox, 'truncate').mockReturnValue()],
  [
    'Leadership2',
    'everybody is a quorum',
    async (sim) => {
      // The checks have rules of their own, which must stay sound.
      const { tick } = Peer.prototype;
      vi.spyOn(Peer.prototype, 'tick').mockImplementation(function (this: Peer) {
        Object.assign(this.config.quorum, { isQuorum: () => true, intersectsEveryQuorum: () => true });
        tick.call(this);
      });
      sim.isolate(sim.servers.find((id) => id !== sim.leader)!);
      await sim.advance(30_000);
    },
  ],
  ['DurableIsKept', 'a crash takes an entry from the disk', forgets(/\/log\.|watermark/)],
  ['EpochsNeverGoBack', 'a crash takes an epoch from the disk', forgets(/Epoch$|watermark/)],
  [
    'TimeNeverBack',
    'a commit is carried out twice',
    () =>
      vi.spyOn(outbox, 'commit').mockImplementationOnce(function (this: Outbox, entry) {
        this.committed.push(entry, entry);
      }),
  ],
  [
    'NoGap',
    'a commit is left out',
    async (sim) => {
      const session = await sim.openSession(sim.leader!);
      await level(sim, sim.leader!, ...sim.servers);
      vi.spyOn(outbox, 'commit').mockReturnValueOnce();
      begin(session, '/skipped');
    },
  ],
])('%s is reported when %s', async (rule, _what, fault) => {
  expect(await firstBroken(fault)).toBe(rule);
});
