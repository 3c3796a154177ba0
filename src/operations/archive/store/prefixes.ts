import { octetsFromBytes } from '../../../base/util/bytes.ts';
import { parseBackupName } from './backup-names.ts';
import type { StoreClient } from './store-client.ts';

/* A store can add a prefix to its keys in `write` and `read`, and forget to remove it in `list`. */

const SNAPSHOT_START = 'ZKSN';
/** The directory store lists its unfinished entries with such a prefix. */
const TEMPORARY = /^tmp\.(?:\d+\.)?$/;
/** A look reads one entry for each of this many prefixes. The store's own is shorter than those of its subfolders. */
const MAX_PREFIXES = 4;

/** An entry that is listed as `prefix + name`. */
interface Prefixed {
  readonly prefix: string;
  readonly name: string;
}

/** The entries that end with the name of a backup of `fleet`. The prefix is empty if they are listed correctly. */
export const prefixedAmong = (listed: readonly string[], fleet: string): Prefixed[] =>
  listed.flatMap((entry) => {
    const at = Math.max(0, entry.lastIndexOf(`backup.${fleet}.`));
    const [prefix, name] = [entry.slice(0, at), entry.slice(at)];
    return parseBackupName(name)?.origin?.fleet === fleet && !TEMPORARY.test(prefix) ? { prefix, name } : [];
  });

export const prefixMistake = ({ prefix, name }: Prefixed): string =>
  `the store lists ${name} as ${prefix}${name}. Its list() must return the names without the prefix "${prefix}"`;

/** Tells that mistake from a subfolder, whose backups cannot be read without their prefix. */
export class PrefixCheck {
  /** The result of the last look: a backup that is listed with a prefix, and can be read without it. */
  found: Prefixed | undefined;

  constructor(
    private readonly store: StoreClient,
    private readonly fleet: string,
  ) {}

  async look(listed: readonly string[]): Promise<void> {
    const byPrefix = new Map(prefixedAmong(listed, this.fleet).map((entry) => [entry.prefix, entry]));
    const candidates = byPrefix.has('') ? [] : [...byPrefix.values()].sort((a, b) => a.prefix.length - b.prefix.length);
    let found: Prefixed | undefined;
    for (const entry of candidates.slice(0, MAX_PREFIXES)) {
      const read = (): Promise<void> => this.#readStart(entry.name);
      // One failed read must not let a fleet start empty after the mistake has been shown.
      await (entry.prefix === this.found?.prefix ? this.store.retry(read) : read()).then(
        () => (found = entry),
        () => {},
      );
      if (found !== undefined) break;
    }
    this.found = found;
  }

  /** Rejects unless the entry starts like a backup. For a missing one, a store might return an error page. */
  async #readStart(name: string): Promise<void> {
    let start = '';
    const consume = (piece: Uint8Array): void => {
      start += octetsFromBytes(piece.subarray(0, SNAPSHOT_START.length));
      if (start.length >= SNAPSHOT_START.length) throw new Error('the rest is not needed');
    };
    await this.store.read(name, consume, 'small').catch(() => {});
    if (!start.startsWith(SNAPSHOT_START)) throw new Error(`${name} is no backup`);
  }
}
