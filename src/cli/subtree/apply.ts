import { MultiError, type MultiOperation, type Session, ZabError } from '../../index.ts';
import type { Change } from './differences.ts';
import { batchesOf, operationsOf } from './operations.ts';
import { causeText } from './report.ts';
import { firstAcl, type WorkingAcl } from './working-acls.ts';

export interface ApplyOptions {
  /** Stops the import between two transactions. */
  readonly signal: AbortSignal;
  readonly onProgress: (done: number, total: number) => void;
}

/** How many working ACLs are replaced concurrently. */
const IN_FLIGHT = 250;

/** Makes the changes. If that fails midway, the error says how far it came. */
export async function applyChanges(
  session: Session,
  changes: readonly Change[],
  working: ReadonlyMap<string, WorkingAcl>,
  { signal, onProgress }: ApplyOptions,
): Promise<void> {
  const total = changes.reduce((sum, change) => sum + operationCount(change, working), working.size);
  let done = 0;
  const step = async (count: number, send: () => Promise<unknown>): Promise<void> => {
    if (signal.aborted) throw new ZabError('ABORTED', 'interrupted');
    await send();
    done += count;
    onProgress(done, total);
  };
  try {
    // First, so that new data is never stored under an old ACL.
    for (const change of changes) {
      if (change.type !== 'acl') continue;
      const acl = firstAcl(change.to, working);
      await step(1, () => session.setAcl(change.path, acl, { version: change.from.stat.aversion }));
    }
    for (const batch of batchesOf(changes, working)) await step(batch.length, () => commit(session, batch));
    for (const pending = [...working]; pending.length > 0;) {
      const batch = pending.splice(-IN_FLIGHT);
      await step(batch.length, () => Promise.all(batch.map(([path, { after }]) => session.setAcl(path, after))));
    }
  } catch (error) {
    throw stopped(error, done, total, working.size > 0);
  }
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
