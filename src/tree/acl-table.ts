import { Perms } from '../base/model/codes.ts';
import type { Acl, SnapshotHead } from '../base/model/records.ts';
import { unsliced } from '../base/util/bytes.ts';
import { SteadyMap } from '../base/util/steady-map.ts';
import { isOpenList, OPEN_ACL, worldPerms } from './acl.ts';

/**
 * The key for world:anyone with all permissions, which has no table entry
 * (docs/internals/protocol/files.md#snapshots). Only built-in znodes have it.
 */
export const OPEN_KEY = -1;

interface AclEntry {
  readonly key: number;
  /**
   * Null if a znode of the snapshot has this key and the snapshot's table does not. The log after
   * the snapshot then gives the znode its list.
   */
  readonly acl: readonly Acl[] | null;
  readonly text: string;
  readonly worldPerms: number;
  refs: number;
}

/** A canonical form, so that equal lists have equal strings. */
function canonicalText(acl: readonly Acl[]): string {
  let text = '';
  for (const { perms, scheme, id } of acl) text += `${perms} ${scheme.length} ${scheme}${id.length} ${id}`;
  return text;
}

/** The memory that a list takes in a table, which has it both as objects and as text, in bytes. */
const aclBytes = (acl: readonly Acl[] | null): number =>
  acl?.reduce((sum, { scheme, id }) => sum + 64 + 2 * (scheme.length + id.length), 0) ?? 0;

/** Storages and transports receive the table's lists with a snapshot, and can retain those that they load. */
const frozenCopy = (acl: readonly Acl[]): readonly Acl[] =>
  Object.freeze(acl.map(({ perms, scheme, id }) => Object.freeze({ perms, scheme, id: unsliced(id) })));

/**
 * Assigns each distinct ACL a small number and counts the znodes that use it. Numbers are never reused, because a fuzzy
 * snapshot can hold znodes whose list is newer than its table.
 * @internal
 */
export class AclTable {
  #byKey = new Map<number, AclEntry>();
  #byText = new SteadyMap<string, AclEntry>();
  #next = 1;
  #bytes = 0;
  /** The entry of the list that nearly every znode has: world:anyone all. */
  #open: AclEntry | null = null;

  /** Number of lists in use. */
  get size(): number {
    return this.#byKey.size;
  }

  /** The memory that they take. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The memory that {@link acquire} would add. The open list is left out, because nearly every tree has it. */
  costOf(acl: readonly Acl[]): number {
    return isOpenList(acl) || this.#byText.has(canonicalText(acl)) ? 0 : aclBytes(acl);
  }

  /** Returns the key of `acl` and increments its reference count. */
  acquire(acl: readonly Acl[]): number {
    const open = isOpenList(acl);
    let entry = open ? this.#open : null;
    if (entry === null) {
      const text = canonicalText(acl);
      entry = this.#byText.get(text) ?? this.#insert(this.#next, acl, text);
      if (open) this.#open = entry;
    }
    entry.refs++;
    return entry.key;
  }

  /** Increments the reference count of a key used by a snapshot's znode, whether or not the table knows its list. */
  retain(key: number): void {
    if (key === OPEN_KEY) return;
    const entry = this.#byKey.get(key) ?? this.#insert(key, null, '');
    entry.refs++;
  }

  /** Decrements the reference count; a list without references is dropped. */
  release(key: number): void {
    const entry = this.#byKey.get(key);
    if (entry === undefined || --entry.refs > 0) return;
    this.#drop(entry);
  }

  /** Adds a list from a snapshot's table, initially without references. */
  load(key: number, acl: readonly Acl[]): void {
    const old = this.#byKey.get(key);
    if (old !== undefined) this.#drop(old);
    this.#insert(key, acl, canonicalText(acl));
  }

  /** Drops unreferenced lists: a snapshot's table can hold some. */
  dropUnused(): void {
    for (const entry of [...this.#byKey.values()]) if (entry.refs === 0) this.#drop(entry);
  }

  /** The list for a key; undefined if it is not known (yet). */
  get(key: number): readonly Acl[] | undefined {
    if (key === OPEN_KEY) return OPEN_ACL;
    return this.#byKey.get(key)?.acl ?? undefined;
  }

  /** The permissions that a key's list grants to every client: the quick check before the full one. */
  worldPerms(key: number): number {
    if (key === OPEN_KEY) return Perms.ALL;
    if (this.#open !== null && this.#open.key === key) return Perms.ALL;
    return this.#byKey.get(key)?.worldPerms ?? 0;
  }

  /** The number of znodes that use a key's list. */
  uses(key: number): number {
    return this.#byKey.get(key)?.refs ?? 0;
  }

  /** The table for a snapshot. */
  entries(): SnapshotHead['acls'] {
    const out: { key: number; acl: readonly Acl[] }[] = [];
    for (const { key, acl } of this.#byKey.values()) if (acl !== null) out.push({ key, acl });
    return out;
  }

  #insert(key: number, acl: readonly Acl[] | null, text: string): AclEntry {
    const entry: AclEntry = {
      key,
      acl: acl && frozenCopy(acl),
      text,
      worldPerms: acl === null ? 0 : worldPerms(acl),
      refs: 0,
    };
    this.#byKey.set(key, entry);
    this.#bytes += aclBytes(acl);
    if (acl !== null && !this.#byText.has(text)) this.#byText.set(text, entry);
    if (key >= this.#next) this.#next = key + 1;
    return entry;
  }

  #drop(entry: AclEntry): void {
    this.#byKey.delete(entry.key);
    this.#bytes -= aclBytes(entry.acl);
    if (this.#byText.get(entry.text) === entry) this.#byText.delete(entry.text);
    if (this.#open === entry) this.#open = null;
  }
}
