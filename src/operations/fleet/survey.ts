import type Long from 'long';
import { compareZxid, maxZxid, zxidEquals } from '../../base/model/zxid.ts';
import type { Guidance, InstanceReport, Verdict } from '../../server/node/guidance.ts';
import type { History } from '../../zab/history.ts';
import type { Problem } from './fleet-health.ts';
import type { FleetReports } from './fleet-reports.ts';

/** For how long a failure counts against an instance, in ms. */
export const FAILURE_MEMORY = 60_000;

/** What a learner says about itself on its quorum link. */
export interface LinkReport extends InstanceReport {
  /** The voters that do not answer it. */
  readonly unreached: readonly number[];
  /** How often its event loop has been blocked for longer than `leaderTimeout`. */
  readonly pauses: number;
  /** How many other processes with the leader's id it has followed within {@link FAILURE_MEMORY}. */
  readonly leaderRestarts: number;
  /** Whether one of its disk writes is late. */
  readonly isStalled: boolean;
}

/** How the leader, or one of its synchronised learners, keeps up. */
export interface Progress {
  readonly id: number;
  /** Differs for each connection. */
  readonly connection: number;
  /** False for an observer, whose acknowledgements commit nothing. */
  readonly isFollower: boolean;
  /** Whether the instance answers pings and acknowledges writes in time. */
  readonly isTimely: boolean;
  /** The cause, if it is not timely. */
  readonly lateBecause: Problem;
  /** When the instance last answered a ping. Infinity for the leader. */
  readonly heardAt: number;
  /** The instance has every write on disk that was made before this time. Infinity if it has them all. */
  readonly behindSince: number;
  /** What the instance has said on its connection. Undefined for the leader, and before its first reply to a ping. */
  readonly report?: LinkReport;
}

/** What a leader knows about the other servers. */
export interface Survey {
  /** Monotonic ms, without the pauses of this process. */
  readonly now: number;
  readonly leaderId: number;
  readonly progress: readonly Progress[];
  /** The members whose connection was closed at their end, as when a process exits, and that have not reconnected. */
  readonly departed: ReadonlySet<number>;
  /** The learners that are connected, but have not yet synchronised and answered their first ping. */
  readonly synchronising: readonly number[];
  /** The instances whose volumes have too little room, in the terms of capacities.ts. */
  readonly shortOfSpace: readonly number[];
}

/** The calls from the autopilot and the HTTP ports into the replica, which is in the same thread. */
export interface Surveyed {
  readonly guidance: Guidance;
  readonly reports: FleetReports;
  /** How long a ping or a write can stay unanswered, in ms. */
  readonly patience: number;
  /** The last leader that this server has followed, unless that might have announced its shutdown. */
  readonly lostLeader: number | undefined;
  survey(): Survey;
  /** Has no effect unless this server leads. The learners get it with their next ping. */
  publish(verdict: Verdict): void;
  /** Pings every learner now, if this server leads. */
  ping(): void;
}

/** The end of the leader's history at one time. Followers are sent what is logged, and observers what is committed. */
export interface Mark {
  readonly at: number;
  readonly logged: Long;
  readonly committed: Long;
}

/** The recent growth of the leader's history, which turns an acknowledged zxid into a time. */
export class Marks {
  readonly #marks: Mark[] = [];

  /** Records the present, and returns it. Of the marks before `horizon`, only the last is kept. */
  add({ lastLogged: logged, lastCommitted: committed }: History, at: number, horizon: number): Mark {
    const marks = this.#marks;
    const mark = { at, logged, committed };
    const last = marks.at(-1);
    if (last === undefined || !zxidEquals(last.logged, logged) || !zxidEquals(last.committed, committed))
      marks.push(mark);
    while (marks.length > 1 && marks[1].at < horizon) marks.shift();
    return mark;
  }

  /** When the history first exceeded what a learner has acknowledged, or had when it `joined`. */
  exceededAt(acked: Long, joined: Mark, isFollower: boolean): number {
    const end = ({ logged, committed }: Mark): Long => (isFollower ? logged : committed);
    const own = maxZxid(acked, end(joined));
    return this.#marks.find((mark) => compareZxid(end(mark), own) > 0)?.at ?? Number.POSITIVE_INFINITY;
  }
}
