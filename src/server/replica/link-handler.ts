import type { QuorumLink, QuorumLinkHandler } from '../../seams/transport.ts';
import type { QuorumMessage } from '../../zab/messages.ts';

/** The owner of quorum links, which receives each link's events together with the link. */
export interface LinkOwner {
  linkMessages(link: QuorumLink, batch: readonly QuorumMessage[]): void;
  linkDrained(link: QuorumLink): void;
  linkClosed(link: QuorumLink, reason: string): void;
}

/**
 * The handler of one quorum link, which forwards its events to the owner. `link` is set right after the link is
 * created, before any event.
 */
export class LinkHandler implements QuorumLinkHandler {
  link!: QuorumLink;

  constructor(readonly owner: LinkOwner) {}

  messages(batch: readonly QuorumMessage[]): void {
    this.owner.linkMessages(this.link, batch);
  }

  drained(): void {
    this.owner.linkDrained(this.link);
  }

  closed(reason: string): void {
    this.owner.linkClosed(this.link, reason);
  }
}
