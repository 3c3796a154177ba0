import { expect, onTestFinished, test, vi } from 'vitest';
import type { EnsembleNode } from '../../../../src/api/node.ts';
import type { Session } from '../../../../src/api/session.ts';
import { sessionOf } from '../../../../src/client/kept/kept-session.ts';
import { sleep } from '../../../../src/io/async/waits.ts';
import { FleetMembership } from '../../../../src/operations/fleet/membership.ts';
import {
  Counter,
  Election,
  Group,
  keepSession,
  Lock,
  mirrorTree,
  Partitioner,
  Queue,
  Registration,
  Schedule,
  Semaphore,
  text,
} from '../../../../src/recipes/index.ts';
import { createSimulation } from '../../../../src/testing/index.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { makeRig } from './fake-replica.ts';

const aborted = (signal: AbortSignal): Promise<unknown> =>
  new Promise((resolve) => (signal.aborted ? resolve(0) : signal.addEventListener('abort', resolve)));
const forever = (): Promise<never> => new Promise(() => {});
const outcome = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => 'resolved',
    ({ code }) => code,
  );

const MODES = ['one thread', 'replica thread'];
const inEachMode = <T>(values: T[]): [T, string][] =>
  values.flatMap((value) => MODES.map((mode): [T, string] => [value, mode]));

/** `node` is the leader. The nodes are those that a program in the simulated process gets. */
async function ensemble(mode: string): Promise<{
  sim: Simulator;
  node: EnsembleNode;
  other: EnsembleNode;
  third: EnsembleNode;
}> {
  const sim = createSimulation({ seed: 5, threadLatency: mode === 'replica thread' ? [0.1, 1] : undefined });
  onTestFinished(() => sim.close());
  await sim.start();
  const nodes: EnsembleNode[] = [];
  for (const id of [1, 2, 3]) sim.spawn(id, ({ node }) => void nodes.push(node));
  await sim.until(() => nodes.length === 3);
  const [other, third] = nodes.filter(({ id }) => id !== sim.leader);
  return { sim, node: nodes.find(({ id }) => id === sim.leader)!, other, third };
}

/** Resolves to the simulated duration of the shutdown. */
async function shutDown(sim: Simulator, node: EnsembleNode, timeout?: number): Promise<number> {
  const start = sim.now;
  let end = Number.NaN;
  await sim.run(node.shutdown({ timeout }).then(() => (end = sim.now)));
  return end - start;
}

test.each(MODES)('calls of node.session wait for a quorum, keep their order and copy their data (%s)', async (mode) => {
  const { sim, node } = await ensemble(mode);
  sim.isolate(node.id);
  await sim.until(() => !node.serving);
  const data = new Uint8Array([1]);
  const cancel = new AbortController();
  const calls = [node.session.create('/a', data), node.session.getData('/a')] as const;
  const cancelled = outcome(node.session.create('/b', '', { signal: cancel.signal }));
  data[0] = 2;
  cancel.abort();
  expect(await cancelled).toBe('ABORTED');
  let fromListener: Promise<unknown> | undefined;
  node.session.once('session', () => (fromListener = node.session.delete('/a')));
  sim.heal();
  const [, znode] = await sim.run(Promise.all(calls));
  await sim.run(fromListener!);
  expect([[...znode.data!], node.tree.exists('/a'), node.tree.exists('/b')]).toEqual([[1], undefined, undefined]);
});

test.each(MODES)(
  'node.session survives a failover, and is replaced after expiry and after close() (%s)',
  async (mode) => {
    const { sim, node, other } = await ensemble(mode);
    const kept = sim.node(other.id).session;
    const first = await kept.ready();
    const write = kept.create('/a');
    sim.crash(node.id);
    await write;
    expect(kept.current).toBe(first);
    await (await sim.openSession(other.id, { resume: first })).close();
    await kept.setData('/a', '1');
    expect(kept.current?.id).not.toEqual(first.id);
    await kept.close();
    expect((await sim.node(other.id).session.getData('/a')).text()).toBe('1');
  },
);

test.each(MODES)(
  'stop() leaves node.session open on the ensemble, and fails its calls and recipes (%s)',
  async (mode) => {
    const { sim, node, other } = await ensemble(mode);
    await sim.run(node.session.create('/e', '', { mode: 'ephemeral' }));
    const schedule = outcome(new Schedule(node.session, '/s', { every: 1000 }).run(() => {}));
    await sim.advance(100);
    await sim.run(node.stop());
    await sim.settled();
    expect(other.tree.exists('/e')).toBeDefined();
    expect(await sim.run(schedule)).toMatch(/NODE_STOPPED|SESSION_EXPIRED/);
    expect(await outcome(node.session.create('/a'))).toBe('NODE_STOPPED');
    expect(await shutDown(sim, node)).toBe(0);
  },
);

test.each(MODES)(
  'shutdown lets a job finish with its session, and another process then runs the schedule (%s)',
  async (mode) => {
    const { sim, node, other } = await ensemble(mode);
    const events: string[] = [];
    const run = new Schedule(node.session, '/s', { every: 200 }).run(async ({ signal }) => {
      events.push('started');
      await sleep(sim.machine(node.id).clock, 1500, signal);
      await new Counter(node.session, '/done').add(1);
      events.push('finished');
    });
    await sim.until(() => events.length === 1);
    void outcome(new Schedule(other.session, '/s', { every: 200 }).run(() => events.push('next') && forever()));
    expect(await shutDown(sim, node)).toBeLessThan(1700);
    await run;
    await sim.until(() => events.length === 3, 1500);
    expect(events).toEqual(['started', 'finished', 'next']);
    expect([node.role, sim.leader === undefined]).toEqual(['stopped', false]);
  },
);

test.each(inEachMode(['node.session', 'keepSession', 'openSession']))(
  'shutdown ends every recipe on %s (%s)',
  async (kind, mode) => {
    const { sim, node, other } = await ensemble(mode);
    const { clock } = sim.machine(node.id);
    const open = (signal?: AbortSignal): Promise<Session> => node.openSession({ signal });
    const source =
      kind === 'node.session'
        ? node.session
        : kind === 'keepSession'
          ? keepSession(open, { clock })
          : await sim.run(open());
    const failures: unknown[] = [];
    if ('current' in source) source.on('failed', (error) => failures.push(error));
    let [started, finished] = [0, 0];
    const work = async (): Promise<void> => {
      await sleep(clock, 300);
      await (await sessionOf(source)).sync();
      finished++;
    };
    const job = ({ signal }: { signal: AbortSignal }): Promise<void> => {
      started++;
      return aborted(signal).then(work);
    };
    const queue = new Queue(source, '/queue', { codec: text, clock });
    await sim.run(new Lock(other.session, '/taken').acquire());
    await sim.run(new Registration(source, '/registration', '', { clock }).ready());
    await sim.run(new Group(source, '/group', { clock }).join('a').ready());
    await sim.run(mirrorTree(source, '/queue', { clock }).ready());
    const hold = await sim.run(new Semaphore(source, '/semaphore', 1, { clock }).acquire());
    const election = new Election(source, '/election', { clock });
    const observe = async (): Promise<void> => {
      for await (const _ of election.observe());
    };
    const outcomes = [
      job(hold).then(() => hold.release()),
      new Lock(source, '/lock', { clock }).run(job),
      election.lead(job),
      new Partitioner(source, '/shares', ['a', 'b'], { clock }).run((_, term) => job(term)),
      queue.work(() => job(hold)),
      queue.put('element'),
      observe(),
      new Lock(source, '/taken', { clock }).acquire(),
      new Queue(source, '/empty', { codec: text, clock }).take(),
    ].map(outcome);
    await sim.until(() => started === 6);
    expect(await shutDown(sim, node)).toBeLessThan(600);
    expect(finished).toBe(6);
    expect(await Promise.all(outcomes)).toEqual([...Array(7).fill('resolved'), 'NODE_STOPPED', 'NODE_STOPPED']);
    await sim.settled();
    expect(await sim.run(new Queue(other.session, '/queue', { codec: text }).counts())).toMatchObject({ entries: 0 });
    expect([sim.treeOf(other.id).sessions.size, failures]).toEqual([1, []]);
  },
);

test.each(MODES)(
  'shutdown releases the lock of a job that ignores its signal, within the timeout (%s)',
  async (mode) => {
    const { sim, node, other } = await ensemble(mode);
    let isRunning = false;
    void new Lock(node.session, '/lock').run(() => (isRunning = true) && forever());
    await sim.until(() => isRunning);
    const duration = await shutDown(sim, node, 2000);
    expect(duration).toBeGreaterThanOrEqual(1500);
    expect(duration).toBeLessThan(2000);
    await sim.run(new Lock(other.session, '/lock').acquire({ timeout: 1500 }));
  },
);

test.each(inEachMode([0, 400, 5000]))(
  'shutdown of an isolated leader ends within %i ms (%s)',
  async (timeout, mode) => {
    const { sim, node } = await ensemble(mode);
    await sim.run(new Lock(node.session, '/lock').acquire());
    sim.isolate(node.id);
    const write = outcome(node.session.create('/a'));
    expect(await shutDown(sim, node, timeout)).toBeLessThanOrEqual(timeout + 0.01);
    await sim.run(node.closed);
    expect(await write).toBe('NODE_STOPPED');
  },
);

test.each(MODES)('shutdown waits for a lost quorum only to release ephemeral znodes (%s)', async (mode) => {
  const { sim, node, other, third } = await ensemble(mode);
  await sim.run(other.session.create('/persistent'));
  const run = new Schedule(node.session, '/s', { every: 100 }).run(({ signal }) => aborted(signal));
  await sim.advance(500);
  sim.crash(third.id);
  sim.isolate(node.id);
  await sim.until(() => !node.serving && !other.serving);
  expect(await shutDown(sim, other, 60_000)).toBeLessThan(1200);

  const shutdown = node.shutdown({ timeout: 60_000 });
  await sim.run(run);
  await sim.advance(5000);
  sim.heal();
  for (const { id } of [other, third]) sim.restart(id);
  await sim.run(shutdown);
  await sim.settled();
  await sim.node(other.id).sync();
  expect(sim.node(other.id).tree.getChildren('/s/leader') ?? []).toEqual([]);
});

test.each(inEachMode(['hangs', 'fails']))(
  "a service's step follows the sessions' end, and does not prevent the stop if it %s (%s)",
  async (fault, mode) => {
    const threadLatency = mode === 'replica thread' ? [0.1, 1] : undefined;
    const sim = createSimulation({ seed: 5, fleet: {}, threadLatency });
    onTestFinished(() => sim.close());
    await sim.start();
    const node = await sim.run(new Promise((resolve) => sim.spawn(sim.leader, (program) => resolve(program.node))));
    const session = await sim.run(node.session.ready());
    const seen: string[] = [];
    const step = vi.spyOn(FleetMembership.prototype, 'handOver').mockImplementation(() => {
      seen.push(`${session.state} ${node.role}`);
      return fault === 'hangs' ? forever() : Promise.reject(new Error('planted'));
    });
    onTestFinished(() => step.mockRestore());
    const [duration] = await Promise.all([shutDown(sim, node, 1000), node.shutdown(), node.shutdown({ timeout: 0 })]);
    expect(duration).toBeLessThanOrEqual(1000);
    expect([...seen, node.role]).toEqual(['closed leading', 'stopped']);
  },
);

test('a call of several steps that outlasts a shutdown rejects with NODE_STOPPED', async () => {
  const { sim, node } = await ensemble(MODES[0]);
  await sim.run(node.session.ready());
  const result = outcome(node.session.createPath('/a'.repeat(50)));
  await shutDown(sim, node, 1);
  expect(await result).toBe('NODE_STOPPED');
});

test('shutdown ends a kept session that has not opened a session yet', async () => {
  const { sim, node } = await ensemble(MODES[0]);
  const { clock } = sim.machine(node.id);
  sim.isolate(node.id);
  await sim.until(() => !node.serving);
  const kept = keepSession((signal) => node.openSession({ signal }), { clock });
  const schedule = new Schedule(kept, '/s', { every: 1000, clock }).run(() => {});
  await shutDown(sim, node);
  expect(await sim.run(outcome(kept.ready({ timeout: 10_000 })))).toBe('NODE_STOPPED');
  await sim.run(schedule);
});

test('shutdown before start() ends what waits for the node, and prevents a start', async () => {
  const { node } = makeRig();
  const write = outcome(node.session.create('/a'));
  const schedule = outcome(new Schedule(node.session, '/s', { every: 1000 }).run(() => {}));
  const shutdown = node.shutdown();
  expect(await outcome(node.start())).toBe('NODE_STOPPED');
  await shutdown;
  expect([await write, await schedule]).toEqual(['NODE_STOPPED', 'resolved']);
  await node.closed;
});

test.each([5, { timeout: -1 }, { timeout: '1' }, { timeoutMs: 1 }, { signal: AbortSignal.abort() }])(
  'shutdown rejects the options %o and leaves the node as it is',
  async (options) => {
    const { node } = makeRig();
    expect(await outcome(node.shutdown(options as never))).toBe('BAD_ARGUMENTS');
    expect(await outcome(node.session.ready({ signal: AbortSignal.abort() }))).toBe('ABORTED');
    expect(await outcome(node.ready({ signal: AbortSignal.abort() }))).toBe('ABORTED');
  },
);
