import PQueue from 'p-queue';
import type { BackupStore } from '../../../api/backups.ts';
import { Disk } from '../../../io/storage/disk.ts';
import { discard } from '../../../io/storage/snapshots.ts';
import type { Steps } from '../../../io/storage/steps.ts';
import type { Clock } from '../../../seams/clock.ts';
import type { FileSystem } from '../../../seams/file-system.ts';
import { runToCompletion } from '../run-steps.ts';
import { type Origin, parseBackupName } from './backup-names.ts';
import { fleetOfHeartbeat } from './heartbeat.ts';
import { fleetOfMark } from './marks.ts';

const PIECE_BYTES = 1 << 20;
/** A temporary file is named after its start time and its entry. Those of release 0.5.0 have no start time. */
const TEMPORARY = /^tmp\.(?:(\d+)\.)?(.+)$/;
/** The age at which a temporary file has no writer, whatever the clocks, in ms. */
const ABANDONED_AFTER = 86_400_000;
/** A system call on a hung mount occupies one of the four threads that the replica's own files need too. */
const MAX_IN_FLIGHT = 2;
const MAX_QUEUED = 4;

/** A store in a directory. It never creates that, because a missing one might be a volume that is not mounted. */
export function directoryStore(directory: string, fs: FileSystem, clock: Clock): BackupStore {
  const disk = new Disk(fs, true);
  const queue = new PQueue({ concurrency: MAX_IN_FLIGHT });
  const run = <T>(steps: Steps<T>): Promise<T> =>
    queue.add(() => runToCompletion(clock, steps, undefined)) as Promise<T>;
  const begin = <T>(steps: Steps<T>): Promise<T> =>
    queue.size < MAX_QUEUED ? run(steps) : Promise.reject(new Error(`${directory} has not completed earlier calls`));
  const list = (): Promise<readonly string[]> => begin(disk.readdir(directory));
  return {
    list,
    async write(name, data) {
      const origin = parseBackupName(name)?.origin;
      if (origin !== undefined)
        for (const old of await list()) if (isLeftOver(old, origin)) await run(discard(disk, `${directory}/${old}`));
      const temporary = `${directory}/tmp.${clock.wall()}.${name}`;
      const file = await begin(disk.open(temporary, 'create'));
      try {
        try {
          let at = 0;
          for await (const piece of data) {
            await run(file.write(piece, piece.length, at));
            at += piece.length;
          }
          await run(file.sync());
        } finally {
          await run(file.close());
        }
        await run(disk.rename(temporary, `${directory}/${name}`));
      } catch (error) {
        await run(discard(disk, temporary));
        throw error;
      }
      await run(disk.syncDir(directory));
    },
    async *read(name) {
      const file = await begin(disk.open(`${directory}/${name}`, 'read'));
      try {
        for (let at = 0; ;) {
          const piece = new Uint8Array(PIECE_BYTES);
          const length = await run(file.read(piece, 0, piece.length, at));
          if (length === 0) return;
          at += length;
          yield piece.subarray(0, length);
        }
      } finally {
        await run(file.close());
      }
    },
    remove: (name) => begin(disk.remove(`${directory}/${name}`)),
  };
}

/** Whether `name` is a temporary file of the writer's own fleet that is superseded or abandoned. */
function isLeftOver(name: string, writer: Origin): boolean {
  const [, startedAt, entry = ''] = TEMPORARY.exec(name) ?? [];
  const origin = parseBackupName(entry)?.origin;
  if ((origin?.fleet ?? fleetOfHeartbeat(entry) ?? fleetOfMark(entry)) !== writer.fleet) return false;
  const age = writer.time - (origin?.time ?? Number(startedAt));
  return age > (origin?.ensembleId === writer.ensembleId ? 0 : ABANDONED_AFTER);
}
