import type { Simulator } from '../../../../src/testing/simulator.ts';
import type { Client } from './contest.ts';

export interface HoldFacts {
  /** Holds that are shared, such as a reader's, exclude only those that are not. */
  readonly isShared?: boolean;
  /**
   * Whether an operator has deleted its znode. The holder and the next client then learn of that at
   * the same time, and either can be first.
   */
  readonly isDeleted?: () => boolean;
}

interface Entry extends HoldFacts {
  readonly client: Client;
  readonly life: number;
  readonly signal: AbortSignal;
}

/**
 * The rule that at most `limit` holders of a resource have clear signals. A paused process does not count.
 */
export class ClearSignals {
  readonly #sim: Simulator;
  readonly #limit: number;
  readonly #holds = new Map<string, Set<Entry>>();

  constructor(sim: Simulator, limit = 1) {
    this.#sim = sim;
    this.#limit = limit;
    sim.always('ClearSignals', () => {
      for (const [resource, entries] of this.#holds) if (entries.size > limit) this.#check(resource, entries);
      return true;
    });
  }

  /** A client has got `resource`. Its hold counts until `signal` is aborted or the returned function is called. */
  hold(client: Client, resource: string, signal: AbortSignal, facts: HoldFacts = {}): () => void {
    const entries = this.#holds.get(resource) ?? new Set();
    const entry = { ...facts, client, life: client.machine.life, signal };
    const end = (): void => {
      signal.removeEventListener('abort', end);
      if (entries.delete(entry) && entries.size === 0) this.#holds.delete(resource);
    };
    this.#holds.set(resource, entries.add(entry));
    signal.addEventListener('abort', end, { once: true });
    this.#check(resource, entries);
    return end;
  }

  #check(resource: string, entries: Set<Entry>): void {
    const { now, holds } = this.#sim;
    for (const entry of entries)
      if (entry.signal.aborted || entry.life !== entry.client.machine.life) entries.delete(entry);
    const clear = [...entries].filter(({ client }) => !holds.isUnaware(client.machine, client.timeout));
    const isBroken = (all: readonly Entry[]): boolean =>
      all.length > this.#limit && all.some(({ isShared }) => !isShared);
    if (!isBroken(clear) || !isBroken(clear.filter(({ isDeleted }) => !isDeleted?.()))) return;
    throw new Error(
      `ClearSignals: ${clear.map(({ client }) => client.label).join(' and ')} hold ${resource} (${now} ms)`,
    );
  }
}
