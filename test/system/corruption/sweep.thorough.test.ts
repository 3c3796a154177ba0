import { expect, it } from 'vitest';
import { casesOf, describeCase, type Outcome, runCase } from './sweep.ts';

it.each([
  ['stop', false, 'refused'],
  ['kill', true, 'repaired'],
  ['power-at-once', false, 'refused'],
] as const)('a corrupt file after %s loses no write (selfRepair: %s)', async (ending, selfRepair, expected) => {
  const all = await casesOf(ending, selfRepair, 2);
  const cases = all.filter(({ kind }, i) => (ending === 'power-at-once' ? kind === 'flip' : i % 3 === 0));
  const seen = new Set<Outcome>();
  for (const one of cases) {
    const { outcome, why } = await runCase(one);
    // A wrong myid may be an operator's mistake, so it is never repaired.
    expect(['harmless', one.path.endsWith('/myid') ? 'refused' : expected], `${describeCase(one)}: ${why}`).toContain(
      outcome,
    );
    seen.add(outcome);
  }
  expect([...seen]).toEqual(expect.arrayContaining(['harmless', expected]));
});
