import { compareZxid, formatZxid, ZabError } from '../../index.ts';
import { type GivenMoment, readMoment } from '../moments/moment.ts';
import { describeTime } from '../moments/time.ts';
import type { Output } from '../output.ts';
import { UsageError } from '../parse-options.ts';
import type { Deletion } from './deletion.ts';
import { counted } from './subtree.ts';

/** How long before the chosen deletion a smaller one is pointed out, in ms. It might be a first attempt. */
const RECENT = 3_600_000;

/** The values of `--at` and `--before`, of which at most one is set. */
export interface MomentOptions {
  readonly at?: string;
  readonly before?: string;
}

/** The last moment that an export includes, or undefined for the latest state. */
export async function pastMoment(
  { at, before }: MomentOptions,
  findDeletions: () => Promise<Deletion[]>,
  output: Output,
): Promise<GivenMoment | undefined> {
  if (before === 'deletion') return beforeDeletion(await findDeletions(), output);
  const option = before === undefined ? '--at' : '--before';
  const moment = readMoment(option, at ?? before, output);
  if (moment !== undefined && 'time' in moment && moment.time > Date.now())
    throw new UsageError(`${option} must not be in the future`);
  if (moment === undefined || before === undefined) return moment;
  if ('time' in moment) return { time: moment.time - 1 };
  if (moment.zxid.isZero()) throw new UsageError('nothing precedes the transaction 0x0');
  const { zxid } = moment;
  // The state before a corrupt part of the log can still be exported.
  const deletions = await findDeletions().catch((error: Error) => {
    output.note(`warning: cannot tell whether a deletion was in progress: ${error.message}`);
    return [];
  });
  const begun = deletions.find((one) => compareZxid(one.zxid, zxid) < 0 && compareZxid(zxid, one.lastZxid) <= 0);
  if (begun !== undefined) {
    const advice = `For all of it, pass --before ${formatZxid(begun.zxid)}`;
    output.note(`warning: a deletion was in progress, so the subtree is already incomplete. ${advice}`);
  }
  return { zxid: zxid.subtract(1) };
}

/** Chooses the last deletion of the whole subtree, or else the largest one, which might have been interrupted. */
function beforeDeletion(deletions: readonly Deletion[], output: Output): GivenMoment {
  const chosen = deletions.filter(({ isComplete }) => isComplete).at(-1) ?? largest(deletions);
  if (chosen === undefined) {
    const advice = 'It starts at the oldest retained snapshot or the last restore. For a single znode, pass its path';
    throw new ZabError('BAD_ARGUMENTS', `the log has no deletion of that subtree. ${advice}`);
  }
  output.note(describe(chosen));
  const isNotable = (one: Deletion): boolean => one.count > chosen.count || one.lastTime > chosen.time - RECENT;
  const other = largest(deletions.filter((one) => one !== chosen && isNotable(one)));
  if (other !== undefined) {
    const advice = `To export the state before that one, pass --before ${formatZxid(other.zxid)}`;
    output.note(`warning: separately, ${describe(other)}. ${advice}`);
  }
  return { zxid: chosen.zxid.subtract(1) };
}

/** The latest, if several have that size. */
const largest = (deletions: readonly Deletion[]): Deletion | undefined =>
  [...deletions].sort((a, b) => a.count - b.count).at(-1);

const describe = ({ count, zxid, time, unconfirmed }: Deletion): string =>
  `the deletion of ${counted(count)} began with ${formatZxid(zxid)} at ${describeTime(time)}${unconfirmed ? ' (unconfirmed)' : ''}`;
