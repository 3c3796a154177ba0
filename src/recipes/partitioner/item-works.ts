import { bound } from '../../base/util/detached.ts';
import { abortable } from '../../io/async/waits.ts';
import type { Term } from '../locks/election.ts';

/** The application's work on one item. */
export type Work = (item: string, term: Term) => unknown;

/** Runs the work for one item in each term, until the signal is aborted. */
type Lead = (item: string, work: (term: Term) => Promise<void>, signal: AbortSignal) => Promise<void>;

interface ItemWork {
  readonly end: AbortController;
  readonly done: Promise<void>;
}

/** The work on the items assigned to one process. */
export class ItemWorks {
  readonly #work: Work;
  readonly #lead: Lead;
  readonly #failed: (error: unknown) => void;
  readonly #running = new Map<string, ItemWork>();
  #items: ReadonlySet<string> = new Set();

  /** `lead` competes with the other processes for an item. `failed` receives its errors. */
  constructor(work: Work, lead: Lead, failed: (error: unknown) => void) {
    this.#work = work;
    // Items are assigned by listeners, which have no context.
    this.#lead = bound(lead);
    this.#failed = failed;
  }

  /** Sets the items assigned to this process. */
  assign(items: ReadonlySet<string>): void {
    this.#items = items;
    for (const [item, { end }] of this.#running) if (!items.has(item)) end.abort();
    // An item that was revoked and reassigned restarts when its earlier work has finished.
    for (const item of items) if (!this.#running.has(item)) this.#begin(item);
  }

  /** Resolves when all work has ended. */
  async end(): Promise<void> {
    this.assign(new Set());
    await Promise.all([...this.#running.values()].map(({ done }) => done));
  }

  #begin(item: string): void {
    const end = new AbortController();
    const done = this.#lead(item, (term) => this.#serve(item, term), end.signal)
      .catch((error: unknown) => {
        if (!end.signal.aborted) this.#failed(error);
      })
      .then(() => {
        this.#running.delete(item);
        if (end.signal.aborted && this.#items.has(item)) this.#begin(item);
      });
    this.#running.set(item, { end, done });
  }

  /** Holds the item even if its work returns early, because the work would otherwise restart. */
  async #serve(item: string, term: Term): Promise<void> {
    await this.#work(item, term);
    await abortable<never>(term.signal, () => () => {}).catch(() => {});
  }
}
