import { describe, expect, onTestFinished, test } from 'vitest';
import type { EnsembleNode, Session } from 'zab-ensemble';
import {
  Barrier,
  CountdownLatch,
  Counter,
  IdAllocator,
  int,
  type KeptSession,
  keepSession,
  Queue,
  SharedMap,
  SharedValue,
} from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { sample } from '../../../support/thorough.ts';

/* A shutdown finishes the writes that it has accepted. */

type Source = Session | KeptSession;
type Write = (i: number) => Promise<unknown>;

const RECIPES: Record<string, (source: Source) => Write | Promise<Write>> = {
  'map.update': async (source) => {
    const map = await SharedMap.open(source, '/map', { codec: int });
    return () => map.update('key', (value = 0) => value + 1);
  },
  'value.set': (source) => (i) => new SharedValue(source, `/values/${i}`, { codec: int, initial: 0 }).set(i),
  'counter.add': (source) => () => new Counter(source, '/counter').add(1),
  'ids.next': (source) => {
    const ids = new IdAllocator(source, '/ids', { block: 2 });
    return () => ids.next();
  },
  'queue.put': (source) => (i) => new Queue(source, '/queue', { codec: int }).put(i, { id: `${i}` }),
  'barrier.set': (source) => (i) => new Barrier(source, `/barriers/a/${i}`).set(),
  'latch.countDown': (source) => () => new CountdownLatch(source, '/latch', 100).countDown(),
};
const CALLS: Record<string, (session: Session) => Write> = {
  create: (session) => (i) => session.create(`/n${i}`),
  set: (session) => (i) => session.set(`/a/b/${i}`, 'x'),
  createPath: (session) => (i) => session.createPath(`/a/${i}/b/c`),
};

async function start(threadLatency?: [number, number]) {
  const sim = createSimulation({ seed: 65, threadLatency });
  onTestFinished(() => sim.close());
  await sim.start();
  const id = sim.servers.find((other) => other !== sim.leader)!;
  let node!: EnsembleNode;
  sim.spawn(id, (program) => void (node = program.node));
  await sim.until(() => node !== undefined);
  return { sim, node };
}

const outcomes = (write: Write): Promise<Set<string>> =>
  Promise.all(
    Array.from({ length: 10 }, (_, i) =>
      write(i).then(
        () => 'done',
        ({ code, outcome }) => `${code} ${outcome}`,
      ),
    ),
  ).then((all) => new Set(all));

const SOURCES: Record<string, (node: EnsembleNode) => Source | Promise<Source>> = {
  'node.session': (node) => node.session,
  openSession: (node) => node.openSession({ transparentFailover: true }),
  keepSession: async (node) => {
    const kept = keepSession((signal) => node.openSession({ signal, transparentFailover: true }));
    await kept.ready();
    return kept;
  },
};

describe.each(sample(Object.entries(SOURCES), 2))('on %s', (name, sourceOf) => {
  const cases = Object.entries(name === 'keepSession' ? RECIPES : { ...RECIPES, ...CALLS });

  test.each(cases)('%s is finished', async (_name, prepare) => {
    const { sim, node } = await start(name === 'node.session' ? [0.1, 1] : undefined);
    const write = await sim.run((async () => prepare((await sourceOf(node)) as Session))());
    const [all] = await sim.run(Promise.all([outcomes(write), node.shutdown()]));
    expect(all).toEqual(new Set(['done']));
  });

  test.each(cases)('%s is finished after two seconds without a quorum', async (_name, prepare) => {
    const { sim, node } = await start();
    const write = await sim.run((async () => prepare((await sourceOf(node)) as Session))());
    const others = sim.servers.filter((id) => id !== node.id);
    for (const id of others) sim.crash(id);
    await sim.until(() => !node.serving);
    const done = Promise.all([outcomes(write), node.shutdown({ timeout: 15_000 })]);
    await sim.advance(2000);
    for (const id of others) sim.restart(id);
    expect((await sim.run(done))[0]).toEqual(new Set(['done']));
  });
});

test('writers that never pause do not hold up a shutdown, and learn that their last write was not done', async () => {
  const { sim, node } = await start();
  const map = await sim.run(SharedMap.open(node, '/map', { codec: int }));
  let done = 0;
  const writers = outcomes(async () => {
    for (; ; done++) await map.update('key', (value = 0) => value + 1);
  });
  await sim.until(() => done > 20);
  const from = sim.now;
  await sim.run(node.shutdown({ timeout: 60_000 }));
  expect(sim.now - from).toBeLessThan(5000);
  expect(await writers).toEqual(new Set(['NODE_STOPPED not-done']));
  expect(map.get('key')).toBe(done);
});

test('without a quorum a pending write fails when the time is up', async () => {
  const { sim, node } = await start();
  const map = await sim.run(SharedMap.open(node, '/map', { codec: int }));
  sim.isolate(node.id);
  await sim.until(() => !node.serving);
  const [all] = await sim.run(Promise.all([outcomes((i) => map.set('key', i)), node.shutdown()]));
  expect([...all].map((text) => text.split(' ')[0])).toEqual(expect.arrayContaining(['NODE_STOPPED']));
  expect(all).not.toContain('done');
});
