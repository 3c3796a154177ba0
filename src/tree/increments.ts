import { CreateFlag, Err, Op, Perms } from '../base/model/codes.ts';
import { NUMBER_FORMATS, type NumberFormat } from '../base/model/number-formats.ts';
import { deadlineIn, EXPIRY_PREFIX, TURNS } from '../base/model/recipe-names.ts';
import type { Acl, CreateRequest, MultiOp } from '../base/model/records.ts';
import type { Octets } from '../base/util/bytes.ts';
import { orUndefined } from '../base/util/exceptions.ts';
import type { Outstanding, PendingZnode } from './outstanding.ts';
import { parentOf } from './paths.ts';
import { MTIME, MZXID, numberAt } from './store/row.ts';

/*
 * An increment is a section whose writes the leader computes (docs/internals/protocol/transactions.md#increments). The
 * leader computes only the ordinary case. Whatever it refuses, the sender repeats as a compare-and-set, which finds the
 * cause and the call at fault.
 */

export interface Increment {
  readonly format: NumberFormat;
  /** They are added in this order, and the format must hold each sum. */
  readonly amounts: readonly number[];
  /** The data of the expiry znode of a map's key. Without it, the key does not expire. */
  readonly expiry: string | undefined;
  /** Whether a key that exists keeps its deadline instead. */
  readonly keepsExpiry: boolean;
  /** What the name of the znode's own wait queue adds to the common one. Without it, both queues are ignored. */
  readonly turn: string | undefined;
}

/** The error of an increment whose znode other sessions are queueing to update. It would starve them. */
export const GIVE_WAY: number = Err.throttledOp;

/** Stands for a field that is undefined. */
const NONE = '.';
/** An upper bound on what an operation or an ACL entry takes besides its texts, in bytes. */
const OVERHEAD = 48;

export const instructionOf = ({ format, amounts, expiry = NONE, keepsExpiry, turn = NONE }: Increment): string =>
  `${format.name} ${amounts.join()} ${expiry} ${keepsExpiry ? 'keep' : NONE} ${turn}`;

function incrementIn(instruction: string): Increment | undefined {
  const [name, amounts, expiry, keep, turn] = instruction.split(' ', 5);
  const format = NUMBER_FORMATS.get(name);
  if (format === undefined || turn === undefined) return undefined;
  return {
    format,
    amounts: amounts.split(',').map(Number),
    expiry: expiry === NONE ? undefined : expiry,
    keepsExpiry: keep !== NONE,
    turn: turn === NONE ? undefined : turn,
  };
}

/** The request that has the increments, as the leader sees it. */
export interface IncrementContext {
  readonly out: Outstanding;
  /** The creation of the marker, which has the sender's default ACL. */
  readonly sentinel: CreateRequest;
  /** The leader's wall clock, in ms. */
  readonly time: number;
  /** How many more bytes the transaction can have than its request. */
  readonly room: { bytes: number };
  mayRead(znode: PendingZnode): boolean;
}

/** The ordinary writes of an increment, and the value to which its amounts are added. */
export interface Computed {
  readonly ops: readonly MultiOp[];
  readonly before: number;
}

/** Computes the increments of one request. The parent of its marker is a counter, or the `.map` of a map. */
export class Increments {
  readonly #context: IncrementContext;
  readonly #home: string;
  readonly #turns: string;
  readonly #isCommonQueueOccupied: boolean;
  readonly #markerAcl: readonly Acl[];
  readonly #aclBytes: number;

  constructor(context: IncrementContext) {
    const { out, sentinel } = context;
    this.#context = context;
    this.#home = parentOf(sentinel.path);
    this.#turns = `${this.#home}/${TURNS}`;
    this.#isCommonQueueOccupied = this.#isOccupied(this.#turns);
    this.#markerAcl = out.acl(out.find(sentinel.path)!);
    this.#aclBytes = (sentinel.acl ?? []).reduce((sum, { scheme, id }) => sum + sizeOf(scheme + id), 0);
  }

  /** Returns the error number if the increment is refused. */
  compute(op: MultiOp): Computed | number {
    const { out, time } = this.#context;
    const increment = op.op === Op.setData ? incrementIn(op.data ?? '') : undefined;
    if (increment === undefined) return Err.badArguments;
    const { format, amounts, turn } = increment;
    if (turn !== undefined && (this.#isCommonQueueOccupied || this.#isOccupied(this.#turns + turn))) return GIVE_WAY;
    const { path } = op;
    const entry = out.find(path);
    if (entry !== null && !this.#mayReveal(entry)) return Err.noAuth;
    const expiryPath = `${this.#home}/${EXPIRY_PREFIX}${path.slice(path.lastIndexOf('/') + 1)}`;
    const expiry = path === this.#home ? null : out.find(expiryPath);
    const deadline = deadlineOf(entry, expiry);
    const isLive = entry !== null && time < deadline;
    const before = isLive ? orUndefined(() => format.read(entry.data ?? ('' as Octets))) : 0;
    if (before === undefined) return Err.marshallingError;
    let value = before;
    for (const amount of amounts) if (!format.holds((value += amount))) return Err.badArguments;

    const ops = [this.#put(path, entry, format.write(value))];
    // An expiry applies only if the same transaction wrote the entry, so a deadline that is kept is stored again.
    const kept = deadline === Number.POSITIVE_INFINITY ? undefined : `${deadline}`;
    const lifetime = isLive && increment.keepsExpiry ? kept : increment.expiry;
    if (lifetime !== undefined) ops.push(this.#put(expiryPath, expiry, lifetime as Octets));
    else if (expiry !== null) ops.push({ op: Op.delete, path: expiryPath, version: -1 });
    return this.#fits(ops) ? { ops, before } : Err.badArguments;
  }

  #isOccupied(queue: string): boolean {
    return (this.#context.out.find(queue)?.children ?? 0) > 0;
  }

  /** The value is returned in the marker, so whoever can read the marker must be able to read the znode too. */
  #mayReveal(znode: PendingZnode): boolean {
    const { out } = this.#context;
    if ((out.worldPerms(znode) & Perms.READ) !== 0) return true;
    const acl = out.acl(znode);
    const isShared = (own: Acl): boolean =>
      acl.some(({ perms, scheme, id }) => perms & Perms.READ && scheme === own.scheme && id === own.id);
    return this.#context.mayRead(znode) && this.#markerAcl.every((own) => !(own.perms & Perms.READ) || isShared(own));
  }

  #put(path: string, znode: PendingZnode | null, data: Octets): MultiOp {
    if (znode !== null) return { op: Op.setData, path, data, version: -1 };
    return { op: Op.create, path, data, acl: this.#context.sentinel.acl, flags: CreateFlag.persistent, ttl: 0 };
  }

  /** The first operation has the path of the instruction, which the request has counted. */
  #fits(ops: readonly MultiOp[]): boolean {
    let bytes = OVERHEAD + (ops.length > 1 ? sizeOf(ops[1].path) : 0);
    for (const { op } of ops) if (op === Op.create) bytes += this.#aclBytes;
    const { room } = this.#context;
    if (bytes > room.bytes) return false;
    room.bytes -= bytes;
    return true;
  }
}

const sizeOf = (text: string): number => OVERHEAD + 3 * text.length;

/** Infinity unless the expiry znode applies. */
function deadlineOf(entry: PendingZnode | null, expiry: PendingZnode | null): number {
  if (entry === null || expiry === null) return Number.POSITIVE_INFINITY;
  const isSame = (at: number): boolean =>
    entry.words[at] === expiry.words[at] && entry.words[at + 1] === expiry.words[at + 1];
  if (!isSame(MZXID) || !isSame(MTIME)) return Number.POSITIVE_INFINITY;
  return deadlineIn(expiry.data, numberAt(expiry.words, MTIME));
}
