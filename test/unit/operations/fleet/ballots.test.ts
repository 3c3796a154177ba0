import { expect, test } from 'vitest';
import { acknowledge, type BallotState, chosenPlan, propose } from '../../../../src/operations/fleet/ballots.ts';
import { Chance } from '../../../../src/testing/time/chance.ts';

test('groups that overlap choose one plan, whichever outdated states they see', () => {
  let contested = 0;
  for (let seed = 0; seed < 300; seed++) {
    const chance = new Chance(seed, 'ballots');
    const histories: BallotState[][] = [1, 2, 3, 4, 5].map((id) => [{ id }]);
    const chosen = new Set<string>();
    let plans = 0;
    for (let step = 0; step < 400; step++) {
      const [history, ...others] = chance.shuffle(histories);
      const group = others.slice(0, 2).map((states) => (chance.chance(0.9) ? states.at(-1)! : chance.pick(states)));
      const own = history.at(-1)!;
      const plan = chosenPlan(own, group);
      if (plan !== undefined) chosen.add(plan.id);
      const next = chance.chance(0.6)
        ? acknowledge(own, group)
        : propose(own, group, () => ({ id: `${++plans}`, config: '' }));
      if (next !== own) history.push(next);
    }
    expect(chosen.size, `seed ${seed}`).toBeLessThan(2);
    if (chosen.size === 1 && plans > 1) contested++;
  }
  expect(contested).toBeGreaterThan(10);
});
