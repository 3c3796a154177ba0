import type Long from 'long';
import { asError } from '../../base/util/exceptions.ts';
import { until } from '../../io/async/waits.ts';
import { Wakeup } from '../../io/async/wakeup.ts';
import type { Clock } from '../../seams/clock.ts';
import { MAX_WORD_LENGTH } from './status.ts';

/** How often an instance without an ensemble looks at the store, in ms. */
const PERIOD = 1000;
/** How long a store that has never worked delays a founding that needs no backup, in ms. */
const STORE_WAIT = 3000;
/** The same for a store that has worked before, in ms. It is the longest watch for signs of life. */
const WATCH_WAIT = 30_000;

/** The backup from which to found an ensemble. With `none` it starts empty, and with `unknown` it must do neither. */
type NewestBackup = { readonly name: string } | 'none' | 'unknown';

/** What one look at the store has found. */
interface Findings {
  readonly newest: NewestBackup;
  /** Why the fleet must neither restore nor start empty. */
  readonly doubt?: string;
  /** Why an ensemble of this name might be running. */
  readonly life?: string;
  /** The ids of the instances whose marks it has listed. */
  readonly marks: readonly number[];
}

interface OpenStore {
  /** Whether the looks so far have shown that an ensemble of this name was running. */
  readonly hasSeenWriter: boolean;
  look(): Promise<Findings>;
  /** Puts the newest good backup into the empty data directory, unless `check` throws after the download. */
  restore(check: () => void): Promise<void>;
  /** Writes the mark of the instance `id`. */
  mark(id: number): Promise<void>;
  /** Warns if a backup is later than the restored data of this instance, whose restore has `zxid`. */
  foundedFrom(zxid: Long): void;
}

/** The store of backups, as a start uses it. */
export interface BackupSource {
  /** Whether a new ensemble is to be founded from the newest backup. */
  readonly restores: boolean;
  /** Whether the instance never writes to the store. */
  readonly isReadOnly: boolean;
  open(signal: AbortSignal): OpenStore;
}

/** Follows the store of backups while an instance has no ensemble. It must not delay one that can join. */
export class BackupSearch {
  /** Why no ensemble may be founded, whether from a backup, from other data or empty. */
  obstacle: string | undefined = 'the store of backups has not been read yet. Check that it responds';
  readonly #store: OpenStore;
  readonly #source: BackupSource;
  readonly #pause: Wakeup;
  readonly #stopped = new AbortController();
  #newest: NewestBackup = 'unknown';
  #lookFailure: string | undefined;
  #restoreFailure: string | undefined;
  #markFailure: string | undefined;
  #mayRestore = false;
  #marks: readonly number[] = [];
  #own: number | undefined;
  readonly #expected = new Set<number>();

  constructor(source: BackupSource, clock: Clock, changed: () => void) {
    this.#store = source.open(this.#stopped.signal);
    this.#source = source;
    this.#pause = new Wakeup(clock);
    void this.#run(clock, changed);
  }

  /** See {@link InstanceState.backup}. */
  get backup(): string | null {
    if (this.#newest === 'unknown') return null;
    return this.#newest === 'none' ? '' : this.#newest.name.slice(-MAX_WORD_LENGTH);
  }

  /** Why no backup can be restored, or why the store delays a founding that needs none. */
  get failure(): string | undefined {
    if (!this.#source.restores && this.obstacle === undefined) return undefined;
    return this.#lookFailure ?? this.#restoreFailure ?? this.#markFailure;
  }

  /** See {@link InstanceState.marks}. */
  get marks(): readonly number[] | undefined {
    const { restores, isReadOnly } = this.#source;
    // Founders that restore must all see the same backup, which shows as much as a mark.
    if (isReadOnly || typeof this.#newest === 'object') return undefined;
    // A store that fails stops only a founding that might need a backup.
    if (this.#newest === 'unknown' && this.obstacle === undefined) return undefined;
    if (this.#newest === 'none' && !restores && this.#markFailure) return undefined;
    return this.#marks;
  }

  /** `own` is the id of this instance if it is to write its mark. The instances `marked` have written theirs. */
  expect(own: number | undefined, marked: readonly number[]): void {
    this.#own = own;
    if (own === undefined) this.#markFailure = undefined;
    // Each mark causes one look ahead of the period, so that it does not delay the founding.
    for (const id of [...marked, own]) {
      if (id === undefined || this.#expected.has(id) || this.marks?.includes(id) !== false) continue;
      this.#expected.add(id);
      this.#pause.notify();
    }
  }

  /** Resolves to false if it has failed, or has done so since the last look. */
  async restore(signal: AbortSignal | undefined, isNeeded: () => boolean): Promise<boolean> {
    if (!this.#mayRestore) return false;
    // An instance that has restored a backup could not join the ensemble that has turned up during the download.
    const restored = this.#store.restore(() => {
      if (this.obstacle !== undefined || !isNeeded()) throw new Error('the ensemble might still be running');
    });
    // An abort ends the restore, which must release the directory before the start fails. Its error is handled below.
    await until(signal, restored).catch(() => signal?.aborted && this.stop());
    try {
      await restored;
      this.#restoreFailure = undefined;
      return true;
    } catch (error) {
      this.#restoreFailure = `cannot restore a backup: ${asError(error).message}. It is tried again until this cause is removed`;
      this.#mayRestore = false;
      return false;
    }
  }

  foundedFrom(zxid: Long): void {
    this.#store.foundedFrom(zxid);
  }

  stop(): void {
    this.#stopped.abort();
    this.#pause.notify();
  }

  async #run(clock: Clock, changed: () => void): Promise<void> {
    const startedAt = clock.now();
    let deadline = startedAt + STORE_WAIT;
    for (; !this.#stopped.signal.aborted; await this.#pause.wait(PERIOD)) {
      try {
        const { newest, doubt, life, marks } = await this.#store.look();
        const before = this.backup;
        [this.#newest, this.#marks, this.obstacle, this.#mayRestore] = [newest, marks, life, doubt === undefined];
        if (this.backup !== before || life !== undefined) this.#restoreFailure = undefined;
        this.#lookFailure = life === undefined ? doubt : undefined;
        // Only the store can show that a running ensemble has ended.
        deadline = this.#store.hasSeenWriter ? Number.POSITIVE_INFINITY : startedAt + WATCH_WAIT;
        await this.#writeMark();
      } catch (error) {
        this.#lookFailure = `cannot list the backups, which does not mean that there are none: ${asError(error).message}. Check the option backups.to and its store`;
        this.#newest = 'unknown';
        if (clock.now() >= deadline) this.obstacle = undefined;
      }
      changed();
    }
  }

  async #writeMark(): Promise<void> {
    const id = this.#own;
    // A write can take effect although its call has failed.
    if (id !== undefined && this.#marks.includes(id)) this.#markFailure = undefined;
    if (id === undefined || this.marks?.includes(id) !== false || this.obstacle !== undefined) return;
    try {
      await this.#store.mark(id);
      [this.#marks, this.#markFailure] = [[...this.#marks, id], undefined];
    } catch (error) {
      this.#markFailure = `cannot write to the store of backups, so it might not be the one that has them: ${asError(error).message}. Check the option backups.to and its store`;
    }
  }
}
