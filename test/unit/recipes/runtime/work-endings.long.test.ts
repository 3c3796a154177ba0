import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import type { EnsembleNode } from 'zab-ensemble';
import * as recipes from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

/* Crosses every kind of work with every recipe inside it and every way to end. The manual's table has the outcomes. */

const { Election, Lock, Queue, SharedMap, text: codec } = recipes;
type Source = EnsembleNode['session'];
type Held = Pick<recipes.Held, 'signal' | 'lost'>;
type Body = (work: recipes.Term, attempt?: number) => Promise<void>;
type Use<T = unknown> = (session: Source, path: string, options: recipes.WriteOptions) => Promise<T>;

const TIMEOUT = 3000;
const RETRIES = { attempts: 2, backoff: () => 0 };

const WORKS: Record<string, (session: Source, body: Body, timeout?: number) => Promise<unknown>> = {
  job: (session, body, timeout) => new Queue(session, '/jobs', { codec }).work(body, { timeout, ...RETRIES }),
  run: (session, body, timeout) =>
    new recipes.Schedule(session, '/runs', { every: 1000, timeout, ...RETRIES }).run(body),
  term: (session, body, timeout) => new Election(session, '/terms').lead(body, { timeout }),
  'lock.run': (session, body, timeout) => new Lock(session, '/lock').run(body, { timeout }),
};

const HOLDS: Record<string, Use<Held>> = {
  Lock: (session, path, options) => new Lock(session, path).acquire(options),
  tryAcquire: async (session, path, options) => (await new Lock(session, path).tryAcquire(options))!,
  ReadWriteLock: (session, path, options) => new recipes.ReadWriteLock(session, path).read.acquire(options),
  MultiLock: (session, path, options) => new recipes.MultiLock(session, [`${path}-a`, `${path}-b`]).acquire(options),
  Semaphore: (session, path, options) => new recipes.Semaphore(session, path, 2).acquire(options),
  Election: (session, path, options) =>
    new Promise((resolve, reject) => {
      new Election(session, path).lead((term) => new Promise(() => resolve(term)), options).catch(reject);
    }),
  async holdZnode(session, path, options) {
    await session.create(path, '', { mode: 'ephemeral' });
    return recipes.holdZnode(session, path, options);
  },
};

/** A loop that a shutdown ends resolves without having started, which counts as a refusal. */
const started = (loop: (start: () => void) => Promise<unknown>) =>
  new Promise<void>((resolve, reject) => loop(resolve).then(() => reject({ code: 'NODE_STOPPED' }), reject));

async function filled(session: Source, path: string) {
  const queue = new Queue(session, path, { codec });
  return queue.put('a').then(() => queue);
}

const TAKES: Record<string, Use> = {
  take: async (session, path) => (await filled(session, path)).take(),
  tryTake: async (session, path) => (await filled(session, path)).tryTake(),
  work: (session, path) => started(async (start) => (await filled(session, path)).work(start)),
  Schedule: (session, path) => started((start) => new recipes.Schedule(session, path, { every: 500 }).run(start)),
  Partitioner: (session, path) => started((start) => new recipes.Partitioner(session, path, ['a']).run(start)),
  observe: (session, path) =>
    started(async (start) => {
      for await (const _ of new Election(session, path).observe()) return start();
    }),
};

const WRITES: Record<string, Use> = {
  SharedMap: async (session, path, options) => (await SharedMap.open(session, path, { codec })).set('a', 'b', options),
  transaction: async (session, path, options) =>
    (await SharedMap.open(session, path, { codec })).transaction((tx) => tx.set('a', 'b'), options),
  SharedValue: (session, path, options) =>
    new recipes.SharedValue(session, path, { codec, initial: '' }).set('a', options),
  Counter: (session, path, options) => new recipes.Counter(session, path).add(1, options),
  put: (session, path, options) => new Queue(session, path, { codec }).put('a', options),
  Barrier: (session, path, options) => new recipes.Barrier(session, path).set(options),
  CountdownLatch: (session, path, options) => new recipes.CountdownLatch(session, path, 2).countDown(options),
};

const OTHERS: Record<string, Use> = {
  IdAllocator: (session, path) => new recipes.IdAllocator(session, path).next(),
  DoubleBarrier: (session, path) => new recipes.DoubleBarrier(session, path, 1).run(() => {}),
  Group: (session, path) => new recipes.Group(session, path).join('a').ready(),
  Registration: (session, path) => new recipes.Registration(session, path).ready(),
  ServiceDiscovery: (session, path) =>
    new recipes.ServiceDiscovery(session, path).register({ name: 'a', id: 'b' }).ready(),
  mirrorTree: (session, path) => recipes.mirrorTree(session, path).ready(),
};

const EVENTS: Record<string, (sim: Simulator, node: EnsembleNode) => Promise<unknown>> = {
  async failover(sim) {
    sim.crash(sim.leader!);
    await sim.advance(TIMEOUT);
  },
  async shutdown(sim, node) {
    void node.shutdown({ timeout: 8000 });
    await sim.advance(TIMEOUT);
  },
  async 'shutdown times out'(sim, node) {
    void node.shutdown({ timeout: 5000 });
    await sim.advance(4001);
  },
  'its timeout': (sim) => sim.advance(TIMEOUT + 500),
  async 'session expiry'(sim, node) {
    const { id } = node.session;
    sim.isolate(node.id);
    await sim.advance(2 * node.session.timeout);
    sim.heal();
    await sim.until(() => node.session.state === 'connected' && !node.session.id.equals(id));
  },
};

const manual = readFileSync(new URL('../../../../docs/reference/guarantees.md', import.meta.url), 'utf8');
const ROWS = manual.split('\n').map((line) => line.replaceAll('`', '').slice(2, -2).split(' | '));

/** The outcome that all recipes share, or else that of each. */
function common(outcomes: (readonly [string, string])[]) {
  return new Set(outcomes.map(([, outcome]) => outcome)).size === 1 ? outcomes[0][1] : Object.fromEntries(outcomes);
}

/** Acquires every kind of hold. The returned function tries every recipe, and resolves to what it finds. */
async function useRecipes(session: Source, work: recipes.Term) {
  let paths = 0;
  const each = <T>(uses: Record<string, Use<T>>, options: recipes.WriteOptions) =>
    Object.entries(uses).map(
      ([name, use]) => [name, (async () => use(session, `/${name}-${paths++}`, options))()] as const,
    );
  const acquire = (options: recipes.WriteOptions) =>
    Promise.all(each(HOLDS, options).map(async ([name, hold]) => [name, await hold] as const));
  const attempt = (uses: Record<string, Use>, options: recipes.WriteOptions, success: string) =>
    Promise.all(
      each(uses, options).map(
        async ([name, call]) =>
          [
            name,
            await call.then(
              () => success,
              (error) => error.code ?? error,
            ),
          ] as const,
      ),
    ).then(common);
  const stateOf = ({ signal, lost }: Held) => (lost.aborted ? 'released' : signal.aborted ? 'aborted' : 'kept');
  const [tied, untied] = [await acquire({ fence: work }), await acquire({})];
  const look = () =>
    Promise.all([
      work.signal.aborted ? 'aborted' : 'clear',
      ...[tied, untied].map((holds) => common(holds.map(([name, hold]) => [name, stateOf(hold)]))),
      attempt({ ...HOLDS, ...TAKES }, {}, 'granted'),
      attempt(WRITES, { fence: work }, 'applied'),
      attempt(HOLDS, { fence: work }, 'granted'),
      attempt({ ...WRITES, ...OTHERS }, {}, 'applied'),
    ]);
  return { look, tied: tied.map(([, hold]) => hold) };
}

const CASES = Object.keys(EVENTS).flatMap((event) => Object.keys(WORKS).map((kind) => [event, kind]));

test.each(CASES)('%s: %s', async (event, kind) => {
  const sim = createSimulation({ seed: 7 });
  onTestFinished(() => sim.close());
  await sim.start();
  const [node, other] = sim.servers.filter((id) => id !== sim.leader).map((id) => sim.node(id));
  await sim.run(filled(node.session, '/jobs'));
  let [first, proceed, found, tied, result]: [object?, (() => void)?, unknown[]?, Held[]?, string?] = [];
  const dueOf = (work: object) => `${(work as recipes.Occurrence).due}`;
  const body: Body = async (work, attempt = 0) => {
    if (first !== undefined) {
      if (dueOf(work) === dueOf(first)) result = ['leads again', 'same attempt again', 'next attempt'][attempt];
      return;
    }
    first = work;
    const used = await useRecipes(node.session, work);
    await new Promise<void>((resolve) => (proceed = resolve));
    [found, tied] = [await used.look(), used.tied];
    work.signal.throwIfAborted();
    result = 'finishes';
  };
  WORKS[kind](node.session, body, event === 'its timeout' ? TIMEOUT : undefined).catch(() => (result = 'rejects'));
  await sim.until(() => proceed !== undefined);
  if (kind === 'job' || kind === 'run') WORKS[kind](other.session, body).catch(() => {});
  await EVENTS[event](sim, node);
  proceed!();
  await sim.until(() => found !== undefined);
  await sim.advance(100);
  expect(tied!.filter(({ lost }) => !lost.aborted)).toEqual([]);
  await sim.advance(8000);

  const row = ROWS.find(([name, kinds]) => name === event && kinds.split(', ').includes(kind))!.slice(2);
  const newTie = row[0] === 'clear' ? 'granted' : event.startsWith('shutdown') ? 'NODE_STOPPED' : 'ENDED_HOLD';
  expect([...found!, result]).toEqual([...row.slice(0, -1), newTie, 'applied', row.at(-1)]);
});
