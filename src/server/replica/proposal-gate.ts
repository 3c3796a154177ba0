import Long from 'long';
import { Fifo } from '../../base/util/fifo.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { Clock } from '../../seams/clock.ts';
import type { LinkToken } from '../../zab/outbox.ts';
import { FairQueue, isSync, type SessionMessage, sizeOfMessage } from './fair-queue.ts';

export interface GateHost {
  /** Whether there is memory for another proposal. */
  hasRoom(): boolean;
  /** Hands a message to the leader. `from` is null for this process. */
  pass(message: SessionMessage, from: LinkToken | null): void;
  /** A new turn of the event loop has started, so {@link ProposalGate.advance} can continue. */
  wake(): void;
}

interface WaitingRequest {
  readonly message: SessionMessage;
  readonly from: LinkToken | null;
  /** For a sync: the earlier requests of its session have passed. */
  isReady: boolean;
}

/** One learner's queued requests. */
interface LearnerQueue {
  bytes: number;
  /** A sync response does not identify its request, so a link's syncs pass in order of arrival. */
  readonly syncs: Fifo<WaitingRequest>;
}

/** The flow of the leader's own requests, so that mass expiry gets the share of one session. */
export const LEADER_FLOW = Long.UZERO;

/**
 * Backpressure at the leader. Requests are proposed while the uncommitted transactions fit into a window and this turn
 * of the event loop has time left, so that heartbeats, acknowledgements and the disk are served under any load. The
 * rest waits in a {@link FairQueue}.
 */
export class ProposalGate {
  readonly queue = new FairQueue<WaitingRequest>();
  readonly #clock: Clock;
  readonly #host: GateHost;
  readonly #sources = new Map<LinkToken, LearnerQueue>();
  /** Time spent on requests since the last reset, ms. */
  #spent = 0;
  #isResetScheduled = false;
  #isPaused = false;

  constructor(clock: Clock, host: GateHost) {
    this.#clock = clock;
    this.#host = host;
  }

  /** Messages of one `flow` keep their order. */
  add(flow: Long, message: SessionMessage, from: LinkToken | null): void {
    if (this.queue.length === 0 && this.#isOpen) return this.#pass(message, from);
    const waiting = { message, from, isReady: false };
    this.queue.push(flow, waiting);
    if (from === null) return;
    const source = this.#sources.get(from) ?? { bytes: 0, syncs: new Fifo() };
    this.#sources.set(from, source);
    source.bytes += sizeOfMessage(message);
    if (isSync(message)) source.syncs.push(waiting);
  }

  /** Forwards as many requests as capacity and time allow. */
  advance(): void {
    while (this.queue.length > 0 && this.#isOpen) this.#release(this.queue.shift() as WaitingRequest);
  }

  /** The size of a learner's queued requests. */
  bytesOf(link: LinkToken): number {
    return this.#sources.get(link)?.bytes ?? 0;
  }

  /** The link is closed. Its learner considers its requests lost, so they must not be proposed later. */
  forget(link: LinkToken): void {
    if (this.bytesOf(link) > 0) this.queue.remove(({ from }) => from === link);
    this.#sources.delete(link);
  }

  /** This server no longer leads. */
  clear(): void {
    this.queue.clear();
    this.#sources.clear();
  }

  get #isOpen(): boolean {
    return !this.#isPaused && this.#host.hasRoom();
  }

  #release(waiting: WaitingRequest): void {
    const { message, from } = waiting;
    const source = from === null ? undefined : this.#sources.get(from);
    if (source !== undefined) source.bytes -= sizeOfMessage(message);
    if (source === undefined || !isSync(message)) return this.#pass(message, from);
    waiting.isReady = true;
    while (source.syncs.peek()?.isReady) this.#pass(source.syncs.shift()!.message, from);
  }

  #pass(message: SessionMessage, from: LinkToken | null): void {
    const begin = this.#clock.now();
    this.#host.pass(message, from);
    this.#spent += this.#clock.now() - begin;
    this.#isPaused = this.#spent >= THRESHOLDS.proposalTurnMs;
    // An early reset keeps many short turns from adding up to a pause.
    if (this.#spent < THRESHOLDS.proposalTurnMs / 2 || this.#isResetScheduled) return;
    this.#isResetScheduled = true;
    this.#clock.defer(this.#resume);
  }

  readonly #resume = (): void => {
    this.#spent = 0;
    this.#isResetScheduled = false;
    this.#isPaused = false;
    if (this.queue.length > 0) this.#host.wake();
  };
}
