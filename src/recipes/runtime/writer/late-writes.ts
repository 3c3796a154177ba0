import type Long from 'long';
import type { Session } from '../../../api/session.ts';
import { isLate, isOverwritten, recordWrite } from '../../../client/session/late-work.ts';
import type { WriteCall } from './write-call.ts';

/*
 * How a writer schedules the calls of lost work (client/session/late-work.ts). Such a call becomes a reading one, so
 * that its planner can judge what it replaces. It shares its transaction only with late calls of the same work, because
 * that transaction's zxid then stands for the work's own write.
 */

interface LatePlanner<Call> {
  readonly judgesLateCalls?: boolean;
  pathsOf?(call: Call): readonly string[];
}

/** Whether the work of a call was lost since the call was last planned. */
export const turnsLate = ({ judgesLateCalls }: LatePlanner<never>, { works, late }: WriteCall): boolean =>
  works !== undefined && late === undefined && judgesLateCalls === true && isLate(works);

export function markLate<Call extends WriteCall>(planner: LatePlanner<Call>, call: Call): void {
  const { works, write } = call;
  if (write.addition !== undefined && isOverwritten(works!, planner.pathsOf!(call)[0])) call.works = undefined;
  else [call.late, write.isBlind] = [works, false];
}

/** Tells the work of each call what the transaction at `mzxid` has written for it. */
export function recordCalls<Call extends WriteCall>(
  planner: LatePlanner<Call>,
  session: Session,
  calls: readonly Call[],
  mzxid: Long | undefined,
): void {
  if (mzxid === undefined) return;
  const write = { mzxid };
  for (const call of calls)
    if (call.works !== undefined && call.mayBeApplied && 'value' in call.answer)
      recordWrite(call.works, session, () => planner.pathsOf?.(call).map((path) => [path, write]) ?? []);
}
