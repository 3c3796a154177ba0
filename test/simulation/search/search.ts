import { Chance } from '../../../src/testing/time/chance.ts';
import { type Case, type Outcome, runCase } from './case.ts';
import { FAULTS, type FaultName } from './faults.ts';
import { SITUATIONS, type SituationName } from './situations.ts';

export interface Scope {
  readonly seed: number;
  /** How many of the single faults to run. */
  readonly singles: number;
  /** How many runs get a second fault. */
  readonly pairs: number;
}

/** The cases that add one fault to a case, at any step after its last one. */
function extensionsOf(base: Case, { steps }: Outcome): Case[] {
  const first = (base.faults.at(-1)?.step ?? -1) + 1;
  const isFleet = 'fleet' in SITUATIONS[base.situation].simulation;
  const names = (Object.keys(FAULTS) as FaultName[]).filter((name) => isFleet || name !== 'lost-disk');
  return [...steps.keys()]
    .slice(first)
    .flatMap((step) => names.map((fault) => ({ ...base, faults: [...base.faults, { fault, step }] })));
}

/** Runs a situation without a fault, and then with single faults and pairs in a random order. */
export async function* search(situation: SituationName, scope: Scope): AsyncGenerator<[Case, Outcome]> {
  const chance = new Chance(scope.seed, situation);
  const plain = { situation, seed: scope.seed, faults: [] };
  const baseline = await runCase(plain);
  yield [plain, baseline];
  if (baseline.failure !== null) return;
  const singles = chance.shuffle(extensionsOf(plain, baseline)).slice(0, scope.singles);
  let { pairs } = scope;
  for (const [done, single] of singles.entries()) {
    const outcome = await runCase(single);
    yield [single, outcome];
    if (pairs === 0 || outcome.failure !== null) continue;
    const share = Math.ceil(pairs / (singles.length - done));
    for (const pair of chance.shuffle(extensionsOf(single, outcome)).slice(0, share)) {
      pairs--;
      yield [pair, await runCase(pair)];
    }
  }
}
