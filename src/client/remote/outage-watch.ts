import { Timer } from '../../io/async/timer.ts';
import type { Clock } from '../../seams/clock.ts';
import type { ByteSocket, SocketHandler } from '../../seams/sockets.ts';

/** How long an answer can be missing before the first probe, in ms. TCP itself recovers from a shorter outage in time. */
const SUSPICION = 2000;
/** The time between two probes, and how long each has to connect, in ms. */
const PROBE_INTERVAL = 1000;
/** How long the connection has to recover after a probe has got through, in ms. */
const GRACE = 500;

/**
 * Detects a connection that stays silent after a network outage has ended. TCP doubles its wait with each
 * retransmission, so that silence can last as long as the outage did.
 *
 * While an answer is overdue, new connections probe the way to the server. If the first one opens, the server is only
 * slow, and keeps the time that the session's timeout gives it. If only a later one does, there was an outage.
 */
export class OutageWatch {
  readonly #clock: Clock;
  readonly #connect: (handler: SocketHandler) => ByteSocket;
  readonly #stuck: () => void;
  readonly #timer: Timer;
  /** Since when an answer is missing. Null if none is expected. */
  #since: number | null = null;
  #state: 'idle' | 'waiting' | 'probing' = 'idle';
  #probe: ByteSocket | null = null;

  /** `connect` opens another connection to the server. `stuck` is called if the watched one must be replaced. */
  constructor(clock: Clock, connect: (handler: SocketHandler) => ByteSocket, stuck: () => void) {
    this.#clock = clock;
    this.#connect = connect;
    this.#stuck = stuck;
    this.#timer = new Timer(clock);
  }

  /** An answer is expected from `now` on. */
  expect(now: number): void {
    this.#since ??= now;
    if (this.#state === 'idle') this.#wait(SUSPICION);
  }

  /** Data has arrived. A running timer is left to expire, which is cheaper than setting one for each request. */
  heard(): void {
    this.#since = null;
    if (this.#state === 'probing') this.stop();
  }

  stop(): void {
    this.#state = 'idle';
    this.#timer.clear();
    this.#endProbe();
  }

  #wait(ms: number): void {
    this.#state = 'waiting';
    this.#timer.set(ms, () => {
      if (this.#since === null) return this.stop();
      const left = this.#since + SUSPICION - this.#clock.now();
      if (left >= 1) this.#wait(left);
      else this.#startProbe(false);
    });
  }

  #startProbe(afterOutage: boolean): void {
    this.#state = 'probing';
    this.#endProbe();
    const reached = (): void => {
      if (this.#probe !== probe) return;
      this.#endProbe();
      if (afterOutage) this.#timer.set(GRACE, this.#stuck);
      else this.#timer.clear();
    };
    const probe: ByteSocket = this.#connect({
      opened: reached,
      data: () => {},
      ended: () => {},
      // A refusal comes from the server's machine, and any other error from the network.
      closed: (reason) => reason.includes('ECONNREFUSED') && reached(),
    });
    this.#probe = probe;
    this.#timer.set(PROBE_INTERVAL, () => this.#startProbe(true));
  }

  #endProbe(): void {
    const probe = this.#probe;
    this.#probe = null;
    probe?.destroy();
  }
}
