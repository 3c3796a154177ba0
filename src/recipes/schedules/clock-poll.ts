import type { KeptSession } from '../../api/kept-session.ts';
import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { VOTE_PREFIX } from '../../base/model/recipe-names.ts';
import type { Stat } from '../../base/model/records.ts';
import { compareZxid } from '../../base/model/zxid.ts';
import { CLOCK_SETTLING, CLOCK_TOLERANCE } from '../../base/util/clock-skew.ts';
import { awaitCleanupBriefly } from '../../client/kept/cleanup.ts';
import { sessionOf } from '../../client/kept/kept-session.ts';
import { firstOf, sleep, until } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { type ReadingRule, untilAlarm } from '../runtime/alarms.ts';
import { inSession } from '../runtime/in-session.ts';
import { ignoring, retried } from '../runtime/retry.ts';
import { failWhenStopped } from '../runtime/stopped.ts';
import { type TimeEstimate, timeOf } from '../runtime/time.ts';
import { ChangeDetector } from '../runtime/watches/change-detector.ts';
import { childPath, remove, uniqueId } from '../runtime/znodes/own-znode.ts';
import { dataAt, namesIn, statAt, unlessMissing } from '../runtime/znodes/reads.ts';

/*
 * The time that the processes of a schedule agree on. By its own clock alone, an elected process that is an hour ahead
 * would run every job an hour early. The agreed time is right as long as only a minority of the clocks is wrong.
 *
 * A *poll* sets the data of a parent znode. Each process responds by writing its wall clock into an ephemeral child,
 * whose mtime is the ensemble's time. The difference is the process's *vote*, and the median of the votes that arrive
 * within 1 s wins. The ensemble's time breaks ties, and overrules a process that runs alone. The result is a
 * *correction* to the local clock, which is zero if that clock is within 1 s of the agreed time.
 *
 * A poll costs one write per process, so its result is reused. The elected process polls again:
 *
 * - when its wall clock or the ensemble's time has stepped, or a process has joined or left. A process whose wall clock
 *   has been set joins again;
 * - before a job if the last poll is over a minute old (pacer.ts);
 * - while it waits, if no recipe of its session has read the ensemble's time for 10 minutes. A poll is such a reading;
 * - to confirm a new correction, once that is 3 s old.
 */

/** How long a poll waits for the votes of other processes, in ms. */
const VOTE_TIMEOUT = 1000;
const FIRST_PAUSE = 10;
/** A waiting schedule ignores the other processes for this long after a poll, in ms, so a deployment causes few polls. */
const QUIET = 60_000;
/** The maximum age of the session's last reading while a schedule waits, in ms. */
const READING_AGE = 600_000;

const isReadingDue: ReadingRule = (time) => time.scope.clock.now() - time.readAt >= READING_AGE;

/** The result of a poll. */
interface Agreement {
  /** When the poll was taken, on the monotonic clock, on the wall clock and by the session's estimate. */
  readonly at: number;
  readonly wall: number;
  readonly estimate: number;
  /** What must be added to the wall clock. */
  readonly correction: number;
  /** The last transaction in which a process joined or left. */
  readonly pzxid: Stat['pzxid'];
}

export class ClockPoll {
  readonly #source: Session | KeptSession;
  readonly #parent: string;
  readonly #clock: Clock;
  #agreement: Agreement | undefined;
  /** Whether the last poll was the first to find this correction. */
  #isSettling = false;

  constructor(source: Session | KeptSession, parent: string, clock: Clock) {
    this.#source = source;
    this.#parent = parent;
    this.#clock = clock;
  }

  get #time(): TimeEstimate {
    return timeOf({ session: this.#source, clock: this.#clock });
  }

  /** Answers polls until `signal` is aborted. A process that cannot do so has no vote, so this never rejects. */
  async participate(signal: AbortSignal): Promise<void> {
    await inSession(this.#source, signal, (session) => this.#answer(session, signal), true).catch(() => {});
  }

  /**
   * The agreed time. Polls if the last poll is older than `maxAge` ms, or if a clock has stepped or a process has
   * joined or left since.
   */
  async now(maxAge: number, signal: AbortSignal): Promise<number> {
    const clock = this.#clock;
    const session = await sessionOf(this.#source, signal);
    const valid = await this.#validAgreement(session, maxAge, signal);
    if (valid !== undefined) return clock.wall() + valid.correction;
    const before = this.#agreement?.correction ?? 0;
    this.#agreement = await this.#poll(session, signal);
    const { at, wall, correction } = this.#agreement;
    this.#isSettling = correction !== 0 && Math.abs(correction - before) > CLOCK_TOLERANCE;
    return wall + correction + Math.floor(clock.now() - at);
  }

  /** The agreed time for computing a wait, for which an old poll is good enough. */
  roughly(signal: AbortSignal): Promise<number> {
    return this.now(isReadingDue(this.#time) ? 0 : Number.POSITIVE_INFINITY, signal);
  }

  /** Waits for `ms`, or until the agreed time might have stepped. */
  async wait(ms: number, signal: AbortSignal): Promise<void> {
    const { scope } = this.#time;
    const start = this.#clock.now();
    if (ms <= QUIET || start - this.#agreement!.at < QUIET)
      return untilAlarm(scope, { after: Math.min(ms, QUIET) }, signal);
    const session = await sessionOf(this.#source, signal);
    using joined = new ChangeDetector(session, [this.#parent], ['childrenChanged', 'deleted']);
    if ((await this.#validAgreement(session, Number.POSITIVE_INFINITY, signal)) === undefined) return;
    // The last part is a wait of its own, which corrects for changes that are too small to count as steps.
    const after = start + ms - QUIET / 2 - this.#clock.now();
    await firstOf(
      signal,
      (own) => untilAlarm(scope, { after, reads: isReadingDue }, own),
      (own) => joined.next(own),
    );
  }

  async #validAgreement(session: Session, maxAge: number, signal: AbortSignal): Promise<Agreement | undefined> {
    const parent = await statAt(session, this.#parent, signal);
    const last = this.#agreement;
    if (last === undefined || !parent?.pzxid.equals(last.pzxid)) return undefined;
    const age = this.#clock.now() - last.at;
    const elapsed = [this.#clock.wall() - last.wall, this.#time.now - last.estimate];
    if (elapsed.some((ms) => Math.abs(ms - age) >= CLOCK_TOLERANCE)) return undefined;
    return age >= maxAge || (this.#isSettling && age >= CLOCK_SETTLING) ? undefined : last;
  }

  async #answer(session: Session, signal: AbortSignal): Promise<never> {
    const path = childPath(this.#parent, `${VOTE_PREFIX}${uniqueId(session, this.#clock.wall())}`);
    const clock = this.#clock;
    const vote = (): string => String(clock.wall());
    const answer = (): Promise<Stat> => retried(session, signal, () => session.setData(path, vote(), { signal }));
    using polled = new ChangeDetector(session, [this.#parent], ['dataChanged']);
    try {
      for (;;) {
        const offset = clock.wall() - clock.now();
        const wasSet = (): boolean => Math.abs(clock.wall() - clock.now() - offset) > CLOCK_TOLERANCE;
        await write(session, { path, data: vote, mode: 'ephemeral' }, answer, signal);
        await firstOf(
          signal,
          (own) => polled.next(own),
          (own) => this.#untilSet(session, wasSet, own),
        );
        if (wasSet()) await rejoin(session, path, vote, signal);
      }
    } finally {
      await awaitCleanupBriefly(this.#clock, signal, remove(session, path));
    }
  }

  /** Resolves when the wall clock has been set. If the node stops, it only waits for `signal`. */
  async #untilSet(session: Session, wasSet: () => boolean, signal: AbortSignal): Promise<void> {
    const stepped = (own: AbortSignal): Promise<void> =>
      untilAlarm(this.#time.scope, { after: Number.POSITIVE_INFINITY }, own);
    try {
      while (!wasSet()) await firstOf(signal, stepped, (own) => failWhenStopped(session, own));
    } catch {
      // The node can start again, and the process must then answer the next poll.
      await until(signal, new Promise(() => {}));
    }
  }

  async #poll(session: Session, signal: AbortSignal): Promise<Agreement> {
    const clock = this.#clock;
    const sentAt = clock.now();
    const ask = (): Promise<Stat> => this.#time.read(session, this.#parent, signal);
    const poll = await write(session, { path: this.#parent, data: () => '', mode: 'persistent' }, ask, signal);
    const [at, wall, estimate] = [clock.now(), clock.wall(), this.#time.now];
    // The poll was committed between its request and its reply.
    const earliest = Number(poll.mtime) + median(await this.#votes(session, poll, signal));
    const isRight = wall >= earliest - CLOCK_TOLERANCE && wall <= earliest + (at - sentAt) + CLOCK_TOLERANCE;
    return { at, wall, estimate, correction: isRight ? 0 : earliest - wall, pzxid: poll.pzxid };
  }

  /** How far each clock is ahead of the ensemble's, in ms. */
  async #votes(session: Session, poll: Stat, signal: AbortSignal): Promise<number[]> {
    const deadline = this.#clock.now() + VOTE_TIMEOUT;
    for (let pause = FIRST_PAUSE; ; pause *= 2) {
      const names = (await namesIn(session, this.#parent, signal)).filter((name) => name.startsWith(VOTE_PREFIX));
      const znodes = await Promise.all(names.map((name) => dataAt(session, childPath(this.#parent, name), signal)));
      const answers = znodes.filter(
        (znode) => znode !== undefined && compareZxid(znode.stat.mzxid, poll.mzxid) > 0,
      ) as ZnodeData[];
      const left = deadline - this.#clock.now();
      if (answers.length === names.length || left <= 0) {
        return answers.map((znode) => Number(znode.text()) - Number(znode.stat.mtime)).filter(Number.isFinite);
      }
      await sleep(this.#clock, Math.min(pause, left), signal);
    }
  }
}

/**
 * The ensemble's clock overrules a single process and breaks ties. It has no vote otherwise, because it is often the
 * clock of one of the processes.
 */
function median(votes: readonly number[]): number {
  if (votes.length < 2) return 0;
  const all = votes.length % 2 === 0 ? [...votes, 0] : [...votes];
  return all.sort((a, b) => a - b)[all.length >> 1];
}

/** Recreates the child of a process in one transaction, so that no poll misses its vote. */
async function rejoin(session: Session, path: string, vote: () => string, signal: AbortSignal): Promise<void> {
  const operations = (): MultiOperation[] => [
    { type: 'delete', path },
    { type: 'create', path, data: vote(), mode: 'ephemeral' },
  ];
  await retried(session, signal, () => session.multi(operations(), { signal })).catch(ignoring('NO_NODE', 'NO_AUTH'));
}

/** Calls `set`, and creates its znode if that is missing. `data` is called for each attempt. */
async function write(
  session: Session,
  {
    path,
    data,
    mode,
  }: { readonly path: string; readonly data: () => string; readonly mode: 'ephemeral' | 'persistent' },
  set: () => Promise<Stat>,
  signal: AbortSignal,
): Promise<Stat> {
  for (;;) {
    const stat = await unlessMissing(set());
    if (stat !== undefined) return stat;
    const creating = retried(session, signal, () => session.createPath(path, data(), { mode, signal }));
    await creating.catch(ignoring('NODE_EXISTS', 'NO_NODE'));
  }
}
