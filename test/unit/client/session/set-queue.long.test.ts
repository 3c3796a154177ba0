import { expect, onTestFinished, test } from 'vitest';
import type { ZabError } from '../../../../src/index.ts';
import { createSimulation } from '../../../../src/testing/index.ts';

test.each(['in process', 'over the network'])(
  'calls that wait for a set count towards maxOutstanding (%s)',
  async (kind) => {
    const sim = createSimulation({ seed: 1, ensemble: { maxOutstanding: 10 } });
    onTestFinished(() => sim.close());
    await sim.start();
    const session = await (kind === 'in process' ? sim.openSession(1) : sim.connect({ maxOutstanding: 10 }));
    for (const path of ['/a/b', '/c/d']) {
      const calls = Array.from({ length: 30 }, () =>
        session.set(path, '').then(
          () => 'done',
          ({ code }: ZabError) => code,
        ),
      );
      expect(await sim.run(Promise.all(calls))).toEqual([...Array(10).fill('done'), ...Array(20).fill('OVERLOADED')]);
    }
  },
);

test('with transparent failover, pipelined sets are applied once each across the loss of the leader', async () => {
  for (let delay = 0; delay < 12; delay += 2) {
    const sim = createSimulation({ seed: 1 });
    onTestFinished(() => sim.close());
    await sim.start();
    const leader = sim.leader!;
    const session = await sim.openSession(leader === 1 ? 2 : 1, { transparentFailover: true });
    const sets = Promise.all(['1', '2', '3', '4'].map((data) => session.set('/a/b', data)));
    const read = session.getData('/a/b');
    await sim.advance(delay);
    sim.crash(leader);
    const [, znode] = await sim.run(Promise.all([sets, read]));
    expect([znode.text(), znode.stat.version]).toEqual(['4', 3]);
  }
});

test.each(['in process', 'over the network'])('a parent counts once towards the size of a batch (%s)', async (kind) => {
  const sim = createSimulation({ seed: 1 });
  onTestFinished(() => sim.close());
  await sim.start();
  const session = await (kind === 'in process' ? sim.openSession(1) : sim.connect());
  /** Resolves to the number of transactions that create 64 znodes. */
  const transactionsFor = async (pathOf: (i: number) => string): Promise<number> => {
    const paths = Array.from({ length: 64 }, (_, i) => pathOf(i));
    await sim.run(Promise.all(paths.map((path) => session.set(path, 'x'))));
    const stats = await sim.run(Promise.all(paths.map((path) => session.exists(path))));
    return new Set(stats.map((stat) => `${stat!.czxid}`)).size;
  };
  const levels = '/level'.repeat(24);
  // The first set can start before the others are made.
  expect(await transactionsFor((i) => `/shared${levels}/${i}`)).toBeLessThanOrEqual(2);
  expect(await transactionsFor((i) => `/own/${i}${levels}`)).toBeGreaterThan(5);
});
