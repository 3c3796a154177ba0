import type { MultiOperation, MultiResult } from '../../../api/operations.ts';
import type { ZabError } from '../../../base/model/errors.ts';
import type { CONFLICT } from './compare-and-set.ts';
import type { Conditions, Incarnation } from './exactly-once.ts';
import type { RetryReason, WriteCall } from './write-call.ts';

/**
 * What a recipe has made of some calls: an `answer` in each, and the operations of one transaction. The operations must
 * fail if a read behind any answer is outdated. A plan without operations is validated by a sync instead.
 */
export interface Plan<Call extends WriteCall> extends Pick<Conditions, 'fences' | 'verify'> {
  readonly calls: readonly Call[];
  readonly operations: readonly MultiOperation[];
  /** Further calls of a plan made after a sync. Their answers depend on no operation, so they need not wait for any. */
  readonly answered?: readonly Call[];
  /** Calls that a blind plan leaves out for the reason `mixed`. */
  readonly mixed?: readonly Call[];
  readonly incarnation?: Incarnation;
  /** A division of the calls and the last operations. The leader can refuse some sections, and apply the others. */
  readonly sections?: readonly Section<Call>[];
  /** The increments that the first operation carries. They divide the calls further. */
  readonly increments?: readonly Increment<Call>[];
  /** The calls settle after this, which is for a recipe that shows its own writes. A marker leaves no `results`. */
  applied?(results: readonly MultiResult[]): Promise<void> | void;
  /** These sections have met conflicts, and the others are settled. By default the calls get a new round. */
  partlyRefused?(refusals: readonly Refusal<Call>[]): Next<Call> | Promise<Next<Call>>;
  /**
   * The transaction was certainly not applied. `failed` is the operation that the leader refused, if it is one of
   * these. Throws if the error is that of a call.
   */
  refused?(error: ZabError, failed: MultiOperation | undefined): Next<Call> | Promise<Next<Call>>;
}

/** Calls whose answers hold if these operations are applied, whatever becomes of the other sections. */
export interface Section<Call> {
  readonly calls: readonly Call[];
  readonly operations: readonly MultiOperation[];
  /** Called when the transaction is first sent. `outcome` resolves when the section is applied. */
  sent?(outcome: Promise<unknown>): void;
}

/** Calls whose answers the leader computes (increments.ts). */
export interface Increment<Call> {
  readonly calls: readonly Call[];
  computed(before: number): void;
}

/** It has a number instead of an error, whose stack trace would cost more than the retry. */
export interface Refusal<Call> {
  readonly section: Section<Call>;
  readonly failed: MultiOperation;
  readonly err: number;
}

export function operationsOf(sections: readonly Pick<Section<never>, 'operations'>[]): MultiOperation[] {
  const all: MultiOperation[] = [];
  for (const { operations } of sections) for (const operation of operations) all.push(operation);
  return all;
}

/**
 * What a round does next. It sends a plan. After CONFLICT it syncs, reads again and asks for a new plan. Otherwise it
 * ends, and the pending calls get a new round. A reason first changes the state of `round.calls`.
 */
export type Next<Call extends WriteCall> = Plan<Call> | typeof CONFLICT | RetryReason | undefined;

/** Calls share a transaction up to about this many bytes. */
export const SHARED_BYTES = 64 * 1024;
/** The estimated size of an operation, apart from its path and its data. */
export const OPERATION_BYTES = 100;
