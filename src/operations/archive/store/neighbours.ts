import type { Clock } from '../../../seams/clock.ts';
import { backupsAmong } from './backup-names.ts';
import { fleetOfHeartbeat, type Heartbeat, MAX_PERIOD, readHeartbeat } from './heartbeat.ts';
import type { StoreClient } from './store-client.ts';

/** How long a store can take to show a write, in ms (docs/operations/backups.md#mount-a-shared-directory). */
const MAX_LAG = 5000;
/**
 * How long a sign of life counts, in ms. With the lag, that is less than the time for which a vanished address prevents
 * a founding (`RETENTION` in fleet/peers.ts), so the last old instance of a rolling rename does not permit one.
 */
const VALIDITY = 2 * MAX_PERIOD;
const NEVER = Number.NEGATIVE_INFINITY;

type LatestSign = Pick<Heartbeat, 'time' | 'isLast'>;

/**
 * Tells which fleets of other names write to a store while this instance runs. Such a fleet is not the instance's own
 * under a former name. Like the `LifeWatch`, this compares no wall clocks.
 */
export class Neighbours {
  /** By fleet: the time in its latest sign of life, and when a look last found that it had written, monotonic ms. */
  readonly #signs = new Map<string, { readonly time: number; readonly wroteAt: number }>();
  #beganAt: number | undefined;
  /** Whether a look has shown everything that was written before the watch began. */
  #hasBaseline = false;

  constructor(
    private readonly store: StoreClient,
    private readonly clock: Clock,
  ) {}

  /** Those of `fleets` that are not known to run. The listing of `names` has begun at `listedAt`, monotonic ms. */
  async silentAmong(fleets: readonly string[], names: readonly string[], listedAt: number): Promise<string[]> {
    const found = new Map<string, LatestSign>();
    for (const fleet of fleets) found.set(fleet, await this.#latestSign(fleet, names));
    const now = this.clock.now();
    const silent: string[] = [];
    for (const [fleet, { time, isLast }] of found) {
      const known = this.#signs.get(fleet);
      const hasWritten = this.#hasBaseline && known !== undefined && time > known.time;
      const wroteAt = isLast ? NEVER : hasWritten ? now : (known?.wroteAt ?? NEVER);
      // A store that lags can alternate between old and new contents.
      this.#signs.set(fleet, { time: Math.max(time, known?.time ?? 0), wroteAt });
      if (now - wroteAt > VALIDITY) silent.push(fleet);
    }
    this.#beganAt ??= now;
    this.#hasBaseline ||= listedAt - this.#beganAt >= MAX_LAG;
    return silent;
  }

  /** An automatic backup replaces a heartbeat. One that is made by hand proves nothing. */
  async #latestSign(fleet: string, names: readonly string[]): Promise<LatestSign> {
    const signs: LatestSign[] = backupsAmong(names).flatMap(({ origin }) => (origin?.fleet === fleet ? origin : []));
    for (const name of names) if (fleetOfHeartbeat(name) === fleet) signs.push(await readHeartbeat(this.store, name));
    return signs.reduce((latest, sign) => (sign.time >= latest.time ? sign : latest), { time: 0 });
  }
}
