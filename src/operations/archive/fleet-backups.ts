import type { BackupStore } from '../../api/backups.ts';
import type { EnsembleNode } from '../../api/node.ts';
import type { SnapshotSource } from '../../base/model/records.ts';
import { compareZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { asError } from '../../base/util/assert.ts';
import type { Warn } from '../../base/validation/rules.ts';
import { sleep, until } from '../../io/async/waits.ts';
import { SnapshotFileReader, SnapshotFileWriter } from '../../io/wire/snapshot.ts';
import { shutdownSignal } from '../../recipes/runtime/shutdown.ts';
import { Schedule } from '../../recipes/schedules/schedule.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';
import { BACKUPS_PATH, LAST_BACKUP_PATH } from '../../tree/backup-age.ts';
import { ExactSnapshot } from '../../tree/exact-snapshot.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import { backupName, backupsOf } from './backup-names.ts';

/** A deployment can interrupt a backup, and a store can fail for a moment. */
const ATTEMPTS = 5;
/** The least time that an attempt gets, however short the interval, in ms. */
const MIN_TIMEOUT = 600_000;
/** The pause before the schedule starts again on another session, in ms. */
const RESTART_DELAY = 1000;

export interface BackupPlan {
  readonly store: BackupStore;
  /** The name of the fleet. */
  readonly fleet: string;
  /** In ms. */
  readonly every: number;
  readonly keep: number;
}

export interface BackupHost {
  readonly node: EnsembleNode & { readonly isStopping: boolean };
  /** The tree that the node shows. */
  tree(): ZnodeTree;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly alarm: Warn;
}

/** Takes part in the fleet's schedule of backups until the node stops. */
export async function takeBackups(plan: BackupPlan, host: BackupHost): Promise<void> {
  const { node, clock, alarm } = host;
  const { every } = plan;
  const stopped = new AbortController();
  void node.closed.catch(() => {}).then(() => stopped.abort());
  // The application can close `node.session`, and then gets another.
  while (!node.isStopping) {
    const schedule = new Schedule(node.session, BACKUPS_PATH, {
      every,
      attempts: ATTEMPTS,
      timeout: Math.max(every, MIN_TIMEOUT),
    });
    schedule.on('failed', (error) => alarm(`a backup has failed: ${asError(error).message}`));
    // An interrupted backup is repeated, and the metric shows one that is missing.
    schedule.on('interrupted', () => {}).on('missed', () => {});
    // A backup can take minutes, so it does not get the time that a shutdown gives to jobs.
    await schedule
      .run(({ signal }) => until(signal, takeBackup(plan, host, signal)), { signal: shutdownSignal(node.session) })
      .catch((error: unknown) => {
        if (!node.isStopping) host.logger('warn', `the schedule of backups has ended: ${asError(error).message}`);
      });
    if (!node.isStopping) await sleep(clock, RESTART_DELAY, stopped.signal).catch(() => {});
  }
}

/** Streams the live tree, which needs neither a second tree nor local disk space. */
async function takeBackup({ store, fleet, keep }: BackupPlan, host: BackupHost, signal: AbortSignal): Promise<void> {
  const { node, clock, logger, alarm } = host;
  await node.session.sync('/', { signal });
  // Only a node that serves shows nothing but committed transactions.
  while (!node.serving) await node.ready({ signal });
  const source = new ExactSnapshot(host.tree());
  const name = backupName(fleet, node.ensembleId as string, source.zxid, clock.wall());
  const written = { bytes: 0 };
  await store.write(name, piecesOf(source, written, clock, signal)).finally(() => source.close());
  await verify(await store.read(name), written.bytes, signal).catch(async (error: unknown) => {
    // An interruption says nothing about the backup, which can be the last of a fleet that stops. A restore checks it.
    signal.throwIfAborted();
    await store.remove(name);
    throw new Error(`${name} cannot be read back: ${asError(error).message}`, { cause: error });
  });
  const all = backupsOf(fleet, await store.list());
  if (!all.some((one) => one.name === name))
    throw new Error(`the store does not list ${name}, so it could not be restored`);
  await node.session.set(LAST_BACKUP_PATH, name, { signal });
  logger('info', `wrote the backup ${name} (${written.bytes} bytes)`, { server: node.id });
  // Remove only this ensemble's old backups, so that a fleet that has started empty cannot displace earlier ones.
  for (const old of all.filter(({ ensembleId }) => ensembleId === node.ensembleId).slice(keep))
    await store.remove(old.name);
  if (
    compareZxid(all[0].zxid, source.zxid) > 0 &&
    all[0].ensembleId !== node.ensembleId &&
    all[0].ensembleId !== undefined
  )
    alarm(
      `the store has ${all[0].name} of another ensemble, which a restore would prefer to this one's backups. Restore it, or move it away`,
    );
}

async function* piecesOf(
  source: SnapshotSource,
  written: { bytes: number },
  clock: Clock,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const writer = new SnapshotFileWriter(source);
  for (let piece = writer.next(); piece !== null; piece = writer.next()) {
    written.bytes += piece.length;
    // The writer reuses the memory of a piece.
    yield new Uint8Array(piece);
    await sleep(clock, 0, signal);
  }
}

/** Checks the size, the structure and the checksums, without building a tree. */
async function verify(file: AsyncIterable<Uint8Array>, size: number, signal: AbortSignal): Promise<void> {
  const reader = new SnapshotFileReader(ZXID_NONE, { begin() {}, nodes() {}, end() {} });
  let read = 0;
  for await (const piece of file) {
    signal.throwIfAborted();
    read += piece.length;
    reader.push(piece);
  }
  reader.end();
  if (read !== size) throw new Error(`it has ${read} bytes instead of ${size}`);
}
