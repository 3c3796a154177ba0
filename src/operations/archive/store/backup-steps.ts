import type { EnsembleNode } from '../../../api/node.ts';
import type { SnapshotSource } from '../../../base/model/records.ts';
import { compareZxid, makeZxid, maxZxid } from '../../../base/model/zxid.ts';
import { asError } from '../../../base/util/exceptions.ts';
import { sleep } from '../../../io/async/waits.ts';
import { SnapshotFileWriter } from '../../../io/wire/snapshot.ts';
import type { Clock } from '../../../seams/clock.ts';
import type { Logger } from '../../../seams/logger.ts';
import type { BackupDuty, TakenBackup } from '../../../server/node/backup-duty.ts';
import { ExactSnapshot } from '../../../tree/exact-snapshot.ts';
import type { ZnodeTree } from '../../../tree/tree.ts';
import { restorePoint } from '../../../tree/tree-diff.ts';
import { backupName, backupsAmong, parseBackupName } from './backup-names.ts';
import { StoreCatalogue } from './catalogue.ts';
import { BadBackup, download } from './download.ts';
import { chooseBackup } from './histories.ts';
import { LabelSink, labelled } from './label.ts';
import { removeMarks } from './marks.ts';
import { prefixedAmong, prefixMistake } from './prefixes.ts';
import { Pruning } from './pruning.ts';
import { MAX_LAG, type StoreClient } from './store-client.ts';

/** The resolution of the time in the name of a backup, in ms. */
const SECOND = 1000;
/** A fleet without a backup waits at most this long for its first, so that a faulty store shows at once. In ms. */
const FIRST_DELAY = 10_000;
/** How long the instance on duty waits for another voter to list a backup, and how often it checks, in ms. */
const WITNESS_WAIT = 3 * MAX_LAG;
const WITNESS_POLL = 100;

export interface BackupPlan {
  /** The name of the fleet. */
  readonly fleet: string;
  /** In ms. */
  readonly every: number;
  readonly keep: number;
}

export interface BackupHost {
  readonly node: EnsembleNode;
  /** The tree that the node shows. */
  tree(): ZnodeTree;
  readonly store: StoreClient;
  readonly duty: BackupDuty;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Aborts when the node has stopped. */
  readonly signal: AbortSignal;
  /** Warns of a problem, at most once a minute for each cause. */
  alarm(problem: string, detail: string): void;
}

/** Takes a backup in steps. An attempt continues where the ledger says, so repeating it leaves no further file. */
export class BackupSteps {
  readonly #pruning: Pruning;
  readonly #catalogue: StoreCatalogue;
  /** Monotonic ms. */
  readonly #firstAt: number;
  /** The last backup that this instance has written or looked for. */
  #sought = '';

  constructor(
    private readonly plan: BackupPlan,
    private readonly host: BackupHost,
  ) {
    this.#pruning = new Pruning(host.store, plan.keep);
    this.#catalogue = new StoreCatalogue(host.store, plan.fleet);
    this.#firstAt = host.clock.now() + Math.min(FIRST_DELAY, plan.every - (host.clock.wall() % plan.every));
  }

  /** Does what is due, if anything. */
  async attempt(): Promise<void> {
    const { duty } = this.host;
    if (duty.ledger.written === undefined) await this.#recoverLedger();
    if (this.#isDue) await this.#write();
    const { written, good } = duty.ledger;
    if (written !== undefined && written.name !== good?.name) await this.#confirm(written);
  }

  /** Looks once for a backup that another instance has written, which counts as good only if this finds it. */
  witness(): void {
    const { duty } = this.host;
    const { written, good } = duty.ledger;
    if (written === undefined || written.name === good?.name || written.name === this.#sought || !duty.isVoter) return;
    this.#sought = written.name;
    // The instance on duty reports a backup that no other voter lists, and then passes the duty on.
    this.#listingWith(written.name).catch(() => {});
  }

  async #isWitnessed(name: string): Promise<boolean> {
    const { duty, clock, signal } = this.host;
    const deadline = clock.now() + WITNESS_WAIT;
    while (!duty.isListedElsewhere(name) && clock.now() < deadline && duty.ledger.written?.name === name)
      await sleep(clock, WITNESS_POLL, signal);
    return duty.isListedElsewhere(name);
  }

  get #isDue(): boolean {
    const { written } = this.host.duty.ledger;
    if (written === undefined) return this.host.clock.now() >= this.#firstAt;
    // Otherwise a loss of the disks would bring back the state that a live restore has replaced.
    if (compareZxid(restorePoint(this.host.tree().table), parseBackupName(written.name)!.zxid) > 0) return true;
    const now = this.host.clock.wall();
    // A backup in the same second could get the name of the last one, and overwrite it.
    return [this.plan.every, SECOND].every((unit) => Math.floor(now / unit) !== Math.floor(written.time / unit));
  }

  /** Without this, a fleet that restarts in a loop would displace its older backups. */
  async #recoverLedger(): Promise<void> {
    const { store, node, duty, logger, signal } = this.host;
    try {
      const backups = backupsAmong(await store.retry(() => store.list()));
      const last = backups.find(({ origin }) => origin !== undefined && origin.ensembleId === node.ensembleId);
      if (last === undefined) return;
      await download(store, last.name, () => new LabelSink());
      const good = { name: last.name, time: last.origin!.time };
      if (duty.ledger.written !== undefined) return;
      duty.record({ written: good });
      if (await this.#isWitnessed(good.name)) duty.record({ good });
    } catch (error) {
      signal.throwIfAborted();
      logger('info', `taking a new backup, because the last one cannot be checked: ${asError(error).message}`);
    }
  }

  /** Streams the live tree, which needs neither a second tree nor local disk space. */
  async #write(): Promise<void> {
    const { node, store, duty, clock } = this.host;
    // An instance on duty serves, so its tree shows only committed transactions.
    if (!duty.isOnDuty) return;
    const source = new ExactSnapshot(this.host.tree());
    const time = clock.wall();
    // The epoch shows when the ensemble was restored, also if it has had no transaction since.
    const zxid = maxZxid(source.zxid, makeZxid(node.epoch, 0));
    const name = backupName(this.plan.fleet, node.ensembleId as string, zxid, time);
    const upload = { hasBegun: false };
    try {
      await store.write(name, piecesOf(labelled(source, name), upload, clock)).finally(() => source.close());
    } catch (error) {
      // A write can take effect although its call fails.
      if (!upload.hasBegun || !(await this.#listingWith(name).catch((): string[] => [])).includes(name)) throw error;
    }
    this.#sought = name;
    duty.record({ written: { name, time } });
  }

  async #confirm(backup: TakenBackup): Promise<void> {
    const { node, duty, logger, alarm } = this.host;
    const { name } = backup;
    const bytes = await this.#readBack(name);
    const listed = await this.#listingWith(name);
    const isGood = listed.includes(name) && (await this.#isWitnessed(name));
    if (isGood) {
      duty.record({ good: backup });
      logger('info', `wrote the backup ${name} (${bytes} bytes)`, { server: node.id });
    }
    const failures = await this.#pruning.run(listed, name, duty.ledger.good?.name);
    if (failures.length > 0) alarm('old backups cannot be removed, so the store grows', failures.join('; '));
    if (!listed.includes(name)) {
      const prefixed = prefixedAmong(listed, this.plan.fleet).find((entry) => entry.name === name);
      if (prefixed !== undefined) throw new Error(`${prefixMistake(prefixed)}, or no backup can be restored`);
      throw new Error(`the store does not list ${name}, so it could not be restored. Does list() return all pages?`);
    }
    // Two instances can be on duty for a moment, and the voters then look for the backup of only one.
    if (!isGood && duty.ledger.written?.name === name)
      throw new Error(`no other voter lists ${name}, so it would be lost with this instance. All must share the store`);
    await removeMarks(this.host.store, listed, this.plan.fleet);
    await this.#checkChoice(listed).catch((error) => alarm('a restore would wait', asError(error).message));
  }

  /** Resolves to the size. Only a backup that was read and is corrupt is removed, and then taken again. */
  async #readBack(name: string): Promise<number> {
    const { store, duty } = this.host;
    try {
      return (await store.retry(() => download(store, name, () => new LabelSink()))).bytes;
    } catch (error) {
      if (error instanceof BadBackup && duty.ledger.good?.name !== name)
        await store.remove(name).then(
          () => duty.ledger.written?.name === name && duty.record({ written: duty.ledger.good }),
          // The corruption is reported below, and a later pruning removes the file.
          () => {},
        );
      throw new Error(`${name} cannot be read back: ${asError(error).message}`, { cause: error });
    }
  }

  /** The first listing that has `name`, or else the last one. */
  async #listingWith(name: string): Promise<readonly string[]> {
    const { store, duty } = this.host;
    let listed: readonly string[] | undefined;
    const list = async (): Promise<readonly string[]> => {
      listed = await store.list();
      if (!listed.includes(name)) throw new Error(`${name} is not listed`);
      duty.listed = name;
      return listed;
    };
    return store.retry(list).catch((error: unknown) => listed ?? Promise.reject(error));
  }

  /** Reports now what would otherwise show only on the day of a restore. */
  async #checkChoice(listed: readonly string[]): Promise<void> {
    const { store, node, alarm } = this.host;
    const { backup, doubt } = chooseBackup(this.plan.fleet, await store.retry(() => this.#catalogue.inventory(listed)));
    if (doubt === undefined && backup?.origin?.ensembleId === node.ensembleId) return;
    const advice = 'If the other one still runs, decide which to keep. Move the unwanted backups out of the store';
    const cause = doubt ?? `the store has ${backup?.name}`;
    alarm(`a restore would not choose this ensemble, ${node.ensembleId}`, `${cause}. ${advice}`);
  }
}

async function* piecesOf(
  source: SnapshotSource,
  upload: { hasBegun: boolean },
  clock: Clock,
): AsyncGenerator<Uint8Array> {
  const writer = new SnapshotFileWriter(source);
  upload.hasBegun = true;
  for (let piece = writer.next(); piece !== null; piece = writer.next()) {
    // The writer reuses the memory of a piece.
    yield new Uint8Array(piece);
    await sleep(clock, 0);
  }
}
