import type { QuorumLink } from '../../seams/transport.ts';
import type { LinkToken } from '../../zab/outbox.ts';

/**
 * All that a replica and its extensions remember about one open quorum link. The driver drops the record when the link
 * closes, so nothing that was heard on one connection can be attributed to the next.
 */
export class LinkRecord {
  /** When the last ping or reply arrived, by the protocol's time. Undefined before the first. */
  pingedAt: number | undefined;
  readonly #parts = new Map<unknown, unknown>();

  constructor(readonly link: QuorumLink) {}

  /** An extension's own part of the record, which is created on first use. */
  part<Part>(kind: new () => Part): Part {
    return this.#parts.getOrInsertComputed(kind, () => new kind()) as Part;
  }
}

/** The open quorum links of a replica. */
export class Links extends Map<LinkToken, LinkRecord> {
  /**
   * When the last noticed pause of this process ended, by the protocol's time. A ping from before it can be arbitrarily
   * old, so it is no sign of life.
   */
  resumedAt = Number.NEGATIVE_INFINITY;

  add(link: QuorumLink): void {
    this.set(link, new LinkRecord(link));
  }
}
