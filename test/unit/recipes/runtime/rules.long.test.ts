import { describe, expect, it } from 'vitest';
import { seedCount, some } from '../../../support/thorough.ts';
import * as barriers from '../rules/barriers.ts';
import * as common from '../rules/common.ts';
import * as deployments from '../rules/deployments.ts';
import * as groups from '../rules/groups.ts';
import * as locks from '../rules/locks.ts';
import * as map from '../rules/map.ts';
import * as mirror from '../rules/mirror.ts';
import * as procedures from '../rules/procedures.ts';
import * as queues from '../rules/queues.ts';
import * as sessions from '../rules/sessions.ts';
import * as shares from '../rules/shares.ts';
import * as space from '../rules/space.ts';
import * as topics from '../rules/topics.ts';
import * as transactions from '../rules/transactions.ts';
import * as values from '../rules/values.ts';

/*
 * The rules of all recipes, on code without a fault. `npm run mutants` runs the same ones on code with one.
 * `SEEDS=1000` runs more of them.
 */

const seeds = seedCount(1, 4);
const fleetSeeds = Math.ceil(seeds / 4);
const timeout = 120_000 * fleetSeeds;
const rooms = {
  barriers,
  common,
  deployments,
  groups,
  locks,
  map,
  mirror,
  procedures,
  queues,
  sessions,
  shares,
  space,
  topics,
  transactions,
  values,
};

describe.each(Object.entries(rooms))('%s', (_room, rules) => {
  it.each(Object.entries(rules))('%s', { timeout }, async (_name, rule) => {
    // A run in which no client made progress would prove nothing.
    expect(await rule({ seeds })).toBeGreaterThan(4 * seeds);
  });
});

const always = [deployments, queues].map((rules) => Object.entries(rules)[0]);
const others = Object.values(rooms)
  .flatMap((rules) => Object.entries(rules))
  .filter(([, rule]) => !always.some(([, one]) => one === rule));

it.each(some(always, others))('%s, in a fleet', { timeout }, async (_name, rule) => {
  expect(await rule({ seeds: fleetSeeds, fleet: true })).toBeGreaterThan(4 * fleetSeeds);
});
