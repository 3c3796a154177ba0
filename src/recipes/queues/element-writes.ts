import type { MultiOperation } from '../../api/operations.ts';
import type { ZabError } from '../../base/model/errors.ts';
import type { MultiError } from '../../client/session/results.ts';
import { refused } from '../runtime/writer/exactly-once.ts';
import { type Next, SHARED_BYTES } from '../runtime/writer/plan.ts';
import type { Planner, Round } from '../runtime/writer/round.ts';
import { type CallTerms, WriteCall } from '../runtime/writer/write-call.ts';
import { Writer } from '../runtime/writer/writer.ts';
import { planSuccessors, type SuccessorSlot } from './claim-plan.ts';
import { markersOf, type QueueContext } from './context.ts';
import { repairQueue } from './repair.ts';

/* Plans the writes on elements that exist: attempt counts, completions, moves and removals. */

/** What a write needs of the claim on its element. */
export interface Holder {
  readonly lost: AbortSignal;
  readonly isLost: boolean;
  /** The znode that the transaction must check (generation.ts). */
  readonly generation: string;
  /** Resolves to true if the refusal concerned this claim, and the write must be planned again. */
  repair(error: ZabError, signal: AbortSignal): Promise<boolean>;
}

/** Writes without a key share transactions, one at a time. Those with a key, which is their element, share none. */
export interface ElementWrite extends CallTerms {
  readonly claim?: Holder;
  /** Runs before each attempt. No operations mean that the element is gone. */
  plan(signal: AbortSignal): readonly MultiOperation[] | Promise<readonly MultiOperation[]>;
  /** The caller's own operations. They require a key. */
  readonly extra?: readonly MultiOperation[];
  /** Only a completion can have one. */
  readonly successor?: SuccessorSlot | undefined;
}

type Call = WriteCall<ElementWrite>;

/** Submits a write that is part of a call of a queue. The writes of one `kind` have the same `plan`. */
export function submitInQueue<Write extends CallTerms, Result>(
  context: QueueContext,
  kind: {
    readonly name: string;
    plan(context: QueueContext, round: Round<WriteCall<Write>>): ReturnType<Planner<WriteCall<Write>>['plan']>;
    /** Called once for each writer. */
    extras?(context: QueueContext): Pick<Planner<WriteCall<Write>>, 'commit'>;
  },
  write: Write,
  signal?: AbortSignal,
): Promise<Result> {
  const { session, parents, clock, fence } = context;
  const path = parents.entries;
  const call = new WriteCall({ isBlind: true, isBackground: true, ...write }, { clock, path }, { signal, fence });
  const plannerOf = (): Planner<WriteCall<Write>> => ({
    path,
    clock,
    markers: markersOf(context),
    source: () => session,
    plan: (round) => kind.plan(context, round),
    ...kind.extras?.(context),
  });
  return Writer.of<WriteCall<Write>>(session, `${kind.name} ${path}`, plannerOf).submit(call);
}

/**
 * A completion that has waited for another round also waits for the end of this iteration of the event loop, in which the
 * successors of that round start. Otherwise the keys of short jobs would form two groups that wait for each other.
 */
function inStep({ clock }: QueueContext): Pick<Planner<Call>, 'commit'> {
  let isFirst = true;
  return {
    commit: (round) => {
      const [lane] = round.lanes;
      const waits = !isFirst && lane.first?.write.successor !== undefined;
      isFirst = false;
      return waits ? new Promise<void>((resolve) => clock.defer(resolve)).then(() => round.commit()) : round.commit();
    },
  };
}

/** Resolves to false if the element is gone. */
export async function writeElement(context: QueueContext, write: ElementWrite, signal?: AbortSignal): Promise<boolean> {
  return submitInQueue(
    context,
    { name: 'elements', plan, extras: inStep },
    { isAlone: write.key !== undefined, ...write },
    signal,
  );
}

export const generationChecks = (claims: readonly Holder[]): MultiOperation[] =>
  [...new Set(claims.map(({ generation }) => generation))].map((path) => ({ type: 'check', path }));

async function plan(context: QueueContext, round: Round<Call>): Promise<Next<Call>> {
  const { signal } = round;
  const calls: Call[] = [];
  const operations: MultiOperation[] = [];
  let bytes = 0;
  for (const call of round.calls) {
    const { claim } = call.write;
    if (claim?.lost.aborted) call.fail(claim.lost.reason);
    if (call.isOver) continue;
    bytes += call.bytes;
    if (calls.length > 0 && bytes > SHARED_BYTES) break;
    const planned = call.write.plan(signal);
    const own = 'then' in planned ? await planned : planned;
    call.answer = { value: own.length > 0 };
    calls.push(call);
    operations.push(...own);
  }
  const claims = calls.map(({ write }) => write.claim).filter((claim) => claim !== undefined);
  const extra = calls[0]?.write.extra ?? [];
  const slots = calls.map(({ write }) => write.successor);
  const planning = planSuccessors(context, slots, signal);
  const successors = planning && (await planning);
  const all = [...generationChecks(claims), ...(successors?.operations ?? []), ...operations, ...extra];
  return {
    calls,
    operations: all,
    ...(successors && { sections: [{ calls, operations: all, sent: successors.sent }] }),
    verify: () => {
      for (const { isLost, lost } of claims) if (isLost) throw lost.reason;
    },
    refused: async (error, failed) => {
      // A successor must not fail a completion, so the retry has none.
      if (successors !== undefined) return undefined;
      // The caller knows only its own operations.
      if (failed !== undefined && extra.includes(failed))
        throw refused((error as MultiError).results.slice(-extra.length));
      for (const claim of claims)
        if (claim.lost.aborted || (failed && (await claim.repair(error, signal)))) return undefined;
      return repairQueue(context, error, failed, signal);
    },
  };
}
