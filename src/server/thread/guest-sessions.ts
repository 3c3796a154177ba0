import type Long from 'long';
import { Op } from '../../base/model/codes.ts';
import type { CreateSessionRequest, Request, TxnHeader } from '../../base/model/records.ts';
import { LongMap } from '../../base/util/long-map.ts';
import { decodeRequestBody } from '../../io/wire/requests.ts';
import { Packet, type SessionTouch } from '../../zab/messages.ts';
import type { HolderHost, SessionHolder } from '../replica/hooks.ts';
import type { StateFeed } from './state-feed.ts';

/**
 * Represents the sessions of an application in another thread. It keeps them alive even while that thread is blocked,
 * unless it {@link isHung}.
 */
export class GuestSessions implements SessionHolder {
  /** The application has been unresponsive for longer than `hangTimeout`. */
  isHung = false;
  readonly #host: HolderHost;
  readonly #feed: StateFeed;
  readonly #held = new LongMap<SessionTouch>();
  /**
   * Sessions that the application will hold once it has read their creation. `createdAt` is the offset of that in the
   * stream to the application.
   */
  readonly #opening = new LongMap<SessionTouch & { createdAt: number | null }>();
  /** Sessions that the application is resuming, and whether the leader has confirmed that they are open. */
  readonly #resuming = new LongMap<SessionTouch & { isOpen: boolean }>();
  /** Syncs in flight, with their generation. The replica reports completion with the same request object. */
  readonly #syncs = new Map<Request, number>();
  /** The generation in which a request could not be sent. Later requests of that generation must be dropped too. */
  #brokenGeneration = 0;

  constructor(host: HolderHost, feed: StateFeed) {
    this.#host = host;
    this.#feed = feed;
  }

  submit(request: Request): void {
    const { generation } = this.#feed;
    if (this.#brokenGeneration === generation) return;
    if (!this.#host.control.submit(request)) {
      // The replica is about to report that it is no longer serving.
      this.#brokenGeneration = generation;
      return;
    }
    const { sessionId, op, body } = request;
    if (op === Op.sync) {
      this.#syncs.set(request, generation);
    } else if (op === Op.createSession) {
      const { timeout } = decodeRequestBody(op, body!) as CreateSessionRequest;
      this.#opening.set(sessionId, { sessionId, timeout, createdAt: null });
    } else {
      this.#host.audit?.sent(request, true);
    }
  }

  /** The application resumes a session, or checks that the leader still knows one that it holds. */
  revalidate(sessionId: Long, timeout: number): void {
    if (!this.#held.has(sessionId)) this.#resuming.set(sessionId, { sessionId, timeout, isOpen: false });
    this.#host.control.revalidate(sessionId, timeout);
  }

  /** The application reports that it holds a session, or with null that it no longer does. */
  holds(sessionId: Long, timeout: number | null): void {
    this.#opening.delete(sessionId);
    if (timeout === null) {
      this.#held.delete(sessionId);
      return;
    }
    this.#held.set(sessionId, { sessionId, timeout });
    this.#host.taken(sessionId, this);
  }

  /** The application has read further, and has therefore reported which of the sessions up to there it holds. */
  hasRead(): void {
    const { readBytes } = this.#feed;
    for (const { sessionId, createdAt } of [...this.#opening.values()]) {
      if (createdAt !== null && createdAt < readBytes) this.#opening.delete(sessionId);
    }
  }

  // ---- from the replica ----

  isLocal(sessionId: Long): boolean {
    return this.#held.has(sessionId) || this.#opening.has(sessionId);
  }

  applying({ clientId, type }: TxnHeader): boolean {
    const opening = this.#opening.get(clientId);
    if (opening !== undefined && type === Op.createSession) opening.createdAt = this.#feed.allBytes;
    // The application computes the result from its own tree.
    return false;
  }

  applied(): void {}

  synced(request: Request): boolean {
    const generation = this.#syncs.get(request);
    if (generation === undefined) return false;
    this.#syncs.delete(request);
    this.#host.audit?.synced(request.sessionId);
    // The application has abandoned the syncs of earlier generations, and would mistake this for a later one.
    if (generation !== this.#feed.generation) return true;
    this.#resumed(request.sessionId);
    // Sessions can overtake each other, so the response carries the session id in place of a zxid.
    this.#feed.respond({ type: Packet.SYNC, zxid: request.sessionId });
    return true;
  }

  /**
   * The sync after a revalidation has completed, so the application holds the session as soon as it reads further. No
   * other handle can use it from now on.
   */
  #resumed(sessionId: Long): void {
    const resuming = this.#resuming.get(sessionId);
    this.#resuming.delete(sessionId);
    if (!resuming?.isOpen) return;
    this.#opening.set(sessionId, { sessionId, timeout: resuming.timeout, createdAt: this.#feed.allBytes });
    this.#host.taken(sessionId, this);
  }

  revalidated(sessionId: Long, valid: boolean): void {
    const resuming = this.#resuming.get(sessionId);
    if (resuming !== undefined) resuming.isOpen = valid;
    this.#feed.respond({ type: Packet.REVALIDATE, sessionId, valid });
  }

  taken(sessionId: Long): void {
    // Only the session's new holder keeps it alive, even if the application reads this message late.
    const wasHeld = this.#held.delete(sessionId);
    if (this.#opening.delete(sessionId) || wasHeld) this.#feed.notify({ kind: 'taken', sessionId });
  }

  live(touches: SessionTouch[]): void {
    if (!this.isHung) touches.push(...this.#held.values(), ...this.#opening.values());
  }

  resume(): void {}

  suspend(): void {
    this.#syncs.clear();
    this.#opening.clear();
    this.#resuming.clear();
  }
}
