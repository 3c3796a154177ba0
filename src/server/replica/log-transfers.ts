import type { Done } from '../../seams/storage.ts';
import type { QuorumLink } from '../../seams/transport.ts';
import { footprintOf } from '../../tree/footprint.ts';
import type { ReadLog } from '../../zab/outbox.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import type { LearnerSpace } from './learner-space.ts';
import type { ExtensionHost } from './link-extension.ts';
import { LogStream } from './log-stream.ts';

/** The part of a learner's possible backlog that can pile up during a scan. The transfer then reads the log again. */
const HELD_DURING_SCAN = 1 / 4;

/**
 * Reads the log for the learners that have missed more than is in memory. The log is preferred, because a snapshot ends
 * the history from which a learner's change streams resume. It is given up when it costs the leader too much memory
 * (docs/internals/protocol/quorum-port.md#choosing-the-synchronisation).
 */
export class LogTransfers {
  readonly #options: ResolvedOptions;
  readonly #host: ExtensionHost;
  readonly #space: LearnerSpace;
  readonly #streams = new Map<QuorumLink, LogStream>();
  /** The links whose scan is running, each with the bytes that can be held for it until then. */
  readonly #scans = new Map<QuorumLink, number>();

  constructor(options: ResolvedOptions, host: ExtensionHost, space: LearnerSpace) {
    this.#options = options;
    this.#host = host;
    this.#space = space;
  }

  /**
   * Scans the range, and gives the protocol its entries, or null if the learner is to get a snapshot. One failure
   * can be a reset connection. Whatever has ended two transfers of the log would probably end a third.
   */
  start(link: QuorumLink, { after, upTo, failed }: ReadLog): void {
    const { storage, account, maxLearnerBacklog } = this.#options;
    const { peer, links, published, clock } = this.#host;
    if (!links.has(link)) return;
    // The learner is taken to have as much memory as this server, and needs half of it for the entries that follow.
    const most = { memory: account.limit('learners') / 2, bytes: this.#space.maxLogBytes(link) };
    // Inside an action, the stream of the snapshot would start before its SNAP was sent.
    if (failed === 'log twice') return clock.defer(() => this.#host.step(() => this.#giveUp(link, 'it failed twice')));
    const bearable = Math.min(account.limit('learners') + footprintOf(published.tree), maxLearnerBacklog);
    if (failed !== 'snapshot') this.#scans.set(link, HELD_DURING_SCAN * bearable);
    const entries = new LogStream(storage, after, () => peer.streamProgress(link));
    this.#streams.set(link, entries);
    entries.scan(upTo, most, (error) => {
      this.#scans.delete(link);
      this.#host.step(() => (error === null ? peer.logRead(link, entries) : this.#giveUp(link, error.message)));
    });
  }

  /**
   * Gives up the scans that new writes outrun. Those are held for the learner in the meantime, and a snapshot makes
   * them unnecessary. Must be called inside a step.
   */
  abandonOutrun(): void {
    for (const [link, limit] of this.#scans) {
      const held = this.#host.peer.waitingBytes(link);
      if (held > limit) this.#giveUp(link, `${held} bytes were written while the log was read`);
    }
  }

  /** Calls `done` when the link's next slice can be sent. */
  refill(link: QuorumLink, done: Done): void {
    const entries = this.#streams.get(link);
    if (entries === undefined) return done(null);
    if (entries.isOver) this.#streams.delete(link);
    entries.refill(done);
  }

  /** The link has closed, or gets a snapshot. */
  end(link: QuorumLink): void {
    this.#streams.get(link)?.abandon();
    this.#streams.delete(link);
    this.#scans.delete(link);
  }

  #giveUp(link: QuorumLink, reason: string): void {
    const { logger, id: server } = this.#options;
    logger('info', `cannot read the log for ${link.remote}, sending a snapshot instead: ${reason}`, { server });
    this.end(link);
    this.#host.peer.logRead(link, null);
  }
}
