import { afterEach, expect, test } from 'vitest';
import { THRESHOLDS } from '../../../src/base/util/thresholds.ts';
import { runSeed } from '../../../src/testing/explore/run.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { PLANS, planNamed, planOf, runOf, SEPARATE } from './plans.ts';
import { drawThresholds, resetThresholds, withThresholds } from './tiny-sizes.ts';

const SEEDS = Array.from({ length: 5000 }, (_, seed) => seed);

afterEach(resetThresholds);

test('every plan but the separate ones gets some of the general seeds', () => {
  expect(new Set([...SEEDS.map(planOf), ...Object.keys(SEPARATE)])).toEqual(new Set(Object.keys(PLANS)));
});

test.each(Object.keys(PLANS))('most seeds of the plan %s commit early', (name) => {
  const early = SEEDS.slice(1, 41).filter((seed) => runOf(seed, name).simulation?.ensemble?.earlyCommit !== false);
  expect(early.length).toBeGreaterThan(20);
});

test('an unknown plan is refused with the known names', () => {
  expect(() => planNamed('toString')).toThrow(/no plan 'toString', only random, /);
});

test('every threshold is drawn as a smaller value', () => {
  const drawn: Record<string, number>[] = SEEDS.slice(0, 50).map((seed) => drawThresholds(new Chance(seed, 'test')));
  expect(Object.entries(THRESHOLDS).filter(([name, usual]) => !drawn.some((tiny) => tiny[name] < usual))).toEqual([]);
});

test('thresholds hold each time their run starts, and not in the next run', async () => {
  const usual = { ...THRESHOLDS };
  const run = withThresholds(
    { lastCounter: 2, largeTree: 1 },
    {
      faults: false,
      scenario: async (sim, { duration }) => {
        for (let i = 0; i < 3; i++) await sim.openSession(1).catch(() => {});
        await sim.advance(duration);
        return new Map([['epoch', sim.node(1).epoch]]);
      },
    },
  );
  for (let i = 0; i < 2; i++) expect((await runSeed(1, run)).counts.get('epoch')).toBeGreaterThan(1);
  runOf(1, 'random');
  expect(THRESHOLDS).toEqual(usual);
});
