import type { KeptSession } from '../../api/kept-session.ts';
import type { DataInput } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import type { Stat } from '../../base/model/records.ts';
import { compareZxid } from '../../base/model/zxid.ts';
import { CLOCK_SETTLING, CLOCK_TOLERANCE } from '../../base/util/clock-skew.ts';
import { sleep } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { awaitCleanupBriefly } from '../runtime/cleanup.ts';
import { inSession } from '../runtime/in-session.ts';
import { sessionOf } from '../runtime/kept-session.ts';
import { ignoring, retried } from '../runtime/retry.ts';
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
 * - when its wall clock has been set, or a process has joined or left;
 * - every 10 minutes while it waits, and before a job if the last poll is over a minute old (pacer.ts);
 * - to confirm a new correction, once that is 3 s old.
 */

/** How long a poll waits for the votes of other processes, in ms. */
const VOTE_TIMEOUT = 1000;
const FIRST_PAUSE = 10;
const PREFIX = 'clock-';

/** The result of a poll. */
interface Agreement {
  /** When the poll was taken, on the monotonic clock and on the wall clock. */
  readonly at: number;
  readonly wall: number;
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

  /** Answers polls until `signal` is aborted. A process that cannot do so has no vote, so this never rejects. */
  async participate(signal: AbortSignal): Promise<void> {
    await inSession(this.#source, signal, (session) => this.#answer(session, signal), true).catch(() => {});
  }

  /**
   * The agreed time. Polls if the last poll is older than `maxAge` ms, or if the wall clock has jumped or a process has
   * joined or left since.
   */
  async now(maxAge: number, signal: AbortSignal): Promise<number> {
    const clock = this.#clock;
    const session = await sessionOf(this.#source, signal);
    const parent = await statAt(session, this.#parent, signal);
    const isValid = ({ at, wall, pzxid }: Agreement): boolean => {
      const age = clock.now() - at;
      if (this.#isSettling && age >= CLOCK_SETTLING) return false;
      return (
        parent?.pzxid.equals(pzxid) === true && age < maxAge && Math.abs(clock.wall() - wall - age) < CLOCK_TOLERANCE
      );
    };
    if (this.#agreement !== undefined && isValid(this.#agreement)) return clock.wall() + this.#agreement.correction;
    const before = this.#agreement?.correction ?? 0;
    this.#agreement = await this.#poll(session, signal);
    const { at, wall, correction } = this.#agreement;
    this.#isSettling = correction !== 0 && Math.abs(correction - before) > CLOCK_TOLERANCE;
    return wall + correction + Math.floor(clock.now() - at);
  }

  async #answer(session: Session, signal: AbortSignal): Promise<never> {
    const path = childPath(this.#parent, `${PREFIX}${uniqueId(session, this.#clock.wall())}`);
    using polled = new ChangeDetector(session, [this.#parent], ['dataChanged']);
    try {
      for (;;) {
        await write(session, path, () => String(this.#clock.wall()), 'ephemeral', signal);
        await polled.next(signal);
      }
    } finally {
      await awaitCleanupBriefly(this.#clock, signal, remove(session, path));
    }
  }

  async #poll(session: Session, signal: AbortSignal): Promise<Agreement> {
    const clock = this.#clock;
    const sentAt = clock.now();
    const poll = await write(session, this.#parent, () => '', 'persistent', signal);
    const [at, wall] = [clock.now(), clock.wall()];
    // The poll was committed between its request and its reply.
    const earliest = Number(poll.mtime) + median(await this.#votes(session, poll, signal));
    const isRight = wall >= earliest - CLOCK_TOLERANCE && wall <= earliest + (at - sentAt) + CLOCK_TOLERANCE;
    return { at, wall, correction: isRight ? 0 : earliest - wall, pzxid: poll.pzxid };
  }

  /** How far each clock is ahead of the ensemble's, in ms. */
  async #votes(session: Session, poll: Stat, signal: AbortSignal): Promise<number[]> {
    const deadline = this.#clock.now() + VOTE_TIMEOUT;
    for (let pause = FIRST_PAUSE; ; pause *= 2) {
      const names = (await namesIn(session, this.#parent, signal)).filter((name) => name.startsWith(PREFIX));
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

/** Sets the data of a znode, creating it if it is missing. `data` is called for each attempt. */
async function write(
  session: Session,
  path: string,
  data: () => DataInput,
  mode: 'ephemeral' | 'persistent',
  signal: AbortSignal,
): Promise<Stat> {
  for (;;) {
    const stat = await unlessMissing(retried(session, signal, () => session.setData(path, data(), { signal })));
    if (stat !== undefined) return stat;
    const creating = retried(session, signal, () => session.createPath(path, data(), { mode, signal }));
    await creating.catch(ignoring('NODE_EXISTS', 'NO_NODE'));
  }
}
