import type Long from 'long';
import { CreateFlag, Err, Op, Perms } from '../base/model/codes.ts';
import { NUMBER_FORMATS, type NumberFormat } from '../base/model/number-formats.ts';
import { deadlineIn, EXPIRY_PREFIX } from '../base/model/recipe-names.ts';
import type { Acl, CreateRequest, MultiOp, TxnBody } from '../base/model/records.ts';
import { type Octets, octetsFromText } from '../base/util/bytes.ts';
import type { MultiParts } from './multi-parts.ts';
import type { Outstanding, PendingZnode } from './outstanding.ts';
import { inner, parentOf } from './paths.ts';
import type { PendingTree } from './pending-tree.ts';
import type { Count } from './sections.ts';
import { MTIME, MZXID, numberAt } from './store/row.ts';
import { CHILDREN_PER_LOOKUP, GIVE_WAY, type QueueFinder, type WaitQueues } from './wait-queues.ts';

/*
 * The leader computes the writes of an increment (docs/internals/protocol/transactions.md#increments), but only in the
 * ordinary case. Whatever it refuses, the sender repeats as a compare-and-set, which finds the cause and the call at
 * fault.
 */

export interface IncrementTerms {
  readonly format: NumberFormat;
  /** The data of the expiry znode of a map's key. Without it, the key does not expire. */
  readonly expiry: string | undefined;
  /** Whether a key that has a deadline keeps it instead. */
  readonly keepsExpiry: boolean;
  /** Whether it is applied even while other sessions are queueing to update its znode. */
  readonly insists: boolean;
}

/** An upper bound on what an operation or an ACL entry takes besides its texts, in bytes. */
const OVERHEAD = 48;

export const textOfTerms = ({ format, expiry, keepsExpiry, insists }: IncrementTerms): string =>
  `${format.name} ${expiry ?? ''} ${keepsExpiry ? 'keep' : ''} ${insists ? 'insist' : ''}`;

function termsIn(text: string): IncrementTerms | undefined {
  const [name, expiry, keep, insist] = text.split(' ', 4);
  const format = NUMBER_FORMATS.get(name);
  return (
    format && { format, expiry: expiry ? octetsFromText(expiry) : undefined, keepsExpiry: !!keep, insists: !!insist }
  );
}

/** The request that has the increments, as the preparer sees it. */
export interface IncrementContext {
  readonly parts: MultiParts;
  readonly pending: PendingTree;
  readonly queues: QueueFinder;
  readonly session: Long;
  readonly zxid: Long;
  /** The leader's wall clock, in ms. */
  readonly time: number;
  /** How many more bytes the transaction can have than its request. */
  readonly room: { bytes: number };
  allows(znode: PendingZnode, perm: number): boolean;
  /** Prepares the write of a znode that has been found. It changes nothing if it fails, so it needs no rollback. */
  setData(znode: PendingZnode, data: Octets): TxnBody;
}

/** Computes the increments of one request. The parent of its marker is a counter, or the `.map` znode of a map. */
export class Increments {
  readonly #context: IncrementContext;
  readonly #out: Outstanding;
  readonly #home: string;
  readonly #entries: string;
  readonly #mayHaveExpiries: boolean;
  readonly #aclBytes: number;
  #terms: IncrementTerms | undefined;

  /** `sentinel` creates the parent of `marker`, and has the sender's default ACL. The writes are added to `txns`. */
  constructor(
    context: IncrementContext,
    private readonly marker: string,
    private readonly sentinel: CreateRequest,
    count: number,
    private readonly queues: WaitQueues | undefined,
    private readonly txns: TxnBody[],
  ) {
    const out = (this.#out = context.parts.out);
    const home = inner(sentinel.path);
    const names =
      out.find(home)!.children > CHILDREN_PER_LOOKUP * count ? undefined : context.pending.getChildren(sentinel.path);
    this.#context = context;
    this.#home = home;
    this.#entries = `${parentOf(sentinel.path)}/`;
    this.#mayHaveExpiries = names?.some((name) => name.startsWith(EXPIRY_PREFIX)) ?? true;
    this.#aclBytes = (sentinel.acl ?? []).reduce((sum, { scheme, id }) => sum + sizeOf(scheme + id), 0);
  }

  /**
   * Prepares the writes of one increment. `name` is that of an entry, or empty for a counter. An empty `text` repeats
   * the previous terms.
   */
  prepare(name: string, amounts: string, text: string): Count {
    const out = this.#out;
    const terms = text === '' ? this.#terms : (this.#terms = termsIn(text));
    if (terms === undefined) return { err: Err.badArguments };
    const path = name === '' ? this.sentinel.path : this.#entries + name;
    if (!terms.insists && this.queues?.isAwaited(path)) return { err: GIVE_WAY };
    if (path === this.marker) return { err: Err.badArguments };
    const entry = out.find(inner(path));
    if (entry !== null && !this.#mayReveal(entry)) return { err: Err.noAuth };
    const expiry = name !== '' && this.#mayHaveExpiries ? out.find(this.#expiryOf(name)) : null;
    const deadline = deadlineOf(entry, expiry);
    const isLive = entry !== null && this.#context.time < deadline;
    const before = isLive ? numberIn(entry, terms.format) : 0;
    if (before === undefined) return { err: Err.marshallingError };
    const sum = sumOf(before, amounts, terms.format);
    if (sum === undefined) return { err: Err.badArguments };

    const data = terms.format.write(sum);
    // An expiry applies only if the same transaction wrote the entry, so a deadline that is kept is stored again.
    const hasDeadline = isLive && deadline !== Number.POSITIVE_INFINITY;
    const lifetime = hasDeadline && terms.keepsExpiry ? `${deadline}` : terms.expiry;
    const err =
      entry !== null && expiry === null && lifetime === undefined
        ? this.#setData(entry, data)
        : this.#writeAll(this.#put(path, entry, data), this.#expiryOf(name), expiry, lifetime);
    return err === Err.ok ? before : { err };
  }

  #expiryOf(name: string): string {
    return `${this.#home}/${EXPIRY_PREFIX}${name}`;
  }

  #setData(entry: PendingZnode, data: Octets): number {
    if (!this.#takeRoom(sizeOf(entry.path))) return Err.badArguments;
    return this.#context.allows(entry, Perms.WRITE) ? this.#keep([this.#context.setData(entry, data)]) : Err.noAuth;
  }

  #writeAll(put: MultiOp, expiryPath: string, expiry: PendingZnode | null, lifetime: string | undefined): number {
    const ops = [put];
    if (lifetime !== undefined) ops.push(this.#put(expiryPath, expiry, lifetime as Octets));
    else if (expiry !== null) ops.push({ op: Op.delete, path: expiryPath, version: -1 });
    let bytes = lifetime?.length ?? 0;
    for (const { op, path } of ops) bytes += sizeOf(path) + (op === Op.create ? this.#aclBytes : 0);
    return this.#takeRoom(bytes) ? this.#keep(this.#context.parts.all(ops, this.#context.session)) : Err.badArguments;
  }

  /** Adds all of these writes or none, and returns the error number. */
  #keep(writes: readonly TxnBody[]): number {
    for (const txn of writes) if (txn.type === Op.error) return txn.err;
    for (const txn of writes) this.txns.push(txn);
    return Err.ok;
  }

  /** The value is returned in the marker, so whoever can read the marker must be able to read the znode too. */
  #mayReveal(znode: PendingZnode): boolean {
    const out = this.#out;
    if ((out.worldPerms(znode) & Perms.READ) !== 0) return true;
    const [readers, ofMarker] = [znode, out.find(this.marker)!].map((one) => out.acl(one).filter(grantsRead));
    const isShared = (own: Acl): boolean => readers.some(({ scheme, id }) => scheme === own.scheme && id === own.id);
    return this.#context.allows(znode, Perms.READ) && ofMarker.every(isShared);
  }

  #put(path: string, znode: PendingZnode | null, data: Octets): MultiOp {
    if (znode !== null) return { op: Op.setData, path, data, version: -1 };
    return { op: Op.create, path, data, acl: this.sentinel.acl, flags: CreateFlag.persistent, ttl: 0 };
  }

  /** `bytes` excludes the number itself. */
  #takeRoom(bytes: number): boolean {
    const { room } = this.#context;
    if (OVERHEAD + bytes > room.bytes) return false;
    room.bytes -= OVERHEAD + bytes;
    return true;
  }
}

const sizeOf = (text: string): number => OVERHEAD + 3 * text.length;

const grantsRead = ({ perms }: Acl): boolean => (perms & Perms.READ) !== 0;

function numberIn({ data }: PendingZnode, format: NumberFormat): number | undefined {
  try {
    return format.read(data ?? ('' as Octets));
  } catch {
    return undefined;
  }
}

/** Adds the amounts in their order. Undefined unless the format holds each sum on the way. */
function sumOf(before: number, amounts: string, format: NumberFormat): number | undefined {
  let sum = before;
  for (const amount of amounts.includes(',') ? amounts.split(',') : [amounts])
    if (!format.holds((sum += Number(amount)))) return undefined;
  return sum;
}

/** Infinity unless the expiry znode applies. */
function deadlineOf(entry: PendingZnode | null, expiry: PendingZnode | null): number {
  if (entry === null || expiry === null || !isSame(entry, expiry, MZXID) || !isSame(entry, expiry, MTIME))
    return Number.POSITIVE_INFINITY;
  return deadlineIn(expiry.data, numberAt(expiry.words, MTIME));
}

const isSame = ({ words: a }: PendingZnode, { words: b }: PendingZnode, at: number): boolean =>
  a[at] === b[at] && a[at + 1] === b[at + 1];
