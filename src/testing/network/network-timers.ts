import type { Kernel, Scheduled } from '../time/kernel.ts';

/** When a segment without an acknowledgement is sent again. Each wait is twice as long as the one before. */
interface Schedule {
  /** The first wait, ms. */
  readonly first: number;
  /** The sender gives up one wait after this many retransmissions. */
  readonly retries: number;
}

// The defaults of Linux: `tcp_syn_retries`, `tcp_retries2`, `TCP_RTO_MIN` and `TCP_RTO_MAX`.
const HANDSHAKE: Schedule = { first: 1000, retries: 6 };
const DATA: Schedule = { first: 200, retries: 15 };
const LONGEST_WAIT = 120_000;

/** How long an attempt to connect lasts if nothing answers, ms. */
export const CONNECT_TIMEOUT = HANDSHAKE.first * (2 ** (HANDSHAKE.retries + 1) - 1);

// `nodeSockets` sets the idle time, and libuv the others.
const KEEP_ALIVE_IDLE = 10_000;
const KEEP_ALIVE_INTERVAL = 1000;
const KEEP_ALIVE_PROBES = 10;

/** The sending side of a connection, as its timers see it. */
export interface Sender {
  /** Sends the oldest segment without an acknowledgement again. Returns whether an answer comes. */
  retransmit(): boolean;
  /** Sends a keep-alive probe. Returns whether an answer comes. */
  probe(): boolean;
  giveUp(): void;
}

/**
 * The retransmission and keep-alive timers of one side of a TCP connection. They run only after packets were dropped,
 * so a healthy connection costs no events.
 */
export class TcpTimers {
  readonly #kernel: Kernel;
  readonly #sender: Sender;
  #retransmission: Scheduled | null = null;
  #keepAlive: Scheduled | null = null;
  #retries = 0;

  constructor(kernel: Kernel, sender: Sender) {
    this.#kernel = kernel;
    this.#sender = sender;
  }

  /** Whether a retransmission got no answer. The sender sends nothing new until one does. */
  get isStalled(): boolean {
    return this.#retries > 0;
  }

  /** Called when a segment or its acknowledgement was dropped. */
  unacknowledged(isHandshake: boolean): void {
    if (this.#retransmission === null) this.#retransmitLater(isHandshake ? HANDSHAKE : DATA);
  }

  /** Called when the connection may have died unnoticed. It has been silent for `idle` ms, apart from probes. */
  suspect(idle: number): void {
    if (this.#keepAlive === null) this.#probeAfter(KEEP_ALIVE_IDLE - (idle % KEEP_ALIVE_IDLE), 0);
  }

  stop(): void {
    for (const event of [this.#retransmission, this.#keepAlive]) if (event !== null) this.#kernel.cancel(event);
    this.#retransmission = this.#keepAlive = null;
    this.#retries = 0;
  }

  #retransmitLater(schedule: Schedule): void {
    const wait = Math.min(schedule.first * (1 << this.#retries), LONGEST_WAIT);
    this.#retransmission = this.#kernel.after(wait, null, 'retransmit', () => {
      if (this.#retries === schedule.retries) return this.#sender.giveUp();
      if (this.#sender.retransmit()) return this.stop();
      this.#retries++;
      this.#retransmitLater(schedule);
    });
  }

  #probeAfter(ms: number, unanswered: number): void {
    this.#keepAlive = this.#kernel.after(ms, null, 'keep-alive', () => {
      this.#keepAlive = null;
      // Keep-alive rests while data waits for an acknowledgement.
      if (this.#retransmission !== null) return;
      if (unanswered === KEEP_ALIVE_PROBES) this.#sender.giveUp();
      else if (!this.#sender.probe()) this.#probeAfter(KEEP_ALIVE_INTERVAL, unanswered + 1);
    });
  }
}
