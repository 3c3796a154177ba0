import type { Disk, Space } from './disk.ts';
import type { StoreDirs } from './layout.ts';
import type { LogWriter } from './log-writer.ts';
import { replacedDirs } from './quarantine.ts';
import type { Steps } from './steps.ts';

/** A change by less than this part of the room is ignored. */
const TOLERANCE = 1 / 32;
const HISTORY_FILE = /^(?:log|snapshot|install|tmp)\./;

/** Files change while they are counted, so a measurement yields a range, in bytes. */
interface Range {
  readonly least: number;
  readonly most: number;
}

type LogState = Pick<LogWriter, 'path' | 'position' | 'bytesWritten' | 'bytesAccepted'>;

interface Volume {
  readonly before: Space;
  readonly directories: readonly string[];
}

/**
 * Measures the *room* of a data directory: the free space of its volume, plus what its own snapshots and logs take.
 * That sum follows the size of the volume and the files of others, but not the cycle of snapshots and purges.
 */
export class VolumeGauge {
  /** In bytes, and the lesser of two volumes. Undefined until a measurement has succeeded. */
  room: number | undefined;
  /** Whether the last measurement found no reason to count the files. */
  isSteady = false;
  readonly #disk: Disk;
  readonly #log: LogState;
  /** What the last measurement found, if that was not `room`. */
  #unconfirmed: number | undefined;
  /** The free space of each volume, and what the log had written, when the files were last counted. */
  #counted: readonly number[] = [];

  constructor(disk: Disk, log: LogState) {
    this.#disk = disk;
    this.#log = log;
  }

  *measure(dirs: StoreDirs): Steps<void> {
    const volumes = yield* this.#volumesOf(dirs);
    if (volumes === undefined) return;
    const { room } = this;
    const figures = [this.#log.bytesWritten, ...volumes.map(({ before }) => before.free)];
    const isQuiet = figures.every((bytes, i) => Math.abs(bytes - this.#counted[i]) < (TOLERANCE / 4) * (room ?? 0));
    this.isSteady = isQuiet && this.#unconfirmed === undefined;
    if (this.isSteady) return;
    this.#adopt(yield* this.#count(volumes));
    this.#counted = figures;
  }

  /** A change needs two measurements: a file can be renamed during one, or free its space a moment after its end. */
  #adopt({ least, most }: Range): void {
    const room = (this.room ??= least);
    const found = least > (1 + TOLERANCE) * room ? least : most < (1 - TOLERANCE) * room ? most : undefined;
    const earlier = this.#unconfirmed;
    this.#unconfirmed = found;
    if (found === undefined || earlier === undefined) return;
    const [, median] = [room, earlier, found].sort((a, b) => a - b);
    this.room = median;
  }

  *#volumesOf({ snapshots, logs }: StoreDirs): Steps<Volume[] | undefined> {
    const volumes = new Map<number, Volume>();
    for (const directory of new Set([snapshots, logs])) {
      const before = yield* this.#disk.space(directory);
      if (before === undefined) return undefined;
      const id = before.device ?? before.total;
      volumes.set(id, { before, directories: [...(volumes.get(id)?.directories ?? []), directory] });
    }
    return [...volumes.values()];
  }

  *#count(volumes: readonly Volume[]): Steps<Range> {
    let [least, most] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY];
    for (const { before, directories } of volumes) {
      const written = this.#log.bytesWritten;
      let own = 0;
      for (const directory of directories)
        for (const place of [directory, ...(yield* replacedDirs(this.#disk, directory))])
          own += yield* this.#historyIn(place);
      const after = (yield* this.#disk.space(directories[0])) ?? before;
      const inFlight = this.#log.bytesAccepted - written;
      least = Math.min(least, after.total, own + Math.min(before.free, after.free));
      most = Math.min(most, after.total, own + inFlight + Math.max(before.free, after.free));
    }
    return { least, most };
  }

  *#historyIn(directory: string): Steps<number> {
    let bytes = 0;
    for (const name of yield* this.#disk.namesIn(directory)) {
      if (!HISTORY_FILE.test(name)) continue;
      const path = `${directory}/${name}`;
      // The preallocated rest of the current log file is a hole, which takes no space.
      bytes += path === this.#log.path ? this.#log.position : Math.max(0, yield* this.#disk.size(path));
    }
    return bytes;
  }
}
