import type { BackupStore } from '../../api/backups.ts';
import { Disk } from '../../io/storage/disk.ts';
import { discard } from '../../io/storage/snapshots.ts';
import type { Steps } from '../../io/storage/steps.ts';
import type { Clock } from '../../seams/clock.ts';
import type { FileSystem } from '../../seams/file-system.ts';
import { runToCompletion } from './run-steps.ts';

const PIECE_BYTES = 1 << 20;
const UNFINISHED = /^tmp\.backup\./;

/** A store in a directory. It never creates that, because a missing one might be a volume that is not mounted. */
export function directoryStore(directory: string, fs: FileSystem, clock: Clock): BackupStore {
  const disk = new Disk(fs, true);
  const run = <T>(steps: Steps<T>): Promise<T> => runToCompletion(clock, steps, undefined);
  const list = (): Promise<readonly string[]> => run(disk.readdir(directory));
  return {
    list,
    async write(name, data) {
      // One instance writes at a time, so these are left from a crash.
      for (const old of await list()) if (UNFINISHED.test(old)) await run(discard(disk, `${directory}/${old}`));
      const temporary = `${directory}/tmp.${name}`;
      try {
        const file = await run(disk.open(temporary, 'create'));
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
      const file = await run(disk.open(`${directory}/${name}`, 'read'));
      try {
        for (let at = 0; ; ) {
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
    remove: (name) => run(disk.remove(`${directory}/${name}`)),
  };
}
