import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { some, thorough } from '../../support/thorough.ts';
import { buildWith, type Change } from './build.ts';
import { hunt } from './hunt.ts';
import { mutants } from './list.ts';
import { verdictOf } from './verdict.ts';

/* Building and hunting mutants works. `npm run mutants` hunts all of them. */

const WORKER = 'test/simulation/mutants/worker.ts';
const MINUTES = 60_000;

const named = (name: string) => {
  const found = mutants.find((mutant) => mutant.name === name);
  if (found === undefined) throw new Error(`there is no mutant '${name}'`);
  return found;
};

async function built(...changes: Change[]): Promise<string> {
  const { file, dispose } = await buildWith(WORKER, changes);
  const text = readFileSync(file, 'utf8');
  await dispose();
  return text;
}

thorough(describe)('a build', () => {
  it('contains the mutation, and is the unchanged code without one', { timeout: 2 * MINUTES }, async () => {
    const { file, find, replace } = named('commit without a quorum');
    const sound = await built();

    const faulty = await built({ file, find, replace });
    expect(faulty).not.toBe(sound);
    expect(sound).toContain('isQuorum(head.acks)');
    expect(faulty).not.toContain('isQuorum(head.acks)');
  });

  it('does not mutate the checkers', { timeout: 2 * MINUTES }, async () => {
    const { file, find, replace } = named('a quorum is half of the votes');
    const faulty = await built({ file, find, replace });
    // One copy for the code under test, one for the checkers.
    expect(faulty.split('* 2 >= this.#count').length).toBe(2);
    expect(faulty.split('* 2 > this.#count').length).toBe(2);
  });
});

describe('a hunt', () => {
  it.each(['acknowledge before fsync: a proposal', 'commit without a quorum', 'a follower serves before UPTODATE'])(
    'kills: %s',
    async (name) => {
      const { failure } = await hunt(named(name), [1, 2, 3]);
      expect(failure).not.toBeNull();
    },
    3 * MINUTES,
  );

  it('kills a fault in a recipe with the rule that it names', { timeout: 2 * MINUTES }, async () => {
    const mutant = named('lock: a cancelled waiter is treated as a holder');
    expect(mutant.rule).toBe('locks/lock');
    expect((await hunt(mutant, [1, 2, 3], mutant)).failure).toContain('OneHolder');
    expect(await hunt(null, [1], mutant)).toEqual({ seeds: 1, seed: 1, failure: null });
  });

  thorough(it)('finds nothing in the unmutated code', { timeout: 3 * MINUTES }, async () => {
    const seeds = some([1], [2]);
    expect(await hunt(null, seeds)).toEqual({ seeds: seeds.length, seed: seeds.at(-1), failure: null });
  });

  thorough(it)('is undecided if its time runs out', { timeout: 2 * MINUTES }, async () => {
    const end = await hunt(null, [1, 2, 3, 4, 5, 6], { plan: 'busy-cleaner' }, 0);
    expect([end.seeds, verdictOf({ seeds: 1 }, end)]).toEqual([1, 'undecided']);
  });

  it.each([
    [10, 'found', 'killed'],
    [11, 'found', 'late'],
    [59, null, 'undecided'],
    [60, null, 'SURVIVED'],
  ])('of %i seeds for a mutant of 10, with the failure %s, is %s', (seeds, failure, verdict) => {
    expect(verdictOf({ seeds: 10 }, { seeds, seed: seeds, failure })).toBe(verdict);
  });

  thorough(it)('counts a process exit as a kill', { timeout: 2 * MINUTES }, async () => {
    const start = 'start(done: (error: Error | null) => void): void {';
    const change = { file: 'src/server/replica/replica.ts', find: start, replace: `${start} process.exit(3);` };
    expect((await hunt(change, [1])).failure).toContain('the process ended');
  });
});
