import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { CONFLICT } from '../runtime/writer/compare-and-set.ts';
import { operationsOf } from '../runtime/writer/plan.ts';
import { planSuccessors } from './claim-plan.ts';
import type { QueueContext } from './context.ts';
import type { Completion } from './delivery.ts';
import { generationChecks } from './element-writes.ts';
import { type Batch, capacityOf, planPuts, type QueuePart } from './puts.ts';
import { repairQueue } from './repair.ts';

/* The puts and completions of a transaction that also has the writes of maps. */

/** By Queue. */
export const QUEUE_PARTS = new WeakMap<object, QueuePart>();

interface PutStep {
  readonly queue: QueuePart;
  readonly batch: Batch;
}

export type QueueStep = Completion | PutStep;

/** The steps of one call, whose puts know if it completes the element with their id. */
export function withHeld(steps: readonly QueueStep[]): QueueStep[] {
  const own = steps.find((step) => 'claim' in step)?.claim;
  return steps.map((step) => {
    if ('claim' in step || own?.callerId === undefined) return step;
    const isOwn = own.callerId === step.batch.id?.id && own.context.parents.entries === step.queue.parents.entries;
    return isOwn ? { queue: step.queue, batch: { ...step.batch, held: own.path } } : step;
  });
}

/** What remains of the steps of a function that has thrown: its error can depend on whether their ids are in use. */
export const lookupsIn = (steps: readonly QueueStep[]): PutStep[] =>
  withHeld(steps).flatMap((step) =>
    'claim' in step || step.batch.id === undefined ? [] : { queue: step.queue, batch: { ...step.batch, elements: [] } },
  );

export interface PlannedSteps {
  readonly operations: readonly MultiOperation[];
  /** The error of the transaction if a queue has no room for its puts. */
  readonly full: ZabError | undefined;
  /** Whether it also claims the next jobs of ordering keys. The next plan does not. */
  readonly hasSuccessors: boolean;
  /** The deliveries that the transaction completes. */
  readonly fences: readonly Completion[];
  sent(outcome: Promise<unknown>): void;
  /** Like {@link repairQueue}, for one of the operations. */
  repair(error: ZabError, failed: MultiOperation): Promise<typeof CONFLICT | undefined>;
}

/** Resolves to undefined if a function must run again, because it was told the wrong thing about an id. */
export async function planSteps(
  steps: readonly QueueStep[],
  session: Session,
  signal: AbortSignal,
): Promise<PlannedSteps | typeof CONFLICT | undefined> {
  const completions = steps.filter((step) => 'claim' in step);
  const claims = completions.map(({ claim }) => claim);
  const checks = generationChecks(claims);
  const changes = claims.flatMap((claim) => claim.removal());
  const contexts = new Map<MultiOperation, QueueContext>();
  let full: ZabError | undefined;
  // Two objects for one queue count as one, or their puts would conflict with each other.
  for (const [path, queue] of new Map(
    steps.flatMap((step) => ('queue' in step ? [[step.queue.path, step.queue]] : [])),
  )) {
    const context = await queue.contextIn(session, signal);
    const planned = await planPuts(
      context,
      batchesFor(queue, steps),
      await capacityOf(context, queue.limit, signal),
      signal,
    );
    if (planned === CONFLICT) return CONFLICT;
    const verdicts = planned.puts.map(({ batch, result }) =>
      batch.confirm?.(result !== 'ignored' && result !== 'repeated'),
    );
    if (verdicts.includes(false)) return undefined;
    for (const { result, operations } of [{ result: 'stored', operations: planned.guard }, ...planned.puts]) {
      // The checks come first, because a later call can complete the element for which a put was ignored.
      (result === 'ignored' ? checks : changes).push(...operations);
      for (const operation of operations) contexts.set(operation, context);
      if (result === 'full') full ??= fullError(path, queue.limit);
    }
  }
  const planning = claims.flatMap(({ context, successor }) => planSuccessors(context, [successor], signal) ?? []);
  const successors = await Promise.all(planning);
  const claiming = operationsOf(successors);
  return {
    operations: [...checks, ...claiming, ...changes],
    full,
    hasSuccessors: successors.length > 0,
    fences: completions,
    sent: (outcome) => {
      for (const one of [...completions, ...successors]) one.sent(outcome);
    },
    repair: async (error, failed) => {
      if (claiming.includes(failed)) return undefined;
      const context = contexts.get(failed);
      if (context !== undefined) return repairQueue(context, error, failed, signal);
      for (const claim of claims) if (await claim.repair(error, signal)) return undefined;
      throw error;
    },
  };
}

function batchesFor({ path, parents }: QueuePart, steps: readonly QueueStep[]): Batch[] {
  let completed: readonly string[] = [];
  return steps.flatMap((step) => {
    if ('queue' in step) return step.queue.path === path ? { completed, ...step.batch } : [];
    if (step.claim.context.parents.entries === parents.entries) completed = [...completed, step.claim.path];
    return [];
  });
}

function fullError(path: string, limit: number): ZabError {
  const why = `the queue is full at its limit of ${limit}, and a transaction does not wait: nothing was written`;
  return new ZabError('QUOTA_EXCEEDED', `QUOTA_EXCEEDED ${path}: ${why}`, 'not-done', path);
}
