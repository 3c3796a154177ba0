import { asError } from '../../../base/util/exceptions.ts';
import { backupsAmong, parseBackupName } from './backup-names.ts';
import type { StoreClient } from './store-client.ts';

/** One pruning gives up after this many failed deletions. The next one tries them again. */
const MAX_FAILURES = 3;

/** Deletes the old backups of one ensemble. */
export class Pruning {
  /** These correct a listing that is late or partial. */
  readonly #verified = new Set<string>();
  #removed = new Set<string>();

  constructor(
    private readonly store: StoreClient,
    private readonly keep: number,
  ) {}

  /**
   * Deletes only backups that are older than `verified`, which has just been read back, and never `lastGood`, which a
   * restore can find. Resolves to the failures.
   */
  async run(listed: readonly string[], verified: string, lastGood: string | undefined): Promise<string[]> {
    const { ensembleId } = parseBackupName(verified)!.origin!;
    this.#removed = new Set(listed.filter((name) => this.#removed.has(name)));
    this.#verified.add(verified);
    const own = backupsAmong([...listed, ...this.#verified])
      .filter(({ name, origin }) => origin?.ensembleId === ensembleId && !this.#removed.has(name))
      .map(({ name }) => name);
    for (const name of listed) this.#verified.delete(name);
    const spared = lastGood ?? own.find((name) => listed.includes(name));
    const expired = own.slice(own.indexOf(verified) + this.keep).filter((name) => name !== spared);
    const failures: string[] = [];
    for (const name of expired.reverse()) {
      this.#verified.delete(name);
      await this.store.remove(name).then(
        () => this.#removed.add(name),
        (error: unknown) => failures.push(`${name}: ${asError(error).message}`),
      );
      if (failures.length === MAX_FAILURES) break;
    }
    return failures;
  }
}
