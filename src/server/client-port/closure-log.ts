import type Long from 'long';
import { formatZxid } from '../../base/model/zxid.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import type { Clock } from '../../seams/clock.ts';
import type { LogLevel } from '../../seams/logger.ts';
import { addressOf, shownAddress } from './address.ts';

interface LoggedClient {
  readonly remote: string;
  /** Zero without a session. */
  readonly sessionId: Long;
}

/** The start of a reason, before any details. */
const kindOf = (reason: string): string => reason.split(/[:\d]/, 1)[0];

/**
 * Logs why connections end (docs/operations/monitoring.md#write-logs). Each reason is logged once a minute for
 * a session, or for an address without a session. Repetitions have the level `debug`.
 */
export class ClosureLog {
  readonly #clock: Clock;
  readonly #log: (level: LogLevel, text: string) => void;
  /** One for each kind of reason, so that a frequent one does not hide the others. */
  readonly #throttles = new Map<string, LogThrottle>();
  #isSummarised = false;

  constructor(clock: Clock, log: (level: LogLevel, text: string) => void) {
    this.#clock = clock;
    this.#log = log;
  }

  /** An empty `reason` means an orderly end, which is not logged. */
  closed(client: LoggedClient, reason: string, level: LogLevel = 'info'): void {
    if (reason === '') return;
    const session = client.sessionId.isZero()
      ? ' (no session established for client)'
      : ` which had sessionid ${formatZxid(client.sessionId)}`;
    const text = `Closed socket connection for client ${shownAddress(client.remote)}${session}: ${reason}`;
    this.write(level, client, kindOf(reason), text);
  }

  /** Logs a line with its own wording. `kind` must be one of a few constants. */
  write(level: LogLevel, { remote, sessionId }: LoggedClient, kind: string, text: string): void {
    const throttle = this.#throttles.get(kind) ?? new LogThrottle();
    this.#throttles.set(kind, throttle);
    const subject = sessionId.isZero() ? addressOf(remote) : formatZxid(sessionId);
    this.#log(!this.#isSummarised && throttle.admits(subject, this.#clock.now()) ? level : 'debug', text);
  }

  /** Closes the connections, with one line for all of them. It is no warning, because every deployment causes it. */
  closeAll(clients: readonly { close(reason: string): void }[], reason: string): void {
    if (clients.length === 0) return;
    this.#log('info', `Closing ${clients.length} client connection${clients.length === 1 ? '' : 's'}: ${reason}`);
    this.#isSummarised = true;
    for (const client of clients) client.close(reason);
    this.#isSummarised = false;
  }
}
