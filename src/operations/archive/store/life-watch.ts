import type { Clock } from '../../../seams/clock.ts';
import { MIN_PERIOD } from './heartbeat.ts';
import type { StoreContents } from './histories.ts';

/** How many periods without a sign of life show that an ensemble has ended. They cover an election, and the lag. */
const MISSED_PERIODS = 3;

/** Tells from successive looks at a store whether an ensemble is writing to it. It compares no wall clocks. */
export class LifeWatch {
  /** A store that lags can alternate between old and new contents, so only a sign that was never seen counts. */
  readonly #seen = new Set<string>();
  #lookedAt: number | undefined;
  #quietFor = 0;
  #writer: string | undefined;

  /** @param trustsShutdown whether the last heartbeat of a fleet that has shut down shortens the watch */
  constructor(
    private readonly fleet: string,
    private readonly clock: Clock,
    private readonly trustsShutdown: boolean,
  ) {}

  /** Whether an ensemble has written since the first look. */
  get hasSeenWriter(): boolean {
    return this.#writer !== undefined;
  }

  /** Returns why no ensemble may be founded yet, if there is a reason. */
  observe({ backups, heartbeats }: StoreContents): string | undefined {
    const signs = [...backups.flatMap(({ origin }) => (origin?.fleet === this.fleet ? origin : [])), ...heartbeats];
    const now = this.clock.now();
    // While the store did not respond to this instance, it might not have accepted writes either.
    this.#quietFor += Math.min(now - (this.#lookedAt ?? now), MIN_PERIOD);
    for (const { ensembleId, time } of signs) {
      const sign = `${ensembleId} ${time}`;
      if (this.#seen.has(sign)) continue;
      this.#seen.add(sign);
      this.#quietFor = 0;
      if (this.#lookedAt !== undefined) this.#writer = ensembleId;
    }
    this.#lookedAt = now;
    // A fleet that has shut down might have restarted since. Its first sign is then due after the shortest period.
    const periods = heartbeats.flatMap(({ period, isLast }) => (isLast && this.trustsShutdown ? [] : period));
    const silence = MISSED_PERIODS * Math.max(MIN_PERIOD, ...periods);
    if (this.#seen.size === 0 || this.#quietFor >= silence) return undefined;
    if (this.#writer === undefined)
      return `watching the store of backups for ${silence / 1000} s, to make sure that no ensemble of this name runs. The start then continues by itself`;
    const advice =
      'Correct discovery or the network. For a rehearsal, set backups.readOnly: otherwise these instances replace that ensemble when it stops';
    return `ensemble ${this.#writer} has this name and is writing to the store of backups, but none of its instances responds. ${advice}`;
  }
}
