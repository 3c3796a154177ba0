import type Long from 'long';
import type { Session } from '../../../api/session.ts';
import {
  checkLate,
  isLate,
  isOverwritten,
  isOwnIncrement,
  type LastWrite,
  recordWrite,
  refusalOf,
} from '../../../client/session/late-work.ts';
import type { WriteCall } from './write-call.ts';

/*
 * How a writer treats the calls of lost work (client/session/late-work.ts). Such a call becomes a reading one, so that
 * its planner can judge what it replaces. It still shares its transaction with others, so the zxid of that transaction
 * stands for the work's own write only if no other call follows it on the same znode.
 */

/** What a late call finds at a znode that it writes. */
export interface Found {
  readonly path: string;
  /** Undefined if the znode has no value. */
  readonly last: LastWrite | undefined;
  /** The last call that has written it in the same plan. */
  readonly earlier: WriteCall | undefined;
}

interface LatePlanner<Call> {
  readonly judgesLateCalls?: boolean;
  pathsOf?(call: Call): readonly string[];
}

/** Whether the work of a call was lost since the call was last planned. */
export const hasBecomeLate = ({ judgesLateCalls }: LatePlanner<never>, { works, late }: WriteCall): boolean =>
  works !== undefined && late === undefined && judgesLateCalls === true && isLate(works);

export function treatAsLate<Call extends WriteCall>(planner: LatePlanner<Call>, call: Call): void {
  const { works, write } = call;
  if (write.addition !== undefined && isOverwritten(works!, planner.pathsOf!(call)[0])) call.works = undefined;
  else call.late = works;
}

/** Throws ENDED_HOLD if a late call must not write. An increment always may, but after another's write it is disowned. */
export function judge(call: WriteCall, session: Session, { path, last, earlier }: Found, isIncrement: boolean): void {
  const works = call.late!;
  const follows =
    earlier !== undefined &&
    (earlier.isDisowned || works.some((work) => work.isLost && !earlier.works?.includes(work)));
  if (isIncrement) call.isDisowned = !isOwnIncrement(works, session, path, last) || follows;
  else if (follows) throw refusalOf(works, path);
  else checkLate(works, session, path, last);
}

/** Tells the work of each call what the transaction at `mzxid` has written for it. */
export function recordCalls<Call extends WriteCall>(
  planner: LatePlanner<Call>,
  session: Session,
  all: readonly Call[],
  mzxid: Long | undefined,
): void {
  if (mzxid === undefined) return;
  const calls = all.filter(({ mayBeApplied, answer }) => mayBeApplied && 'value' in answer);
  const pathsOf = (call: Call): readonly string[] => planner.pathsOf?.(call) ?? [];
  const lastWriters = calls.some(({ late }) => late !== undefined)
    ? new Map(calls.flatMap((call) => pathsOf(call).map((path) => [path, call] as const)))
    : undefined;
  for (const call of calls) {
    if (call.works === undefined || call.isDisowned) continue;
    const isLast = (path: string): boolean => call.late === undefined || lastWriters!.get(path) === call;
    recordWrite(call.works, session, () =>
      pathsOf(call)
        .filter(isLast)
        .map((path) => [path, { mzxid }]),
    );
  }
}
