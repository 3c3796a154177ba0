import { DataError } from '../../base/model/errors.ts';
import { formatAddress } from '../../server/membership/instance-address.ts';
import type { EnsembleInfo } from './ballots.ts';
import { backupToRestore, ensemblesIn, needsMark, nextRecord } from './bootstrap.ts';
import type { InstanceClaim } from './claim.ts';
import type { InstanceParts, Presence } from './presence.ts';

/* The states of an instance before it has a node: `verifying`, `searching` and `restoring`. */

/** How long a start waits for its first queries, which can reveal an instance with the same id, in ms. */
const TWIN_WAIT = 1500;

/** What a start has after the state `claiming`. */
export interface Start extends InstanceParts, InstanceClaim {
  readonly presence: Presence;
  /** Waits for something to happen. Rejects if the start is aborted. */
  next(): Promise<void>;
}

/** Throws if another running instance has the stored id. */
export async function verifyId(start: Start): Promise<void> {
  const { clock } = start.host;
  const { peers } = start.presence;
  const deadline = clock.now() + TWIN_WAIT;
  // While a copy waits, a restart of its original would be refused too.
  while (peers.twin === undefined && !peers.hasTriedAll && clock.now() < deadline) await start.next();
  refuseTwin(start);
}

function refuseTwin({ host, directory, presence }: Start): void {
  const { twin } = presence.peers;
  if (twin === undefined) return;
  const reason = directory.seed ? 'both have the data of a single server' : 'one directory is a copy of the other';
  const cause = `the instance at ${formatAddress(twin)} has the same id, so ${reason}`;
  throw new DataError('FOREIGN', `${host.dataDir}: ${cause}. Start every new instance with an empty directory`);
}

/** Resolves with the ensemble once the record has one, and the directory is ready for its replica. */
export async function findEnsemble(start: Start): Promise<EnsembleInfo> {
  const { directory, presence } = start;
  if (directory.record.ensemble === undefined) presence.searchBackups();
  while (directory.record.ensemble === undefined) await searchStep(start);
  presence.backups?.expect(undefined, []);
  const { ensemble } = directory.record;
  await directory.releaseSeed(ensemble.id);
  if (directory.isSeeding && directory.seed?.zxid !== undefined) presence.backups?.foundedFrom(directory.seed.zxid);
  if (presence.isEmpty) presence.searchBackups();
  presence.update();
  return ensemble;
}

/** Restores a backup, stores the next record or waits. */
async function searchStep(start: Start): Promise<void> {
  const { host, directory, presence } = start;
  const { view, backups } = presence;
  const marked = view.peers.map(({ status }) => status).filter(({ id, marks }) => marks?.includes(id));
  backups?.expect(
    needsMark(view) ? view.record.id : undefined,
    marked.map(({ id }) => id),
  );
  if (directory.seed !== undefined) refuseTwin(start);
  if (backupToRestore(view) !== undefined) {
    if (!(await restore(start))) await start.next();
    // A restore that has failed at its end has left the data too.
    return directory.readSeed();
  }
  const record = nextRecord(view, host.random);
  if (record === view.record) return start.next();
  await directory.store(record);
}

/** Resolves to whether the backup is in the directory. */
async function restore({ host, life, presence }: Start): Promise<boolean> {
  life.enter('restoring');
  const isRestored = await presence.backups!.restore(host.signal, () => ensemblesIn(presence.view).length === 0);
  life.enter('searching');
  return isRestored;
}
