import type { Session } from '../../api/session.ts';
import { CLOCK_SETTLING, CLOCK_TOLERANCE } from '../../base/util/clock-skew.ts';
import { getOrAdd } from '../../base/util/get-or-add.ts';
import type { Clock } from '../../seams/clock.ts';
import { hasCode, retried } from '../runtime/retry.ts';
import { warn } from '../runtime/warnings.ts';
import type { QueueContext } from './context.ts';
import { createQueueParent, notDone } from './generation.ts';

/** How long a reading is used, in ms. */
const MAX_AGE = 60_000;

/** The ensemble's time, as the mtime of a write has revealed it. Offsets are from the monotonic clock. */
interface Reading {
  readonly expiresAt: number;
  /** The offset of the local wall clock. */
  readonly own: number;
  /** The write was stamped between its request and its reply. Both are `own` if that clock is correct. */
  readonly least: number;
  readonly most: number;
}

const readings = new WeakMap<Session, WeakMap<Clock, Reading>>();

/** Whether the wall clock has kept pace with the monotonic one. */
const isSteady = ({ own }: Reading, clock: Clock): boolean =>
  Math.abs(clock.wall() - clock.now() - own) <= CLOCK_TOLERANCE;

/** Makes {@link ensembleTime} accurate. That costs a write once a minute, and when the local wall clock has been set. */
export async function learnTime(context: QueueContext, signal?: AbortSignal): Promise<void> {
  const { session, clock } = context;
  const known = getOrAdd(readings, session, () => new WeakMap());
  const last = known.get(clock);
  if (last !== undefined && clock.now() < last.expiresAt && isSteady(last, clock)) return;
  const sentAt = clock.now();
  const time = await stamp(context, signal).catch(notDone);
  const at = clock.now();
  const own = clock.wall() - at;
  const [least, most] = time === undefined ? [own, own] : [time - at, time + 1 - sentAt];
  const isRight = own >= least - CLOCK_TOLERANCE && own <= most + CLOCK_TOLERANCE;
  const isSettling = !isRight && (last === undefined || !isSteady(last, clock));
  const expiresAt = at + (isSettling ? CLOCK_SETTLING : MAX_AGE);
  known.set(clock, isRight ? { expiresAt, own, least: own, most: own } : { expiresAt, own, least, most });
}

/** The ensemble's time in ms since 1970, after {@link learnTime}: its lower or its upper bound. */
export function ensembleTime({ session, clock }: QueueContext, bound: 'least' | 'most'): number {
  const reading = readings.get(session)?.get(clock);
  if (reading === undefined || (reading[bound] === reading.own && isSteady(reading, clock))) return clock.wall();
  return Math.floor(clock.now() + reading[bound]);
}

/** Undefined if the session may not write. */
async function stamp(context: QueueContext, signal: AbortSignal | undefined): Promise<number | undefined> {
  const { session } = context;
  const path = context.parents.delayed;
  for (;;) {
    try {
      return (await retried(session, signal, () => session.setData(path, null, { signal }))).mtime;
    } catch (error) {
      if (hasCode(error, 'NO_NODE')) await createQueueParent(context, path, signal);
      else if (!hasCode(error, 'NO_AUTH', 'QUOTA_EXCEEDED')) throw error;
      else {
        const text = `${path}: delays use the clock of this process, which cannot write there to read the ensemble's time`;
        return void warn(session, `time ${path}`, text);
      }
    }
  }
}
