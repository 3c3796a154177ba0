import { describe, expect, it } from 'vitest';
import { seedCount, some } from '../../../support/thorough.ts';
import * as barriers from './barriers.ts';
import * as common from './common.ts';
import * as deployments from './deployments.ts';
import * as groups from './groups.ts';
import * as locks from './locks.ts';
import * as map from './map.ts';
import * as mirror from './mirror.ts';
import * as procedures from './procedures.ts';
import * as queues from './queues.ts';
import * as sessions from './sessions.ts';
import * as shares from './shares.ts';
import * as space from './space.ts';
import * as transactions from './transactions.ts';
import * as values from './values.ts';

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
  transactions,
  values,
};

describe.each(Object.entries(rooms))('%s', (_room, rules) => {
  it.each(Object.entries(rules))('%s', { timeout }, async (_name, rule) => {
    // A run in which no client made progress would prove nothing.
    expect(await rule({ seeds })).toBeGreaterThan(4 * seeds);
  });
});

const always = [deployments, locks, map, queues, shares].map((rules) => Object.entries(rules)[0]);
const others = Object.values(rooms)
  .flatMap((rules) => Object.entries(rules))
  .filter(([, rule]) => !always.some(([, one]) => one === rule));

it.each(some(always, others))('%s, in a fleet', { timeout }, async (_name, rule) => {
  expect(await rule({ seeds: fleetSeeds, fleet: true })).toBeGreaterThan(4 * fleetSeeds);
});
