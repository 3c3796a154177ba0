import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import type { Session } from '../../../../src/index.ts';
import { createSimulation } from '../../../../src/testing/index.ts';
import { ZnodeTree } from '../../../../src/tree/tree.ts';
import { resetThresholds } from '../../../simulation/sim/tiny-sizes.ts';

/* The results that a session has computed and its callers have not got stay few, however many reads are pending. */

const BURST = 150;

beforeEach(() => void Object.assign(THRESHOLDS, { unseenResultBytes: 10_000, smallReadBytes: 100 }));
afterEach(() => {
  resetThresholds();
  vi.restoreAllMocks();
});

const burst = <T>(call: (i: number) => T): Promise<Awaited<T>[]> =>
  Promise.all(Array.from({ length: BURST }, (_, i) => call(i)));
const fill = (session: Session): Promise<unknown> => burst((i) => session.create(`/w/${i}`));

async function start(transparentFailover = true, threadLatency?: [number, number]) {
  const sim = createSimulation({ seed: 1, threadLatency });
  onTestFinished(() => sim.close());
  await sim.start();
  const id = sim.leader === 1 ? 2 : 1;
  const [session, other] = [await sim.openSession(id, { transparentFailover }), await sim.openSession(id)];
  await sim.run(session.create('/w'));
  return { sim, id, session, other };
}

/** Counts the calls of a method of the tree whose result no caller has got yet. */
function unseenResults(method: 'getChildren' | 'getData') {
  const spy = vi.spyOn(ZnodeTree.prototype, method);
  const counts = { seen: 0, most: 0 };
  const see = (): void => void (counts.most = Math.max(counts.most, spy.mock.calls.length - counts.seen++));
  return { counts, see };
}

type Shape = (session: Session, other: Session, read: () => void) => Promise<unknown>;

const SHAPES: Record<string, Shape> = {
  'a watcher of its own burst': (session, _, read) => session.watch('/w', read) && fill(session),
  "a watcher of another session's burst": (session, other, read) => session.watch('/w', read) && fill(other),
  'a watcher that writes too': (session, other, read) =>
    session.watch('/w', () => [read(), session.setData('/', '')]) && fill(other),
  'a read after each write': (session, _, read) => burst((i) => [session.create(`/w/${i}`), read()][0]),
  'a loop': (session, _, read) => fill(session).then(() => burst(read)),
};

describe.each([
  ['with transparent failover', true, undefined],
  ['without it', false, undefined],
  ['with a thread', true, [0.1, 1]],
] as [string, boolean, [number, number]?][])('%s', (_name, transparentFailover, threadLatency) => {
  test.each(Object.keys(SHAPES))('the listings of %s are all served, a few at a time', async (shape) => {
    const { sim, session, other } = await start(transparentFailover, threadLatency);
    const { counts, see } = unseenResults('getChildren');
    await sim.run(SHAPES[shape](session, other, () => void session.getChildren('/w').then(see)));
    await sim.until(() => counts.seen === BURST);
    expect(counts.most).toBeLessThan(BURST / 4);
  });
});

test.each<[string, 'getChildren' | 'getData', (session: Session) => Promise<unknown>]>([
  ['multiRead', 'getChildren', (session) => session.multiRead([{ type: 'getChildren', path: '/w' }])],
  ['getData of a large tree', 'getData', (session) => session.getData('/w')],
])('so are the results of %s', async (_name, method, read) => {
  THRESHOLDS.largeTree = 100;
  const { sim, session } = await start();
  await sim.run(Promise.all([fill(session), session.setData('/w', 'x'.repeat(5000))]));
  const { counts, see } = unseenResults(method);
  await sim.run(burst(() => read(session).then(see)));
  expect(counts.most).toBeLessThan(BURST / 4);
});

test('a paced read sees the earlier writes of its session and no later one, also across a failover', async () => {
  const { sim, session } = await start();
  const lists = burst((i) => session.create(`/w/${i}`) && session.getChildren('/w'));
  await sim.until(() => sim.node(sim.leader!).tree.exists(`/w/${BURST / 2}`) !== undefined);
  sim.crash(sim.leader!);
  expect((await sim.run(lists)).map(({ children }) => children.length)).toEqual(await burst((i) => i + 1));
});

test('paced reads end with their signal, and with their node', async () => {
  const { sim, id, session } = await start();
  await sim.run(fill(session));
  sim.isolate(id);
  session.setData('/w', '').catch(() => {});
  const codes = (options = {}) => burst(() => session.getChildren('/w', options).catch(({ code }) => code));
  const [limited, unlimited] = [codes({ timeout: 100 }), codes()];
  expect(new Set(await sim.run(limited))).toEqual(new Set(['OPERATION_TIMEOUT']));
  void sim.node(id).stop();
  expect(new Set(await sim.run(unlimited))).toEqual(new Set(['NODE_STOPPED']));
});

test('small reads, and large ones that are awaited in turn, never wait', async () => {
  const { sim, id, session } = await start();
  await sim.run(Promise.all([fill(session), session.setData('/w', 'x'.repeat(500_000))]));
  const pending = new Set<number>();
  const note = <T>(call: Promise<T>): Promise<T> => pending.add(sim.node(id).metrics().callsUnderWay) && call;
  await sim.run(burst(() => Promise.all([note(session.getChildren('/w/0')), note(session.getData('/w'))])));
  const list = vi.spyOn(ZnodeTree.prototype, 'getChildren');
  for (let i = 1; i <= 20; i++) {
    const listing = session.getChildren('/w');
    expect(list).toHaveBeenCalledTimes(i);
    await listing;
  }
  expect([...pending]).toEqual([0]);
});

test('the operations of a multiRead that waits count as memory in flight', async () => {
  const sim = createSimulation({ seed: 1, ensemble: { maxOutstandingBytes: 100_000 } });
  onTestFinished(() => sim.close());
  await sim.start();
  const session = await sim.openSession(1);
  const operations = Array(100).fill({ type: 'getData', path: '/' });
  const ends = burst(() =>
    session.multiRead(operations).then(
      () => 'done',
      ({ code }) => code,
    ),
  );
  expect(new Set(await sim.run(ends))).toEqual(new Set(['done', 'OVERLOADED']));
});
