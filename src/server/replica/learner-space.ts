import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { Storage } from '../../seams/storage.ts';
import { footprintOf } from '../../tree/footprint.ts';
import type { LearnerExtension } from '../../zab/extension.ts';
import { Packet } from '../../zab/messages.ts';
import type { LinkToken } from '../../zab/outbox.ts';
import type { Carrier, ExtensionHost, LinkExtension } from './link-extension.ts';
import type { LinkRecord } from './links.ts';

/**
 * Keeps a catch-up within the learner's volume. A learner purges nothing until it serves, so a leader with a larger
 * volume could fill it with the log of a small tree.
 */
export class LearnerSpace implements LinkExtension {
  readonly #host: ExtensionHost;
  readonly #storage: Storage;

  constructor(host: ExtensionHost, storage: Storage) {
    this.#host = host;
    this.#storage = storage;
  }

  sending(_record: LinkRecord, { type }: Carrier): LearnerExtension | undefined {
    const free = type === Packet.PING ? undefined : this.#storage.freeBytes;
    return free === undefined ? undefined : { free: Math.min(Math.floor(free), Number.MAX_SAFE_INTEGER) };
  }

  received(): void {}

  closed(): void {}

  /**
   * A learner that misses more bytes of the log on disk gets a snapshot. Space must remain for its next snapshot, for
   * the entries in memory, and for those that are committed in the meantime.
   */
  maxLogBytes(link: LinkToken): number {
    const { peer, published } = this.#host;
    const free = peer.learners.get(link)?.extension?.free ?? Number.POSITIVE_INFINITY;
    const fitting = Math.floor((free - footprintOf(published.tree)) / 2) - THRESHOLDS.commitLogBytes;
    return Math.max(0, Math.min(THRESHOLDS.logSyncBytes, fitting));
  }
}
