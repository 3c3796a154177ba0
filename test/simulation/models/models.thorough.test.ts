import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { runChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { has } from '../../support/prerequisites.ts';
import { some } from '../../support/thorough.ts';
import { type Flaw, SynchronisationModel } from './synchronisation.ts';

/** The variants of each model, as preprocessor symbols. */
const MODELS = {
  membership: {
    correct: some(['DEFAULT'], ['ANY_VOTERS']),
    broken: some(['COMMIT_WITH_OLD_QUORUM'], ['SKIP_PREDECESSOR', 'IGNORE_PENDING']),
  },
  founding: {
    correct: ['DEFAULT', 'DATA'],
    broken: some(['SKIP_PROMISES'], ['IGNORE_EARLIER_PLANS', 'FORGET_BALLOTS', 'ACCEPT_EMPTY_PLAN']),
  },
};

/** Spin's report. */
async function verify(model: string, variant: string): Promise<string> {
  const cwd = temporaryDirectory('model');
  const run = (program: string, ...args: string[]) => runChild(program, args, { cwd });
  await copyFile(`test/simulation/models/${model}.pml`, join(cwd, 'model.pml'));
  await run('spin', `-D${variant}`, '-a', 'model.pml');
  await run('gcc', '-O1', '-w', '-DSAFETY', '-DNOREDUCE', '-DNOCOMP', '-DNOBOUNDCHECK', '-o', 'pan', 'pan.c');
  return (await run('./pan', '-m100000', '-w21')).stdout;
}

describe.each(Object.entries(MODELS))('the %s model', (model, { correct, broken }) => {
  test.runIf(has('spin', 'gcc')).each(correct)('holds in every state with %s', async (variant) => {
    const report = await verify(model, variant);
    expect(report).toContain('errors: 0');
    expect(report).not.toMatch(/depth too small|not completed|out of memory/);
  });

  test.runIf(has('spin', 'gcc')).each(broken)('is rejected with %s', async (variant) => {
    expect(await verify(model, variant)).toMatch(/assertion violated +\(/);
  });
});

describe('the synchronisation model', () => {
  const bounds = { epochs: 3, proposals: 3 };

  test('holds in every state', () => {
    const model = new SynchronisationModel(bounds);
    model.explore();
    // It has met a tail in an epoch that the leader has too, and one that is all of its epoch.
    expect([model.plans.get('012 011'), model.plans.get('013 012')]).toEqual([2, 2]);
  }, 600_000);

  test.each<[Flaw, string]>([
    ['keeps its tail', 'SameHistory'],
    ['truncates one entry too many', 'NoCommitIsLost'],
    ['stores the epoch before the difference', 'NoCommitIsLost'],
    ['acknowledges before it has stored the difference', 'NoCommitIsLost'],
    ['keeps the acknowledgements of what it truncates', 'NoCommitIsLost'],
  ])('is rejected with a learner that %s', (flaw, rule) => {
    expect(() => new SynchronisationModel(bounds, flaw).explore()).toThrow(rule);
  });
});
