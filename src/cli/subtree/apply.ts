import { MultiError, type MultiOperation, type Session, ZabError } from '../../index.ts';
import type { Change } from './differences.ts';
import { batchesOf, isRace, operationsIn, operationsOf, type Step } from './operations.ts';
import type { ImportPlan } from './plan.ts';
import { causeText } from './report.ts';
import { firstAcl, type WorkingAcl } from './working-acls.ts';

export interface ApplyOptions {
  /** Stops the import between two transactions. */
  readonly signal: AbortSignal;
  readonly onProgress: (done: number, total: number) => void;
}

/** How many working ACLs are replaced concurrently. */
const IN_FLIGHT = 250;

/** How often a znode that clients keep changing is compared again. */
const MAX_COMPARISONS = 10;

/** Makes the changes, and resolves to those that it has made. If that fails midway, the error says how far it came. */
export async function applyChanges(
  session: Session,
  plan: ImportPlan,
  working: ReadonlyMap<string, WorkingAcl>,
  { signal, onProgress }: ApplyOptions,
): Promise<Change[]> {
  const made = new Set(plan.changes);
  let total = plan.changes.reduce((sum, change) => sum + operationCount(change, working), working.size);
  let done = 0;
  const step = async (count: number, send: () => Promise<unknown>): Promise<void> => {
    if (signal.aborted) throw new ZabError('ABORTED', 'interrupted');
    if (count > 0) await send();
    done += count;
    onProgress(done, total);
  };
  /** A step that meets a change of the target gets a transaction of its own, so that its next try is quick. */
  const send = async (batch: readonly Step[], comparisons = 0): Promise<void> => {
    const operations = operationsIn(batch);
    try {
      await step(operations.length, () => commit(session, operations));
    } catch (error) {
      const at = outdatedIn(batch, error);
      const { changes = [], operations: outdated = [] } = batch[at] ?? {};
      const canRetry = changes.length > 0 && comparisons < MAX_COMPARISONS;
      const again = canRetry ? await plan.again(changes[0]) : undefined;
      // The ACLs are set before and after the transactions.
      const hasAcl = ({ type, path }: Change): boolean => type === 'acl' || working.has(path);
      if (again === undefined || [...changes, ...again].some(hasAcl)) throw error;
      const steps = [...batchesOf(again, working)].flat();
      for (const change of changes) made.delete(change);
      for (const change of again) made.add(change);
      total += operationsIn(steps).length - outdated.length;
      await send(batch.slice(0, at));
      await send(steps, comparisons + 1);
      await send(batch.slice(at + 1));
    }
  };
  try {
    // First, so that new data is never stored under an old ACL.
    for (const change of plan.changes) {
      if (change.type !== 'acl') continue;
      const acl = firstAcl(change.to, working);
      await step(1, () => session.setAcl(change.path, acl, { version: change.from.stat.aversion }));
    }
    for (const batch of batchesOf(plan.changes, working)) await send(batch);
    for (const pending = [...working]; pending.length > 0;) {
      const batch = pending.splice(-IN_FLIGHT);
      await step(batch.length, () => Promise.all(batch.map(([path, { after }]) => session.setAcl(path, after))));
    }
    return [...made];
  } catch (error) {
    throw stopped(error, done, total, working.size > 0);
  }
}

/** The index of the step whose znode a client has changed, or -1 for any other error. */
function outdatedIn(batch: readonly Step[], error: unknown): number {
  if (!(error instanceof ZabError)) return -1;
  const failed = operationsIn(batch)[error instanceof MultiError ? error.results.findIndex(Boolean) : 0];
  return failed && isRace(failed, error) ? batch.findIndex(({ operations }) => operations.includes(failed)) : -1;
}

function operationCount(change: Change, working: ReadonlyMap<string, WorkingAcl>): number {
  if (change.type === 'sequence') return 2 * (change.to - change.from);
  return change.type === 'acl' ? 1 : operationsOf(change, working).length;
}

/** A znode of the maximum size does not fit into a multi. */
function commit(session: Session, batch: readonly MultiOperation[]): Promise<unknown> {
  const [only] = batch;
  if (batch.length === 1 && only.type === 'setData')
    return session.setData(only.path, only.data, { version: only.version ?? -1 });
  if (batch.length === 1 && only.type === 'create')
    return session.create(only.path, only.data, { mode: only.mode, ttl: only.ttl, acl: only.acl });
  return session.multi(batch);
}

function stopped(error: unknown, done: number, total: number, hasWorkingAcls: boolean): unknown {
  const cause = error instanceof MultiError ? error.results.find((result) => result !== null) : error;
  if (!(cause instanceof ZabError)) return error;
  const { code, outcome, path } = cause;
  const message = causeText(cause);
  if (done === 0 && outcome === 'not-done') return new ZabError(code, `${message}. Nothing was changed`, outcome, path);
  const applied = `${outcome === 'not-done' ? '' : 'At least '}${done} of ${total} operations were applied`;
  const retry = code === 'QUOTA_EXCEEDED' ? 'Raise the quota and run' : 'Run';
  const advice = `${retry} the command again to finish${hasWorkingAcls ? ' and to remove temporary ACL entries' : ''}`;
  return new ZabError(code, `${message}. ${applied}. ${advice}`, 'unknown', path);
}
