import type { DataError } from '../../base/model/errors.ts';
import { emitHostWarning } from '../../base/util/host-warning.ts';
import { silent } from '../../client/session/listeners.ts';
import { Timer } from '../../io/async/timer.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import type { Service } from './service.ts';

/** How long a node is without a quorum before it says so, in ms. No election takes as long. */
const LASTING = 15_000;

/** Makes sure that a user learns of a node's worst problems, even without a logger or a listener. */
export class Alarms {
  readonly #services: readonly Service[];
  readonly #options: ResolvedOptions;
  readonly #outage: Timer;
  readonly #dataErrors = new Set<string>();

  constructor(options: ResolvedOptions, services: readonly Service[]) {
    this.#services = services;
    this.#options = options;
    this.#outage = new Timer(options.clock);
  }

  /** Logs a warning, or emits it as a process warning if there is no logger. */
  readonly raise = (text: string): void => {
    const { logger, id } = this.#options;
    if (logger === silent) emitHostWarning(text);
    else logger('warn', text, { server: id });
  };

  /** Called when the node has lost its quorum, and when it has one again or has ended. */
  setOutage(isOutage: boolean): void {
    const effect = 'reads return old data, and writes wait or fail';
    const text = `server ${this.#options.id} has had no quorum for ${LASTING / 1000} s, so ${effect}`;
    if (isOutage) this.#outage.set(LASTING, () => this.raise(`${text}. ${this.#explainOutage()}`));
    else this.#outage.clear();
  }

  #explainOutage(): string {
    const [cause] = this.#services.flatMap((service) => service.explainOutage?.() ?? []);
    return cause ?? 'Start a majority of the voters, and check that they reach each other';
  }

  /** For a `fatal` event without a listener. */
  failed({ message }: Error): void {
    const advice = 'Remove the cause and restart the process. `await node.closed` ends it at such a failure';
    this.#unlogged(`the replica has stopped for good, so reads return old data and writes fail: ${message}. ${advice}`);
  }

  /** For a `dataError` event without a listener. It can recur at every attempt to connect. */
  dataError({ code, message }: DataError): void {
    if (this.#dataErrors.has(code)) return;
    this.#dataErrors.add(code);
    this.#unlogged(`data error: ${message}. See ${code} in docs/operations/failures.md`);
  }

  /** A logger already has the error. */
  #unlogged(text: string): void {
    if (this.#options.logger === silent) emitHostWarning(text);
  }
}
