import { Op } from '../../base/model/codes.ts';
import { Timer } from '../../io/async/timer.ts';
import { Xid } from '../../io/wire/client-requests.ts';
import type { Clock } from '../../seams/clock.ts';
import type { ServerConnection } from './server-connection.ts';

/**
 * Keeps a connection's session alive, and notices when the server is gone. It sends a ping when
 * nothing was sent for a third of the session's timeout, and ends the connection when nothing was
 * received for two thirds. That leaves a third to find another server.
 */
export class Liveness {
  readonly #clock: Clock;
  readonly #timer: Timer;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#timer = new Timer(clock);
  }

  start(connection: ServerConnection, timeout: number, lastSent = connection.lastSent): void {
    const due = Math.min(lastSent + timeout / 3, connection.lastReceived + (2 * timeout) / 3);
    this.#wait(connection, timeout, Math.max(due - this.#clock.now(), 1));
  }

  stop(): void {
    this.#timer.clear();
  }

  #wait(connection: ServerConnection, timeout: number, ms: number): void {
    const due = this.#clock.now() + ms;
    this.#timer.set(ms, () => this.#check(connection, timeout, due));
  }

  #check(connection: ServerConnection, timeout: number, due: number): void {
    const now = this.#clock.now();
    const isIdle = now - connection.lastSent >= timeout / 3;
    if (isIdle) connection.send(Xid.ping, { op: Op.ping });
    const silence = now - connection.lastReceived;
    if (silence < (2 * timeout) / 3) {
      // The ping is only written at the end of this turn, so `lastSent` is still the old time.
      this.start(connection, timeout, isIdle ? now : connection.lastSent);
    } else if (now - due > timeout / 6) {
      // This process was suspended, so data that the server sent in the meantime might still be unread.
      this.#wait(connection, timeout, timeout / 6);
    } else {
      connection.end(`no data received for ${Math.round(silence)} ms`);
    }
  }
}
