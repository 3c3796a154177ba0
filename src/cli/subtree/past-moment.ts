import { formatZxid, type Long, ZabError, zxidEquals } from '../../index.ts';
import { type GivenMoment, readMoment } from '../moments/moment.ts';
import { describeTime } from '../moments/time.ts';
import type { Output } from '../output.ts';
import { UsageError } from '../parse-options.ts';
import type { Deletion } from './deletion.ts';
import { counted } from './subtree.ts';

/** The values of `--at` and `--before`, of which at most one is set. */
export interface MomentOptions {
  readonly at?: string;
  readonly before?: string;
}

/** The last moment that an export includes, or undefined for the latest state. */
export async function pastMoment(
  { at, before }: MomentOptions,
  findDeletion: (zxid?: Long) => Promise<Deletion | undefined>,
  output: Output,
): Promise<GivenMoment | undefined> {
  if (before === 'deletion') return beforeDeletion(await findDeletion(), output);
  const option = before === undefined ? '--at' : '--before';
  const moment = readMoment(option, at ?? before, output);
  if (moment !== undefined && 'time' in moment && moment.time > Date.now())
    throw new UsageError(`${option} must not be in the future`);
  if (moment === undefined || before === undefined) return moment;
  if ('time' in moment) return { time: moment.time - 1 };
  if (moment.zxid.isZero()) throw new UsageError('nothing precedes the transaction 0x0');
  // Corruption that affects the export is reported when the tree is read.
  const start = (await findDeletion(moment.zxid).catch(() => undefined))?.first.zxid ?? moment.zxid;
  if (!zxidEquals(start, moment.zxid)) {
    output.note(
      `warning: that transaction continues a deletion, so the subtree is already incomplete. ` +
        `For all of it, pass --before ${formatZxid(start)}`,
    );
  }
  return { zxid: moment.zxid.subtract(1) };
}

function beforeDeletion(deletion: Deletion | undefined, output: Output): GivenMoment {
  if (deletion === undefined)
    throw new ZabError('BAD_ARGUMENTS', 'the log has no deletion of that znode. If only parts are gone, pass --at');
  const { zxid, time } = deletion.first;
  output.note(`the deletion of ${counted(deletion.count)} began with ${formatZxid(zxid)} at ${describeTime(time)}`);
  return { zxid: zxid.subtract(1) };
}
