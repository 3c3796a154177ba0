import { beforeAll, describe, expect, it } from 'vitest';
import type { EnsembleNode, Session } from 'zab-ensemble';
import { Counter, keepSession, Lock, Partitioner, Schedule, type Term } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { sleep } from '../../../../src/io/async/waits.ts';
import { divide, type Plan } from '../../../../src/recipes/partitioner/divide.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';

const ITEMS = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];

describe('the assignment of items', () => {
  const sizes = (plan: Plan, members: string[]) =>
    members.map((m) => Object.values(plan).filter((owner) => owner === m).length);
  const moved = (from: Plan, to: Plan) => ITEMS.filter((item) => item in from && from[item] !== to[item]).length;

  it('balances items evenly across members, and moves as few as possible', () => {
    const one = divide(ITEMS, ['x'], {});
    expect(sizes(one, ['x'])).toEqual([7]);
    const two = divide(ITEMS, ['x', 'y'], one);
    expect(sizes(two, ['x', 'y'])).toEqual([4, 3]);
    expect(moved(one, two)).toBe(3);
    const three = divide(ITEMS, ['w', 'x', 'y'], two);
    expect(sizes(three, ['w', 'x', 'y'])).toEqual([2, 3, 2]);
    expect(moved(two, three)).toBe(2);
    const without = divide(ITEMS, ['w', 'y'], three);
    expect(sizes(without, ['w', 'y']).sort()).toEqual([3, 4]);
    expect(moved(three, without)).toBe(3);
  });

  it('keeps a balanced plan, drops removed items, and keeps the plan while there are no members', () => {
    const plan = divide(ITEMS, ['x', 'y'], {});
    expect(divide(ITEMS, ['y', 'x'], plan)).toBe(plan);
    expect(divide(ITEMS, [], plan)).toBe(plan);
    expect(Object.keys(divide(['a', 'z'], ['x', 'y'], plan)).sort()).toEqual(['a', 'z']);
    expect(divide(['__proto__', 'constructor'], ['x'], {})).toEqual(
      Object.fromEntries([
        ['__proto__', 'x'],
        ['constructor', 'x'],
      ]),
    );
  });
});

let sim: Simulator;
let node: EnsembleNode;
beforeAll(async () => {
  sim = createSimulation({ seed: 5 });
  await sim.start();
  node = sim.node(1);
});
const clock = () => sim.machine(1).clock;

/** Ends a session as if it had been silent for its timeout. */
async function expire({ id, password }: Session): Promise<void> {
  const other = await node.openSession({ resume: { id, password } });
  await other.close();
}

/** A process that works on its items until it is told to leave. */
function worker(id: string, items = ITEMS, path = '/shards') {
  const source = keepSession((signal) => node.openSession({ signal }), { clock: clock() });
  const leaving = new AbortController();
  const mine = new Set<string>();
  const work = async (item: string, { signal }: { signal: AbortSignal }) => {
    mine.add(item);
    await new Promise((resolve) => signal.addEventListener('abort', resolve));
    mine.delete(item);
  };
  const done = new Partitioner(source, path, items, { id, clock: clock() }).run(work, { signal: leaving.signal });
  done.catch(() => {});
  return { source, mine, leave: () => leaving.abort(), done };
}

describe('a partitioner', () => {
  it('assigns the items, and rebalances when a process joins, leaves or loses its session', async () => {
    const sizes = () => workers.map(({ mine }) => mine.size).sort();
    const workers = [worker('one')];
    await sim.until(() => String(sizes()) === '7');
    workers.push(worker('two'), worker('three'));
    await sim.until(() => String(sizes()) === '2,2,3');
    const kept = new Set(workers[0].mine);
    await sim.run(expire(workers[1].source.current!));
    await sim.until(() => String(sizes()) === '2,2,3' && workers[1].source.current?.state === 'connected');
    workers[2].leave();
    await sim.run(workers[2].done);
    await sim.until(() => String(sizes()) === '0,3,4');
    expect([...kept].filter((item) => !workers[0].mine.has(item))).toEqual([]);
    expect(new Set([...workers[0].mine, ...workers[1].mine]).size).toBe(7);
    for (const { leave, done } of workers) {
      leave();
      await sim.run(done);
    }
  });
});

describe('a partitioner whose work or session fails', () => {
  it('restarts failed work after a growing backoff, and leaves the other items alone', async () => {
    const lines: string[] = [];
    const source = await sim.run(sim.connect({ logger: (_, line) => void lines.push(line) }));
    const leaving = new AbortController();
    const starts: Record<string, { at: number; term: Term }[]> = { a: [], b: [] };
    const work = async (item: string, term: Term) => {
      const count = starts[item].push({ at: sim.now, term });
      await new Lock(source, `/failing-locks/${item}`).acquire({ fence: term });
      if (item === 'a' && count === 4) await sleep(clock(), 70_000);
      if (item === 'a' && count < 5) throw new Error('a mistake of the application');
    };
    const done = new Partitioner(source, '/failing', ['a', 'b']).run(work, { signal: leaving.signal });
    await sim.until(() => starts.a.length === 5, 100_000);
    expect(starts.a.slice(1).map(({ at }, i) => Math.round((at - starts.a[i].at) / 1000))).toEqual([1, 2, 4, 71]);
    expect([...starts.a, ...starts.b].map(({ term }) => term.signal.aborted)).toEqual([
      true,
      true,
      true,
      true,
      false,
      false,
    ]);
    await expect(sim.run(new Counter(source, '/n').add(1, { fence: starts.a[0].term }))).rejects.toThrow('ENDED_HOLD');
    expect(lines).toContain('/failing: the work on "a" failed, and restarts in 1000 ms: a mistake of the application');
    leaving.abort();
    await sim.run(done);
    expect(starts.b[0].term.signal.aborted).toBe(true);
    await sim.run(source.close());
  });

  it('ends at once during a backoff', async () => {
    const [session, leaving] = [await sim.run(sim.connect({ logger() {} })), new AbortController()];
    let starts = 0;
    const work = () => Promise.reject(++starts);
    const done = new Partitioner(session, '/waiting', ['a']).run(work, { signal: leaving.signal });
    await sim.until(() => starts === 6);
    await sim.advance(100);
    const began = sim.now;
    leaving.abort();
    await sim.run(done);
    expect([starts, sim.now - began < 1000]).toEqual([6, true]);
    await sim.run(session.close());
  });

  it('ends when its session does', async () => {
    const session = await sim.run(node.openSession());
    const done = new Partitioner(session, '/ending', ['a'], { clock: clock() }).run(() => {});
    done.catch(() => {});
    await sim.until(() => (node.tree.getChildren('/ending/members') ?? []).length === 1);
    await sim.run(expire(session));
    await expect(sim.run(done)).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
  });

  it.each([[[]], [['']], [['a', 'a']], [['\ud800']], [[7]]])('refuses the items %j', async (items) => {
    const session = await sim.run(node.openSession());
    expect(() => new Partitioner(session, '/x', items as string[])).toThrow(/BAD_ARGUMENTS/);
    await sim.run(session.close());
  });
});

describe('a schedule', () => {
  it('runs its job once per due time across processes, and catches up only on the last missed time', async () => {
    const runs: [name: string, due: number][] = [];
    const begin = (name: string) => {
      const source = keepSession((signal) => node.openSession({ signal }), { clock: clock() });
      const leaving = new AbortController();
      const schedule = new Schedule(source, '/jobs/report', { every: 10_000, offset: 1000, clock: clock() });
      const done = schedule.run(({ due }) => void runs.push([name, due.getTime()]), { signal: leaving.signal });
      return { leave: () => leaving.abort(), done };
    };
    const first = begin('first');
    await sim.until(() => runs.length === 2);
    const second = begin('second');
    await sim.advance(1000);
    first.leave();
    await sim.run(first.done);
    await sim.until(() => runs.length === 4);
    second.leave();
    await sim.run(second.done);
    await sim.advance(32_000);
    const third = begin('third');
    await sim.until(() => runs.length === 6);
    third.leave();
    await sim.run(third.done);
    expect(runs.map(([name]) => name)).toEqual(['first', 'first', 'second', 'second', 'third', 'third']);
    const dues = runs.map(([, due]) => due);
    expect(dues.every((due) => due % 10_000 === 1000)).toBe(true);
    expect(dues.slice(1).map((due, i) => (due - dues[i]) / 10_000)).toEqual([1, 1, 1, 3, 1]);
  });

  it('goes on after a failed job, which it reports to its listener or else to the log', async () => {
    const told: unknown[] = [];
    const source = await sim.run(sim.connect({ logger: (level, line) => level === 'warn' && told.push(line) }));
    const [wrong, leaving] = [new Error('no paper'), new AbortController()];
    const schedule = new Schedule(source, '/jobs/failing', { every: 1000 }).once('failed', (error) => told.push(error));
    let runs = 0;
    const done = schedule.run(() => ++runs && Promise.reject(wrong), { signal: leaving.signal });
    await sim.until(() => runs === 5);
    leaving.abort();
    await sim.run(done);
    expect(told).toEqual([wrong, expect.stringMatching(/attempt 1 for \S+ failed: no paper/)]);
    await sim.run(source.close());
  });

  it.each([[{ every: 0 }], [{ every: 1.5 }], [{ every: 1000, offset: Number.NaN }]])('refuses %j', async (options) => {
    const session = await sim.run(node.openSession());
    expect(() => new Schedule(session, '/x', options)).toThrow(/BAD_ARGUMENTS/);
    await sim.run(session.close());
  });
});
