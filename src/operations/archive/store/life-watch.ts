import type { Clock } from '../../../seams/clock.ts';
import { type Heartbeat, MIN_PERIOD } from './heartbeat.ts';
import type { Contents } from './histories.ts';

/** How many periods without a sign of life show that an ensemble has ended. They cover an election, and the lag. */
const MISSED_PERIODS = 3;

type Sign = Pick<Heartbeat, 'ensembleId' | 'time' | 'isLast'>;

/** Tells from successive looks at a store whether an ensemble is writing to it. It needs no common wall clock. */
export class LifeWatch {
  /** A store that lags can alternate between old and new contents, so only a sign that was never seen counts. */
  readonly #seen = new Set<string>();
  /** The latest sign of each ensemble. */
  readonly #latest = new Map<string, Sign>();
  #lookedAt: number | undefined;
  #quietFor = 0;
  #writer: string | undefined;

  /** @param trustsShutdown whether an ensemble whose latest sign is its last heartbeat needs no watch */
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
  observe({ backups, heartbeats }: Contents): string | undefined {
    const signs: Sign[] = [
      ...backups.flatMap(({ origin }) => (origin?.fleet === this.fleet ? origin : [])),
      ...heartbeats,
    ];
    const now = this.clock.now();
    // While the store did not respond to this instance, it might not have accepted writes either.
    this.#quietFor += Math.min(now - (this.#lookedAt ?? now), MIN_PERIOD);
    for (const { ensembleId, time, isLast } of signs) {
      if (time >= (this.#latest.get(ensembleId)?.time ?? 0)) this.#latest.set(ensembleId, { ensembleId, time, isLast });
      const sign = `${ensembleId} ${time}`;
      if (this.#seen.has(sign)) continue;
      this.#seen.add(sign);
      this.#quietFor = 0;
      if (this.#lookedAt !== undefined) this.#writer = ensembleId;
    }
    this.#lookedAt = now;
    const silence = MISSED_PERIODS * Math.max(MIN_PERIOD, ...heartbeats.map(({ period }) => period));
    const mightRun = [...this.#latest.values()].some(({ isLast }) => !(isLast && this.trustsShutdown));
    if (!mightRun || this.#quietFor >= silence) return undefined;
    if (this.#writer === undefined)
      return `watching the store of backups for ${silence / 1000} s, to make sure that no ensemble of this name runs. The start then continues by itself`;
    const advice =
      'Correct discovery or the network. For a rehearsal, set backups.readOnly: otherwise these instances replace that ensemble when it stops';
    return `ensemble ${this.#writer} has this name and is writing to the store of backups, but none of its instances responds. ${advice}`;
  }
}
