import type { ZabError } from '../../base/model/errors.ts';

/** The errors of the entries that a map cannot read, by key. */
export class UnreadableEntries extends Map<string, ZabError> {
  #snapshot: ReadonlyMap<string, ZabError> | undefined;

  /** A copy, which all readers share until the next change. */
  get snapshot(): ReadonlyMap<string, ZabError> {
    return (this.#snapshot ??= new Map(this));
  }

  override set(key: string, error: ZabError): this {
    this.#snapshot = undefined;
    return super.set(key, error);
  }

  override delete(key: string): boolean {
    if (this.has(key)) this.#snapshot = undefined;
    return super.delete(key);
  }
}
