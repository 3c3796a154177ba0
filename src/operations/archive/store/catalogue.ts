import { backupsAmong, type Origin, type StoredBackup } from './backup-names.ts';
import { BadBackup, download } from './download.ts';
import { fleetOfHeartbeat, type Heartbeat, readHeartbeat } from './heartbeat.ts';
import type { StoreContents } from './histories.ts';
import { LabelSink } from './label.ts';
import type { StoreClient } from './store-client.ts';

export interface Inventory extends StoreContents {
  /** By name: why a backup that was made by hand has no readable label. These are not among `backups`. */
  readonly faults: ReadonlyMap<string, string>;
}

/** Finds out what the entries of a store are, for one fleet. It reads each label only once. */
export class StoreCatalogue {
  readonly #origins = new Map<string, Origin | undefined>();

  constructor(
    private readonly store: StoreClient,
    private readonly fleet: string,
  ) {}

  async heartbeats(names: readonly string[]): Promise<Heartbeat[]> {
    const heartbeats: Heartbeat[] = [];
    for (const name of names)
      if (fleetOfHeartbeat(name) === this.fleet) heartbeats.push(await readHeartbeat(this.store, name));
    return heartbeats;
  }

  async inventory(names: readonly string[]): Promise<Inventory> {
    for (const name of this.#origins.keys()) if (!names.includes(name)) this.#origins.delete(name);
    const backups: StoredBackup[] = [];
    const faults = new Map<string, string>();
    let hasOwn = false;
    for (const backup of backupsAmong(names)) {
      if (backup.origin !== undefined) {
        hasOwn ||= backup.origin.fleet === this.fleet;
        backups.push(backup);
      } else if (!hasOwn) {
        // A backup with a lower zxid than one of the fleet's own cannot be a later state, so it is not downloaded.
        try {
          backups.push({ ...backup, origin: await this.#originOf(backup.name) });
        } catch (error) {
          if (!(error instanceof BadBackup)) throw error;
          faults.set(backup.name, error.message);
        }
      }
    }
    return { backups, faults, heartbeats: await this.heartbeats(names) };
  }

  async #originOf(name: string): Promise<Origin | undefined> {
    if (!this.#origins.has(name))
      this.#origins.set(name, (await download(this.store, name, () => new LabelSink())).sink.origin);
    return this.#origins.get(name);
  }
}
