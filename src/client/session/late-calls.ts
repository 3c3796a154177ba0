import type Long from 'long';
import type { MultiOperation, MultiResult } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { Stat } from '../../base/model/records.ts';
import { lateError, recordWrite, refusalOf, type Works } from './late-work.ts';
import { MultiError } from './results.ts';
import type { SetSteps } from './set.ts';

/* Applies the rule for late work (late-work.ts) to the calls of a session. */

/** A version that fails a write whether its znode is missing or has just been created. */
const NO_VERSION = 2 ** 31 - 1;

/** A conflict means that the znode was written, which the next attempt refuses unless the work itself has done it. */
const MAX_ATTEMPTS = 5;

/** The most reads in flight for one call. */
const MAX_READS = 100;

/** The path of a znode that a call has written, with its Stat. That can be null for a new znode. */
export type Written = readonly [path: string, stat: Stat | null];

/** Records the znodes that a call of `session` has just written. */
export function recordCall(works: Works, session: Session, written: () => readonly Written[]): void {
  // The result of a create can lack its zxid, but the version tells the znode from a later write to it.
  const ownWrite = (stat: Stat | null): { mzxid: Long; version: number } =>
    stat ?? { mzxid: session.lastZxid, version: 0 };
  recordWrite(works, session, () => written().map(([path, stat]) => [path, ownWrite(stat)]));
}

export const writtenBy = (operations: readonly { readonly path: string }[], results: MultiResult[]): Written[] =>
  results.flatMap((result, i): Written[] => {
    if (result.type === 'create') return [[result.path, result.stat]];
    return result.type === 'setData' ? [[operations[i].path, result.stat]] : [];
  });

/** The `steps` of one late call. They replace or delete only what the rule allows, and record what they write. */
export function lateSteps(steps: SetSteps, session: Session, works: Works): SetSteps {
  const recorded = <T>(result: T, written: readonly Written[]): T => {
    recordCall(works, session, () => written);
    return result;
  };
  return {
    ...steps,
    create: (...args) => steps.create(...args).then((result) => recorded(result, [[result.path, result.stat]])),
    delete: (path, { version, signal } = {}) =>
      judged(steps, session, works, [{ type: 'delete', path, version }], signal, ([pinned]) =>
        steps.delete(path, { version: pinned.version, signal }),
      ),
    setData: (path, data, { version, signal } = {}) =>
      judged(steps, session, works, [{ type: 'setData', path, data, version }], signal, ([pinned]) =>
        steps.setData(path, data, { version: pinned.version, signal }),
      ).then((stat) => recorded(stat, [[path, stat]])),
    multi: (operations, { signal } = {}) =>
      judged(steps, session, works, operations, signal, (pinned) => steps.multi(pinned, { signal })).then((results) =>
        recorded(results, writtenBy(operations, results)),
      ),
  };
}

/** Reads the znodes that `operations` replace or delete, and sends those on the condition that they are unchanged. */
async function judged<Operation extends MultiOperation, T>(
  steps: SetSteps,
  session: Session,
  works: Works,
  operations: readonly Operation[],
  signal: AbortSignal | undefined,
  send: (pinned: readonly Operation[]) => Promise<T>,
): Promise<T> {
  const targets = replacingIn(operations);
  if (targets.length === 0) return send(operations);
  const paths = targets.map((at) => operations[at].path);
  for (let attempt = 1; ; attempt++) {
    const stats = await statsOf(steps, paths, attempt > 1, signal);
    const pinned = [...operations];
    let isInDoubt = false;
    for (const [i, at] of targets.entries()) {
      const { version = -1 }: { readonly path: string; readonly version?: number | undefined } = operations[at];
      const current = stats[i]?.version ?? NO_VERSION;
      const error = lateError(works, session, paths[i], stats[i]);
      if (error !== undefined && attempt > 1) throw error;
      // The read can lag behind the caller's version, or be ahead of the record of the work's own last write.
      isInDoubt ||= error !== undefined || (version !== -1 && version !== current);
      if (version === -1) pinned[at] = { ...operations[at], version: current };
    }
    if (isInDoubt && attempt === 1) continue;
    try {
      return await send(pinned);
    } catch (error) {
      const at = error instanceof MultiError ? error.results.findIndex(Boolean) : 0;
      const isConflict = error instanceof ZabError && error.code === 'BAD_VERSION' && pinned[at] !== operations[at];
      if (!isConflict) throw error;
      if (attempt === MAX_ATTEMPTS) throw refusalOf(works, operations[at].path);
    }
  }
}

/** The positions of the operations that replace or delete a znode which no earlier one has written. */
function replacingIn(operations: readonly MultiOperation[]): number[] {
  const written = new Set<string>();
  return operations.flatMap(({ type, path }, at) => {
    if (type === 'check' || written.has(path)) return [];
    written.add(path);
    return type === 'create' ? [] : at;
  });
}

/** A failure leaves the write itself undone. */
async function statsOf(
  steps: SetSteps,
  paths: string[],
  syncs: boolean,
  signal: AbortSignal | undefined,
): Promise<(Stat | null)[]> {
  const stats: (Stat | null)[] = [];
  try {
    if (syncs) await steps.sync(paths[0], { signal });
    for (let from = 0; from < paths.length; from += MAX_READS)
      stats.push(...(await Promise.all(paths.slice(from, from + MAX_READS).map((at) => steps.exists(at, { signal })))));
    return stats;
  } catch (error) {
    if (!(error instanceof ZabError)) throw error;
    const what = `${error.code} ${paths[0]}: a write of lost work must read its znodes first, which failed, so it was not applied`;
    throw new ZabError(error.code, what, 'not-done', paths[0], { cause: error });
  }
}
