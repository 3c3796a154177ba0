import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { ResolvedOptions } from '../options/resolve.ts';

/** Limit on queued request bytes from a learner that has no request window, such as Apache ZooKeeper. */
const MAX_FORWARDED = 1 << 30;
/** No window shrinks below this many bytes, which still hold hundreds of small writes. */
const MIN_WINDOW = 128 * 1024;

type Options = Pick<ResolvedOptions, 'account' | 'isSet' | 'maxLearnerBacklog' | 'maxRequestBytes'>;

/** What a server holds for one link, in bytes. */
export interface LinkBacklog {
  /** Messages that wait to be sent. */
  readonly queued: number;
  /** Requests that wait to be proposed. */
  readonly requests: number;
}

/** How much a replica holds for other servers and for its disk, by its options and its memory account. In bytes. */
export class ReplicationLimits {
  readonly #options: Options;

  constructor(options: Options) {
    this.#options = options;
  }

  /**
   * The most that any leader keeps uncommitted. One burst of writes can queue this much for a healthy learner or disk,
   * so only a larger backlog counts as lag.
   */
  get inFlight(): number {
    return THRESHOLDS.proposalWindowBytes + 2 * this.#options.maxRequestBytes;
  }

  /** Each link has a copy of what is uncommitted, and those copies get half of the learners' share. */
  proposalWindow(learners: number): number {
    const { account } = this.#options;
    const share = Math.min(account.share('proposals'), account.share('learners') / (2 * Math.max(1, learners)));
    return Math.min(THRESHOLDS.proposalWindowBytes, Math.max(MIN_WINDOW, share));
  }

  /** The leader queues the windows of all `senders`, and is taken to have as much memory as this server. */
  requestWindow(senders: number): number {
    const share = this.#options.account.share('forwarded') / Math.max(1, senders);
    return Math.min(THRESHOLDS.requestWindowBytes, Math.max(MIN_WINDOW, share));
  }

  /** Whether the account has no room for this backlog of the disk. */
  isDiskOverdrawn(bytes: number): boolean {
    const { account, isSet } = this.#options;
    return bytes > this.inFlight && !isSet.maxLearnerBacklog && !account.fits('disk', bytes);
  }

  /** Why a link must be closed, whatever the other links hold. */
  excessOf({ queued, requests }: LinkBacklog): string | undefined {
    const limit = this.#options.maxLearnerBacklog;
    if (queued > limit) return `${queued} bytes are queued for it, more than maxLearnerBacklog (${limit})`;
    return requests > MAX_FORWARDED ? `${requests} bytes of its requests are waiting to be proposed` : undefined;
  }

  /**
   * The links that must be closed so that the others fit into the account, those that lag most first. A leader receives
   * no snapshot, so its learners can also use the room for a second tree of `treeBytes`. That is about what piles up
   * behind a snapshot under full load.
   */
  overdrawn<Backlog extends LinkBacklog>(backlogs: readonly Backlog[], treeBytes: number): Backlog[] {
    const { account, isSet, maxRequestBytes } = this.#options;
    const sizeOf = ({ queued, requests }: LinkBacklog): number =>
      (isSet.maxLearnerBacklog ? 0 : queued) + Math.max(0, requests - THRESHOLDS.requestWindowBytes - maxRequestBytes);
    let total = backlogs.reduce((sum, backlog) => sum + sizeOf(backlog), 0);
    const lagging = backlogs.filter((backlog) => sizeOf(backlog) > this.inFlight + THRESHOLDS.linkHighWater);
    const closed: Backlog[] = [];
    for (const backlog of lagging.sort((a, b) => sizeOf(b) - sizeOf(a))) {
      if (account.fits('learners', total - treeBytes)) break;
      total -= sizeOf(backlog);
      closed.push(backlog);
    }
    return closed;
  }
}
