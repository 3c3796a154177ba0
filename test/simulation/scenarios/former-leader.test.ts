import { describe, expect, test } from 'vitest';
import { finale } from '../../../src/testing/explore/finale.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { begin, bring, bringLedBy3, create, isPacket, level, linesOf, names, namesOnDisk, stage } from './kit.ts';
import type { Seen } from './seen.ts';

/* A former leader returns when the next one has committed more. It truncates its tail, and gets the difference. */

const TIMING = { tickTime: 100, syncLimit: 3, finalizeWait: 20, maxSessionTimeout: 60_000 };
const transfersTo = (seen: Seen, id: number, from: number): string[] =>
  linesOf(seen, new RegExp(`^${id}<\\d (DIFF|TRUNC|SNAP) `), from);

/** Server 3 is cut off, and logs what `write` sends. Then 2 leads, and creates /new and /newer. */
async function depose3(sim: Simulator, write: () => void): Promise<void> {
  const before = sim.durable.of(3);
  sim.partition([3], [1, 2]);
  write();
  await sim.until(() => sim.durable.of(3).gt(before) && sim.leader === 2 && !sim.node(3).serving);
  await create(await sim.openSession(2), '/new', '/newer');
}

const SOURCES = [
  ['memory', 500],
  ['the log', 1],
] as const;

describe.each(SOURCES)('a fleet with the difference from %s', (_source, commitLogCount) => {
  test.each([
    ['paused', undefined],
    ['cut off', undefined],
    ['paused in a thread', [0.01, 1]],
  ] as const)('a leader that was %s loses no event and no outcome', async (how, threadLatency) => {
    const { sim, seen } = stage({
      seed: 1,
      fleet: true,
      threadLatency,
      ensemble: { commitLogCount, autocreate: undefined },
    });
    await sim.start();
    const former = sim.leader!;
    const [sent, delivered]: string[][] = [[], []];
    let senders = 0;
    const end = sim.now + 5000;
    sim.spawn(former, async ({ node }) => {
      for await (const { changes } of node.changes('/bus', { since: node.tree.lastZxid }))
        delivered.push(...changes.map(({ data }) => new TextDecoder().decode(data!)));
    });
    await sim.advance(50);
    sim.spawn(async ({ node, server, sleep }) => {
      for (senders++; sim.now < end; await sleep(100)) {
        const event = `${server} ${sim.now}`;
        await node.session.set('/bus', event);
        sent.push(event);
      }
      senders--;
    });
    await sim.advance(500);
    const from = seen.lines.length;
    if (how === 'cut off') {
      sim.isolate(former);
      sim.clock.setTimer(3000, () => sim.heal());
    } else sim.pause(former, 3000);
    await sim.until(() => senders === 0 && delivered.length >= sent.length);
    expect(transfersTo(seen, former, from)).toEqual([expect.stringContaining('TRUNC')]);
    expect(seen.has(`${former} shows a tree`, from)).toBe(false);
    expect(delivered.toSorted()).toEqual(sent.toSorted());
  });
});

describe.each(SOURCES)('static members with the difference from %s', (_source, commitLogCount) => {
  test('a tail that is all of its epoch is truncated to the end of the epoch before', async () => {
    const { sim, seen } = stage({ seed: 2, ensemble: { ...TIMING, commitLogCount } });
    await bringLedBy3(sim);
    await create(await sim.openSession(3, { timeout: 60_000 }), '/old');
    await level(sim, 1, 2, 3);
    for (const id of sim.servers) sim.crash(id);
    await bringLedBy3(sim);
    await depose3(sim, () => void sim.openSession(3).catch(() => {}));
    const back = seen.lines.length;
    sim.heal();
    await sim.settled();
    seen.inOrder(['3>2 ACKEPOCH 0x200000001', '3<2 TRUNC 0x100000002', '3 logs 0x300000001'], back);
    expect(transfersTo(seen, 3, back)).toHaveLength(1);
    expect([...sim.treeOf(3).sessions.values()]).toEqual([...sim.treeOf(2).sessions.values()]);
    await finale(sim);
  });

  test('a change of members in the tail has no effect, and one in the difference makes it an observer', async () => {
    const { sim, seen } = stage({ seed: 3, ensemble: { ...TIMING, commitLogCount, reconfigEnabled: true } });
    await bringLedBy3(sim);
    await create(await sim.openSession(3, { timeout: 60_000 }), '/old');
    await level(sim, 1, 2, 3);
    await depose3(
      sim,
      () =>
        void sim
          .node(3)
          .reconfigure({ remove: [1] })
          .catch(() => {}),
    );
    const servers = sim.specs.map((spec) => (spec.id === 3 ? { ...spec, role: 'observer' as const } : spec));
    await sim.run(sim.node(2).reconfigure({ servers }));
    const back = seen.lines.length;
    sim.heal();
    await sim.until(() => sim.node(3).role === 'observing');
    expect(transfersTo(seen, 3, back)).toEqual([expect.stringContaining('TRUNC 0x1')]);
    expect(sim.node(3).members).toEqual(sim.node(2).members);
    sim.crash(3, { power: true });
    await bring(sim, 3);
    expect(sim.node(3).members).toEqual(sim.node(2).members);
    await finale(sim);
  });
});

test('ZOOKEEPER-4643: a power loss at any step between the truncation and the epoch loses no commit', async () => {
  const reached = new Set<string>();
  for (let step = 1; !reached.has('serves'); step++) {
    const { sim, seen } = stage({ seed: step, ensemble: TIMING });
    await bringLedBy3(sim);
    const session = await sim.openSession(3, { timeout: 60_000 });
    await level(sim, 1, 2, 3);
    // The others get /shared and commit it, which server 3 never learns.
    sim.filterSends((_from, to, message) => to !== 3 || !isPacket(message, 'ACK'));
    begin(session, '/shared');
    await sim.until(() => sim.servers.every((id) => sim.durable.of(id).low === 2));
    await depose3(sim, () => begin(session, '/lost'));
    sim.filterSends(null);
    const back = seen.lines.length;
    sim.heal();
    await sim.until(() => seen.has('3 truncates 0x100000002'));
    sim.disk(3).crashAt(step, 'torn', () => sim.crash(3, { power: true }));
    await sim.until(() => !sim.isUp(3) || sim.node(3).serving);
    const stages = ['serves', 'has 0x2', 'has truncated', 'truncates'];
    reached.add(stages.find((what) => seen.has(new RegExp(`^3 ${what}(?! no more)`), back))!);
    if (sim.isUp(3)) break;
    expect(namesOnDisk(sim, 3)).toContain('shared');
    // Its id would win it the election if it claimed the epoch without the difference.
    sim.crash(2);
    await bring(sim, 3, 1);
    expect(names(sim, 3)).toEqual(['new', 'newer', 'shared']);
    expect(seen.has('3 installs', back)).toBe(false);
  }
  expect(reached.size).toBe(4);
});

test('a restarted server whose tail exceeds what it has in memory gets a snapshot at its first attempt', async () => {
  const { sim, seen } = stage({ seed: 4, ensemble: { ...TIMING, commitLogCount: 2 } });
  await bringLedBy3(sim);
  const session = await sim.openSession(3, { timeout: 60_000 });
  await level(sim, 1, 2, 3);
  await depose3(sim, () => {
    for (const path of ['/lost-1', '/lost-2', '/lost-3']) begin(session, path);
  });
  sim.crash(3);
  sim.heal();
  const back = seen.lines.length;
  await bring(sim, 3);
  expect(transfersTo(seen, 3, back)).toEqual(['3<2 SNAP 0x200000003']);
  expect(namesOnDisk(sim, 3)).toEqual(['new', 'newer']);
});
