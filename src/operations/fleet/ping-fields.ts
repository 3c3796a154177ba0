import { type Check, integer, isFlag, isPrintable, listOf, optional, shape } from '../../base/util/shape.ts';
import type { Place } from '../../server/node/guidance.ts';
import type { Limiter } from '../../server/replica/budget.ts';
import type { Decision, FleetHealth } from './fleet-health.ts';
import { isPlace } from './status.ts';

/*
 * What the instances of a fleet add to the extension of a PING (docs/internals/protocol/extension.md#fleets). A report
 * or a verdict is sent whole, with the first PING of a link and after each change.
 */

/** The size of the tree that a learner can hold, or that the leader enforces. Both are absent without a limit. */
interface BudgetFields {
  /** In bytes. */
  readonly budget?: number;
  readonly limiter?: Limiter;
}

/** What a learner says about itself. */
export interface ReportFields extends BudgetFields {
  /** Whether the instance is shutting down. */
  readonly leaving: boolean;
  /** Its current addresses, as a line of the configuration. */
  readonly entry?: string;
  /** Its failure domains. */
  readonly place?: Place;
  /** The voters that do not answer it on their election ports. */
  readonly unreached: readonly number[];
  /** How often its event loop has been blocked for longer than `leaderTimeout`. */
  readonly pauses: number;
  /** How many other processes with the leader's id it has recently followed. */
  readonly leaderRestarts: number;
  /** Whether one of its disk writes is late. */
  readonly stalled: boolean;
  /** The number of a request for the fleet's health. */
  readonly inquiry?: number;
}

/** What the leader tells a learner. */
export interface VerdictFields extends BudgetFields, DisplayFields {
  /** A random number that identifies its process. */
  readonly run: number;
  readonly failuresTolerated: number;
  /** Whether one machine or zone has a majority of the votes. */
  readonly concentrated?: boolean;
  /** Whether this learner is shutting down and need not wait any longer. */
  readonly released: boolean;
}

/** What the leader adds to a verdict for the admin page. */
export interface DisplayFields {
  /** The decisions that it has not yet sent on this link. */
  readonly decisions?: readonly Decision[];
  /** The request that `health` answers. */
  readonly inquiry?: number;
  readonly health?: FleetHealth;
}

const isCount = integer(0);
const isString: Check = (value) => typeof value === 'string';
const isStringOrNull: Check = (value) => value === null || isString(value);

const BUDGET: Record<keyof BudgetFields, Check> = {
  budget: optional(isCount),
  limiter: optional(shape({ id: isCount, host: optional(isPrintable), by: isPrintable })),
};

const REPORT: Record<keyof ReportFields, Check> = {
  ...BUDGET,
  leaving: isFlag,
  entry: optional(isPrintable),
  place: optional(isPlace),
  unreached: listOf(isCount),
  pauses: isCount,
  leaderRestarts: isCount,
  stalled: isFlag,
  inquiry: optional(isCount),
};

/** A later release can add roles and problems. */
const isDiagnosis = shape({
  id: isCount,
  address: isStringOrNull,
  role: isPrintable,
  isSpare: isFlag,
  problems: listOf(isPrintable),
  cutOffFrom: listOf(isCount),
});

const isDecision = shape({
  epoch: isCount,
  step: isCount,
  leaderId: isCount,
  time: Number.isFinite,
  text: isString,
  failure: optional(isString),
});

const VERDICT: Record<keyof VerdictFields, Check> = {
  ...BUDGET,
  run: isCount,
  failuresTolerated: isCount,
  concentrated: optional(isFlag),
  released: isFlag,
  decisions: optional(listOf(isDecision)),
  inquiry: optional(isCount),
  health: optional(
    shape({
      targetVoters: isCount,
      failuresTolerated: isCount,
      majorityIn: isStringOrNull,
      instances: listOf(isDiagnosis),
    }),
  ),
};

export const isReport = shape(REPORT) as (value: unknown) => value is ReportFields;
export const isVerdict = shape(VERDICT) as (value: unknown) => value is VerdictFields;
