import type Long from 'long';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { FeedEvent, type FeedRecord } from '../../io/wire/feed.ts';
import type { Client } from './client.ts';

/** The size of a record besides its path and data, in bytes. */
const RECORD_BYTES = 100;
/** The most small znodes that are held back for a client. Further ones are sent, where the limits on output apply. */
const MAX_HELD = 1024;

/**
 * The flow control of one client's feeds. The buffers of a network can hide seconds of data, so only the client's
 * answer to a *probe* shows how far it is. While it is a window behind, a changed znode is *held* back and the
 * transactions are not ended. Each such znode is later sent once, so the client skips the states in between.
 */
export class FeedFlow {
  /** The size of the data of each held znode, by its path. */
  readonly held = new Map<string, number>();
  readonly #client: Client;
  /** The bytes that were sent, those that the client has confirmed, and those before the unanswered probe. */
  #sent = 0;
  #confirmed = 0;
  #probed: number | undefined;
  /** Whether the client has been told that the end of its records is delayed. */
  #isDelayed = false;

  constructor(client: Client) {
    this.#client = client;
  }

  get isBehind(): boolean {
    return this.#sent - this.#confirmed > THRESHOLDS.portFeedWindow;
  }

  hasRoomFor(path: string): boolean {
    return this.held.size < MAX_HELD || this.held.has(path);
  }

  send(record: FeedRecord, zxid: Long): void {
    const { type, path } = record;
    if (this.held.size > 0) this.held.delete(path);
    this.#sent += RECORD_BYTES + path.length + (type === FeedEvent.written ? record.stat.dataLength : 0);
    this.#client.event(type, path, zxid, record);
  }

  /** Ends the records so far, unless a znode is held. */
  end(zxid: Long): void {
    const isDelayed = this.held.size > 0;
    if (!isDelayed) this.#client.event(FeedEvent.end, '', zxid);
    else if (!this.#isDelayed) this.#client.event(FeedEvent.delayed, '', zxid);
    this.#isDelayed = isDelayed;
    if (isDelayed || this.#sent - this.#confirmed > THRESHOLDS.portFeedWindow / 4) this.#probe(zxid);
  }

  #probe(zxid: Long): void {
    if (this.#probed !== undefined) return;
    this.#probed = this.#sent;
    this.#client.event(FeedEvent.probe, '', zxid);
  }

  acknowledged(): void {
    this.#confirmed = this.#probed ?? this.#confirmed;
    this.#probed = undefined;
  }
}
