import type Long from 'long';
import { compareZxid } from '../../../base/model/zxid.ts';
import { type Steps, step } from '../../../io/storage/steps.ts';
import type { ZnodeTree } from '../../../tree/tree.ts';
import { backupIn, type ReadState } from '../backup.ts';
import type { ArchiveOptions } from '../data-files.ts';
import { putState, restoredZxid } from '../restore.ts';
import { runToCompletion } from '../run-steps.ts';
import { StateSink } from '../state-sink.ts';
import { backupsAmong } from './backup-names.ts';
import { type Inventory, StoreCatalogue } from './catalogue.ts';
import { BadBackup, download, judged } from './download.ts';
import { heartbeatName } from './heartbeat.ts';
import { chooseBackup } from './histories.ts';
import { LifeWatch } from './life-watch.ts';
import { marksAmong, writeMark } from './marks.ts';
import { Neighbours } from './neighbours.ts';
import { PrefixCheck, prefixMistake } from './prefixes.ts';
import type { StoreClient } from './store-client.ts';

const MANUAL = 'docs/operations/backups.md';
const HOW_TO_CHOOSE = `Move the backups that you do not want out of the store, or restore one into the empty directory of one instance with \`zab-ensemble restore FILE DATA_DIR\` (${MANUAL})`;

const HOW_TO_START_EMPTY = `To start without data, set backups.restore to false for this start (${MANUAL})`;
const NOT_INTO_STORAGE =
  'which cannot be restored into a custom storage. Start the instances without the option storage, and move them to it afterwards';
const MAX_OWNERS = 5;

interface Choice {
  /** The backup to restore. With `none` the fleet is to start empty, and with `unknown` it must do neither. */
  readonly newest: { readonly name: string } | 'none' | 'unknown';
  /** Why the fleet has to wait. */
  readonly doubt?: string;
}

export interface RestorePlan {
  readonly fleet: string;
  readonly dataDir: string;
  readonly restore: boolean;
  readonly readOnly: boolean;
  readonly hasStorage: boolean;
}

/** What a store means for an instance that has no ensemble. Methods reject if the store fails. */
export class StoreRestore {
  readonly #catalogue: StoreCatalogue;
  readonly #prefixes: PrefixCheck;
  readonly #watch: LifeWatch;
  readonly #neighbours: Neighbours;
  #inventory: Inventory = { backups: [], heartbeats: [], faults: new Map() };
  #hasRestored = false;

  constructor(
    private readonly store: StoreClient,
    private readonly plan: RestorePlan,
    private readonly options: ArchiveOptions,
    private readonly alarm: (text: string) => void,
  ) {
    this.#prefixes = new PrefixCheck(store, plan.fleet);
    this.#catalogue = new StoreCatalogue(store, plan.fleet);
    this.#neighbours = new Neighbours(store, options.clock);
    // A restore loses writes, so it gives the instances of a fleet that is only restarting the time to return.
    this.#watch = new LifeWatch(plan.fleet, options.clock, !plan.restore);
  }

  get hasSeenWriter(): boolean {
    return this.#watch.hasSeenWriter;
  }

  async look(): Promise<Choice & { readonly life?: string; readonly marks: readonly number[] }> {
    const { fleet, restore, readOnly } = this.plan;
    const listedAt = this.options.clock.now();
    const names = await this.store.list();
    if (restore) await this.#prefixes.look(names);
    const backups = backupsAmong(names);
    const inventory: Inventory = restore
      ? await this.#catalogue.inventory(names)
      : { backups, heartbeats: await this.#catalogue.heartbeats(names), faults: new Map() };
    this.#inventory = inventory;
    const life = readOnly ? undefined : this.#watch.observe({ backups, heartbeats: inventory.heartbeats });
    const choice: Choice = restore ? this.#choice(await this.#formerNames(names, listedAt)) : { newest: 'none' };
    return { ...choice, life, marks: marksAmong(names, fleet) };
  }

  /** The names in the store that this fleet might have had, if it has no backup under its own. */
  async #formerNames(names: readonly string[], listedAt: number): Promise<readonly string[]> {
    const { fleet, readOnly } = this.plan;
    const owners = [...new Set(this.#inventory.backups.map(({ origin }) => origin?.fleet ?? fleet))];
    if (owners.includes(fleet)) return [];
    return readOnly ? owners : this.#neighbours.silentAmong(owners, names, listedAt);
  }

  mark(id: number): Promise<void> {
    return writeMark(this.store, this.plan.fleet, id);
  }

  #choice(formerNames: readonly string[]): Choice {
    const { fleet, readOnly, hasStorage } = this.plan;
    const { found } = this.#prefixes;
    if (found !== undefined) return { newest: { name: found.name }, doubt: `${prefixMistake(found)} (${MANUAL})` };
    const { backup, doubt } = chooseBackup(fleet, this.#inventory);
    const [corrupt] = this.#inventory.faults.keys();
    // Beside a live fleet, the instances of a rehearsal might never see the same backup as the newest.
    const newest =
      readOnly && backup?.origin ? `that of ensemble ${backup.origin.ensembleId}` : (backup?.name ?? corrupt);
    if (newest !== undefined && !hasStorage)
      return { newest: { name: newest }, doubt: doubt && `${doubt}. ${HOW_TO_CHOOSE}` };
    const reason = newest === undefined ? this.#whyNotNew(formerNames) : `the store has ${newest}, ${NOT_INTO_STORAGE}`;
    if (reason === undefined) return { newest: 'none' };
    return { newest: 'unknown', doubt: readOnly ? reason : `${reason}. ${HOW_TO_START_EMPTY}` };
  }

  /** Why a fleet without a backup might still have had data. */
  #whyNotNew(formerNames: readonly string[]): string | undefined {
    const { fleet, readOnly } = this.plan;
    const { heartbeats } = this.#inventory;
    const owners = formerNames.slice(0, MAX_OWNERS).join(' and ');
    const ifNew = `If it is new, it starts by itself once it has seen ${owners} write to the store. Beside a stopped fleet, give it a directory or prefix of its own`;
    if (owners !== '')
      return `the store has backups of ${owners}, but none of ${fleet}. If this fleet was renamed, give it its old name${readOnly ? '' : `. ${ifNew}`}`;
    if (heartbeats.length > 0)
      return `the store has no backup of ${fleet}, although ${heartbeatName(fleet, heartbeats[0].ensembleId)} shows that it has run. Put a backup there, or remove that entry`;
    return readOnly ? 'the store has no backup to rehearse with. Check the option backups.to' : undefined;
  }

  /** Only a backup that was read and is corrupt makes way for an older one. */
  async restore(check: () => void): Promise<void> {
    const { dataDir } = this.plan;
    const { clock, signal } = this.options;
    const { name, loaded, faults } = await this.#loadNewest();
    check();
    function* reading(): Steps<ReadState> {
      return yield* step<ReadState>((done) => clock.defer(() => done(null, { tree: loaded.pop() as ZnodeTree })));
    }
    await runToCompletion(clock, putState(name, reading(), dataDir, this.options, 'automatic'), signal);
    this.#hasRestored = true;
    const skipped = faults.length === 0 ? '' : `. Newer ones are corrupt: ${faults.join('; ')}`;
    this.alarm(`no instance has data, so the fleet is founded from ${name}. Later writes are lost${skipped}`);
  }

  /** An operator can have chosen the older data, but it can also be left from a start that was interrupted long ago. */
  foundedFrom(zxid: Long): void {
    const { fleet, dataDir } = this.plan;
    const newest = this.#inventory.backups.find(({ origin }) => origin?.fleet === fleet);
    if (this.#hasRestored || newest === undefined || compareZxid(restoredZxid(newest.zxid), zxid) <= 0) return;
    const problem = `${fleet} is founded from the data in ${dataDir}, although ${newest.name} can have later writes`;
    this.alarm(`${problem}. If it should have them, restore that backup (${MANUAL})`);
  }

  /** Only `loaded` refers to the tree, so that its memory can be free again when the written file is read back. */
  async #loadNewest(): Promise<{ name: string; loaded: ZnodeTree[]; faults: string[] }> {
    const corrupt = new Map<string, string>();
    for (let inventory = this.#inventory; ;) {
      const faults = [...corrupt, ...inventory.faults].map(([name, fault]) => `${name}: ${fault}`);
      const { backup, doubt } = chooseBackup(this.plan.fleet, inventory);
      if (doubt !== undefined) throw new Error([...faults, `${doubt}. ${HOW_TO_CHOOSE}`].join('; '));
      if (backup === undefined)
        throw new Error(
          `none is usable, and the fleet starts empty only with backups.restore set to false: ${faults.join('; ')}`,
        );
      try {
        const { sink } = await download(this.store, backup.name, () => new StateSink(true));
        return { name: backup.name, loaded: [judged(() => backupIn(sink, 'it'))], faults };
      } catch (error) {
        if (!(error instanceof BadBackup)) throw error;
        corrupt.set(backup.name, error.message);
      }
      inventory = await this.#catalogue.inventory((await this.store.list()).filter((name) => !corrupt.has(name)));
    }
  }
}
