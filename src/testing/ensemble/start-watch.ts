import type { EnsembleNode } from '../../api/node.ts';
import { ZabError } from '../../base/model/errors.ts';
import { clearTimeout, setTimeout } from '../../base/util/host-timers.ts';
import type { Transport, TransportHandler } from '../../seams/transport.ts';
import { atMost } from './at-most.ts';

/** Time is counted in steps of this many ms, so that a blocked event loop uses up little of it. */
const STEP = 100;
/** How long a node can hear nothing although all transports are open, and how long the whole start can take, in ms. */
const SILENCE_LIMIT = 3000;
const START_LIMIT = 20_000;

/** Ends the start of an ensemble that cannot form on the application's seams. */
export class StartWatch {
  readonly #opened = new Set<number>();
  readonly #reached = new Set<number>();
  readonly #seams: readonly string[];

  /** `seams` names the custom ones. Without any, nothing is limited. */
  constructor(seams: readonly string[]) {
    this.#seams = seams;
  }

  /** Waits for the cleanup after a failed start, but not for ever: the seam that stalled might not close either. */
  closed(closing: Promise<unknown>): Promise<unknown> {
    return this.#seams.length === 0 ? closing : atMost(SILENCE_LIMIT, closing);
  }

  /** Notes when the transport of a node opens, and when it delivers a message. */
  observe(id: number, transport: Transport): Transport {
    return {
      open: (options, handler, done) => {
        const observer: TransportHandler = {
          incoming: (link) => handler.incoming(link),
          electionLink: (peer, up) => handler.electionLink(peer, up),
          election: (from, message) => {
            this.#reached.add(id);
            handler.election(from, message);
          },
        };
        transport.open(options, observer, (error, open) => {
          if (error === null) this.#opened.add(id);
          done(error, open);
        });
      },
    };
  }

  /** Settles as `start` does, or rejects with CONNECTION_LOSS. */
  started(start: Promise<void>, nodes: readonly EnsembleNode[]): Promise<void> {
    if (this.#seams.length === 0) return start;
    let timer: ReturnType<typeof setTimeout> | undefined;
    return new Promise<void>((resolve, reject) => {
      start.then(resolve, reject);
      const fail = (why: string): void =>
        reject(
          new ZabError('CONNECTION_LOSS', `CONNECTION_LOSS: the test ensemble did not start, and was closed: ${why}`),
        );
      const check = (sinceStart: number, sinceOpen: number): void => {
        const waiting = nodes.filter(({ serving }) => !serving).map(({ id }) => id);
        const unreached = nodes.length > 1 ? waiting.filter((id) => !this.#reached.has(id)) : [];
        if (sinceOpen >= SILENCE_LIMIT && unreached.length > 0)
          return fail(
            `no message reached the nodes ${unreached.join(', ')} in ${SILENCE_LIMIT} ms. All transports must be on one network, so create that outside the function transport`,
          );
        if (sinceStart >= START_LIMIT)
          return fail(
            `it has not settled in ${START_LIMIT} ms (not serving: ${waiting.join(', ') || 'none'}). Check the custom ${this.#seams.join(' and ')} with the conformance suites, and pass a logger`,
          );
        const areOpen = this.#opened.size === nodes.length;
        timer = setTimeout(() => check(sinceStart + STEP, areOpen ? sinceOpen + STEP : 0), STEP);
      };
      check(0, 0);
    }).finally(() => clearTimeout(timer));
  }
}
