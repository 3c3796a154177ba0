import type { MultiOperation } from '../../api/operations.ts';
import { messageOf } from '../../base/util/exceptions.ts';
import type { Clock } from '../../seams/clock.ts';
import { retried } from '../runtime/retry.ts';
import { storedStackOf } from '../runtime/stacks.ts';
import { childPath, remove } from '../runtime/znodes/own-znode.ts';
import { dataAt, namesIn } from '../runtime/znodes/reads.ts';
import { fieldsIn } from '../values/records.ts';
import type { QueueContext } from './context.ts';
import { failuresOf, type QueueParents } from './layout.ts';

/* The failure record of a dead letter or a retry is a separate znode, so that the element keeps its data. */

/** Why an element is a dead letter, or waits for a retry. */
export interface Failure {
  /** The number of attempts that workers started. */
  readonly attempts: number;
  /** The message of the last error, and those of its causes. Undefined after `setAside()` without a reason. */
  readonly error: string | undefined;
  /** The start of that error's stack. */
  readonly stack?: string;
  /** When the element became a dead letter. Only an imported record has it, because the element's ctime tells otherwise. */
  readonly time?: number;
}

/** Longer messages are truncated. */
const MAX_MESSAGE = 1000;

export function failure(attempts: number, error: unknown, stack?: string): Failure {
  return { attempts, error: messageOf(error).slice(0, MAX_MESSAGE), stack };
}

/** The failure of a consumer that gives an element up, with or without a `reason`. */
export const givenUp = (attempts: number, reason: unknown, clock: Clock): Failure =>
  reason === undefined ? { attempts, error: undefined } : failure(attempts, reason, storedStackOf(reason, clock));

export const failurePath = (parents: QueueParents, name: string): string => childPath(failuresOf(parents), name);

export const failureRecord = (parents: QueueParents, name: string, why: Failure): MultiOperation => ({
  type: 'create',
  path: failurePath(parents, name),
  data: JSON.stringify(why),
});

/** Undefined if the element has no record, or if the record is corrupt. */
export async function readFailure(
  { session, parents }: QueueContext,
  name: string,
  signal: AbortSignal,
): Promise<Failure | undefined> {
  const record = await dataAt(session, failurePath(parents, name), signal);
  return record && parseFailure(record.text());
}

/** Undefined if the record is corrupt. */
export function parseFailure(record: string): Failure | undefined {
  const { attempts, error, stack, time } = fieldsIn(record);
  if (typeof attempts !== 'number' || !(error === undefined || typeof error === 'string')) return undefined;
  return { attempts, error, ...(typeof stack === 'string' && { stack }), ...(typeof time === 'number' && { time }) };
}

/** Deletes a record in the background. If that fails, {@link sweepFailures} finds it. */
export function forgetFailure({ session, parents }: QueueContext, name: string): void {
  remove(session, failurePath(parents, name)).catch(() => {});
}

/**
 * Deletes orphaned records if there are more records than the elements can have. Operators and clients of earlier
 * releases leave them. Any element in the queue can be a retry, and `perElement` keeps sweeps of a long queue rare.
 */
export async function sweepFailures({ session, parents }: QueueContext, perElement = 2): Promise<void> {
  const directory = failuresOf(parents);
  const homes = [parents.deadLetters, parents.entries, parents.delayed];
  const paths = [parents.deadLetters, directory, ...homes];
  const stats = await retried(session, undefined, () => Promise.all(paths.map((path) => session.exists(path))));
  const [before, records, after, entries, delayed] = stats.map((stat) => stat?.numChildren ?? 0);
  if (records <= Math.max(before, after) + perElement * (entries + delayed)) return;
  // Records first: one that is created between the two lists must not look like an orphan.
  const names = await namesIn(session, directory);
  const elements = new Set((await Promise.all(homes.map((home) => namesIn(session, home)))).flat());
  for (const name of names) if (!elements.has(name)) await remove(session, childPath(directory, name));
}
