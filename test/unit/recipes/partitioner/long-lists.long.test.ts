import { AsyncLocalStorage } from 'node:async_hooks';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Clock, Session } from 'zab-ensemble';
import { json, Partitioner, Schedule, SharedValue, type Term } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { slotOf } from '../../../../src/recipes/partitioner/slots.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { thorough } from '../../../support/thorough.ts';

let sim: Simulator;
let clock: Clock;
let held: Set<string>;
let faults: string[];
const request = new AsyncLocalStorage<string>();

async function begin(servers: number): Promise<void> {
  sim = createSimulation({ seed: 6, servers });
  await sim.start();
  [clock, held, faults] = [sim.machine(1).clock, new Set(), []];
}
afterEach(async () => {
  await sim.close();
  expect(faults).toEqual([]);
});

const list = (length: number): string[] => Array.from({ length }, (_, n) => `item-${n}`);
/** Too long for a lock per item. */
const LONG = [...list(20), 'x'.repeat(800_000)];

function worker(session: Session, id: string, items: readonly string[]) {
  const [leaving, mine] = [new AbortController(), new Set<string>()];
  const work = async (item: string, { signal }: Term): Promise<void> => {
    if (held.has(item) || request.getStore() !== id) faults.push(`${item} in ${id}`);
    for (const set of [held, mine]) set.add(item);
    await new Promise((resolve) => signal.addEventListener('abort', resolve));
    for (const set of [held, mine]) set.delete(item);
  };
  const partitioner = new Partitioner(session, '/shards', items, { id, clock });
  const done = request.run(id, () => partitioner.run(work, { signal: leaving.signal }));
  const leave = (): Promise<void> => {
    leaving.abort();
    return sim.run(done);
  };
  return { partitioner, mine, leave };
}

describe('a partitioner with a long list', () => {
  beforeEach(() => begin(1));

  thorough(it)('shares 30,000 items with a bounded number of znodes and transactions', async () => {
    const [items, session] = [list(30_000), await sim.openSession(1)];
    const first = worker(session, 'first', items);
    await sim.until(() => held.size === items.length);
    expect((await sim.run(session.getEphemerals())).length).toBeLessThan(1030);
    const second = worker(await sim.client().connect(), 'second', items);
    await sim.until(() => held.size === items.length && second.mine.size > 14_500);
    expect(first.mine.size).toBeGreaterThan(14_500);
    expect(sim.node(1).tree.lastZxid.low).toBeLessThan(20_000);
  });

  it('takes turns with processes that lock single items', async () => {
    const start = async (id: string, items: readonly string[]) => worker(await sim.openSession(1), id, items);
    const candidates = (count: number) =>
      sim.until(() => sim.node(1).tree.getChildren('/shards/planner')?.length === count);
    const first = await start('first', list(20));
    await candidates(1);
    const slots = await start('slots', LONG);
    await candidates(2);
    const last = await start('last', list(20));
    await sim.until(() => first.mine.size === 10 && last.mine.size === 10);
    const told = new Set<string>();
    slots.partitioner.on('change', (item, owner) => owner === 'slots' && told.add(item));
    await first.leave();
    await sim.until(() => slots.mine.size === LONG.length && told.size === LONG.length);
    expect(['item-7', 'unlisted'].map((item) => slots.partitioner.ownerOf(item))).toEqual(['slots', undefined]);
    await slots.leave();
    await sim.until(() => last.mine.size === 20);
  });

  it('restarts a failed item while the others of its slot go on', async () => {
    const [session, leaving] = [await sim.run(sim.connect({ logger() {} })), new AbortController()];
    const ofSlot = list(3000).filter((item) => slotOf(item) === 7);
    const [items, failing] = [[...LONG, ...ofSlot], ofSlot[0]];
    const signals = new Map(items.map((item): [string, AbortSignal[]] => [item, []]));
    const work = (item: string, { signal }: Term) =>
      signals.get(item)!.push(signal) === 1 && item === failing && Promise.reject(new Error('no'));
    const done = new Partitioner(session, '/restarts', items).run(work, { signal: leaving.signal });
    await sim.until(() => signals.get(failing)!.length === 2);
    expect(ofSlot.length).toBeGreaterThan(1);
    const states = ofSlot.flatMap((item) => signals.get(item)!.map(({ aborted }) => aborted));
    expect(states).toEqual([true, ...ofSlot.map(() => false)]);
    leaving.abort();
    await sim.run(done);
  });

  it('refuses a path that is too long for the locks of its slots', async () => {
    const session = await sim.openSession(1);
    expect(() => new Partitioner(session, `/${'p'.repeat(700)}`, list(2000))).toThrow(
      'the path is too long for 2000 items',
    );
    expect(() => new Partitioner(session, `/${'p'.repeat(680)}`, list(2000))).not.toThrow();
  });

  it('keeps each item in the slot that it has had', () => {
    expect(['a', 'item-1', 'zażółć'].map(slotOf)).toEqual([435, 114, 480]);
  });
});

describe.each(['in process', 'over the wire'])('without a quorum, %s', (where) => {
  it('partitioners, a schedule and a followed value end on request', async () => {
    await begin(3);
    const session = await (where === 'in process' ? sim.openSession(1) : sim.client().connect());
    const leaving = new AbortController();
    let jobs = 0;
    const schedule = new Schedule(session, '/job', { every: 100, clock }).run(() => jobs++, { signal: leaving.signal });
    const live = await sim.run(new SharedValue(session, '/value', { codec: json(), initial: 0, clock }).follow());
    const working = worker(session, 'working', list(5));
    await sim.until(() => held.size === 5 && jobs > 0);
    const waiting = worker(session, 'waiting', LONG);
    await sim.until(() => sim.node(1).tree.getChildren('/shards/planner')?.length === 2);
    for (const id of [2, 3]) sim.crash(id);
    await sim.until(() => !live.isCurrent);
    const begun = sim.now;
    leaving.abort();
    for (const { leave } of [working, waiting]) await leave();
    await sim.run(Promise.all([schedule, live.close()]));
    expect(sim.now - begun).toBeLessThan(3 * session.timeout);
  });
});
