import { type Octets, octetsFromBytes, unpooledBytes } from '../../base/util/bytes.ts';
import { MAX_JSON_DEPTH } from '../../base/util/json.ts';
import type { Size } from '../../base/util/memory-account.ts';

/* All readers of a map share one decoded value, so none of them may be able to change it. */

/** `made` has the copies of the parts that the value has several times, so that each is made once. */
type Copier = (made?: Map<Copier, unknown>) => unknown;

const MUTATORS: readonly (readonly [type: new (...args: never[]) => object, methods: readonly string[]])[] = [
  [Map, ['set', 'getOrInsert', 'getOrInsertComputed', 'delete', 'clear']],
  [Set, ['add', 'delete', 'clear']],
  [Date, Object.getOwnPropertyNames(Date.prototype).filter((name) => name.startsWith('set'))],
];

/** One pass over a value. It adds up the memory that the value takes. */
interface Walk {
  readonly visited: Map<object, Copier | undefined>;
  readonly size: ValueSize;
  depth: number;
  /** Whether the value has a part with binary data several times. */
  sharesBinary: boolean;
}

interface ValueSize extends Size {
  /** Whether the value has instances of classes, whose contents are not counted. */
  isOpaque: boolean;
}

/** What V8 typically takes for a reference or a number, and for the header of a string or an object, in bytes. */
const BYTES = { slot: 8, string: 16, object: 48 };

/** Counts a value without what it refers to. */
function count(value: unknown, size: Size): void {
  size.objects += BYTES.slot + (typeof value === 'object' && value !== null ? BYTES.object : 0);
  if (typeof value !== 'string') return;
  size.objects += BYTES.string;
  size.data += value.length;
}

function refuse(): never {
  throw new TypeError('a value of a SharedMap cannot be modified: change a copy, and store it with set or update');
}

/** Stands for a value that contains binary data, which JavaScript cannot freeze. Each reader gets a copy of that data. */
export class Binary<T> {
  constructor(readonly copy: () => T) {}
}

/**
 * Whether an object is mere data. An instance of another class belongs to its library, which can keep caches in it and
 * share what it refers to with the whole process.
 */
function isData(value: object): boolean {
  const prototype: object | null = Object.getPrototypeOf(value);
  // The second test also accepts the plain objects of another realm.
  if (prototype === null || Object.getPrototypeOf(prototype) === null || Array.isArray(value)) return true;
  return MUTATORS.some(([type]) => prototype === type.prototype);
}

/** Whether a value is a plain object that refers to no other, and so has neither cycles nor binary data. */
function isFlat(value: object): boolean {
  if (Object.getPrototypeOf(value) !== Object.prototype) return false;
  for (const name in value) if (typeof (value as Record<string, unknown>)[name] === 'object') return false;
  return true;
}

/**
 * Freezes the data in a value deeply. Instances of classes, and all that they refer to, stay untouched.
 * Adds the memory of the value to `size`.
 */
export function immutable<T>(value: T, size: ValueSize = { data: 0, objects: 0, isOpaque: false }): T | Binary<T> {
  const isObject = typeof value === 'object' && value !== null;
  if (!isObject || isFlat(value)) {
    count(value, size);
    if (isObject) for (const name in value) count(value[name], size);
    return isObject ? Object.freeze(value) : value;
  }
  const walk: Walk = { visited: new Map(), size, depth: 0, sharesBinary: false };
  const copier = freeze(value, walk);
  if (copier === undefined) return value;
  return new Binary((walk.sharesBinary ? sharing(copier) : copier) as () => T);
}

const sharing =
  (copier: Copier): Copier =>
  () =>
    copier(new Map());

const copyWith = (copier: Copier, made: Map<Copier, unknown> | undefined): unknown =>
  made === undefined ? copier() : made.getOrInsertComputed(copier, () => copier(made));

/** {@link immutable} for what `JSON.parse` has returned, which has neither cycles, classes nor binary data. */
export function frozenJson<T>(value: T, size: ValueSize, depth = 0): T {
  count(value, size);
  if (typeof value !== 'object' || value === null) return value;
  if (depth > MAX_JSON_DEPTH) {
    size.isOpaque = true;
    return value;
  }
  if (Array.isArray(value)) for (let i = 0; i < value.length; i++) frozenJson(value[i], size, depth + 1);
  else for (const name in value) if (Object.hasOwn(value, name)) frozenJson(value[name], size, depth + 1);
  return Object.freeze(value);
}

export const readable = <T>(stored: T | Binary<T>): T => (stored instanceof Binary ? stored.copy() : stored);

/** A copy of parsed JSON that is not frozen. This is several times as fast as parsing it again. */
export function thawed<T>(value: T, depth = 0): T {
  if (typeof value !== 'object' || value === null || depth > MAX_JSON_DEPTH) return value;
  if (Array.isArray(value)) {
    // `map` is slow on a frozen array.
    const elements = new Array(value.length);
    for (let i = 0; i < elements.length; i++) elements[i] = thawed(value[i], depth + 1);
    return elements as T;
  }
  const copy = { ...value };
  for (const name in copy) if (typeof copy[name] === 'object') copy[name] = thawed(copy[name], depth + 1);
  return copy;
}

/** Whether a {@link thawed} copy still has the content of its original. It allocates nothing. */
export function isUnchanged(copy: unknown, original: unknown): boolean {
  if (typeof copy !== 'object' || typeof original !== 'object' || copy === null || original === null)
    return copy === original;
  if (Array.isArray(original)) {
    if (!Array.isArray(copy) || copy.length !== original.length) return false;
    for (let i = 0; i < original.length; i++)
      if (copy[i] !== original[i] && !isUnchanged(copy[i], original[i])) return false;
    return true;
  }
  let fields = 0;
  for (const name in original) {
    const now = copy[name as never];
    const before = original[name as never];
    if (now !== before && !isUnchanged(now, before)) return false;
    fields++;
  }
  if (fields === 0 && Object.getPrototypeOf(copy) !== Object.prototype) return false;
  for (const _ in copy) fields--;
  return fields === 0;
}

/**
 * Returns a function that copies `value` if it contains binary data. The copy shares all other parts. The function
 * retains no view that the codec has returned, because even the smallest keeps its whole buffer alive.
 */
function freeze(value: unknown, walk: Walk): Copier | undefined {
  const { visited, size } = walk;
  count(value, size);
  if (typeof value !== 'object' || value === null) return undefined;
  if (value instanceof ArrayBuffer || ArrayBuffer.isView(value)) {
    size.data += value.byteLength;
    return ofBinary(value);
  }
  // Another codec or another client can nest more deeply than `json` would, which must not overflow the stack.
  if (!isData(value) || walk.depth > MAX_JSON_DEPTH) {
    size.isOpaque = true;
    return undefined;
  }
  if (visited.has(value)) {
    walk.sharesBinary ||= visited.get(value) !== undefined;
    return visited.get(value);
  }
  visited.set(value, undefined);
  walk.depth++;
  const copier = value instanceof Map || value instanceof Set ? ofCollection(value, walk) : ofObject(value, walk);
  walk.depth--;
  visited.set(value, copier);
  for (const [type, methods] of MUTATORS) {
    if (!(value instanceof type) || !Object.isExtensible(value)) continue;
    for (const name of methods) Object.defineProperty(value, name, { value: refuse });
  }
  Object.freeze(value);
  return copier;
}

/** A Buffer up to this size is kept as a string, which saves about 200 bytes of heap. */
const SMALL_BUFFER = 256;

const ofOctets =
  (octets: Octets): Copier =>
  () =>
    unpooledBytes(octets);

function ofBinary(value: ArrayBuffer | ArrayBufferView): Copier {
  if (Buffer.isBuffer(value) && value.length <= SMALL_BUFFER) return ofOctets(octetsFromBytes(value));
  const own = 'buffer' in value && value.byteLength < value.buffer.byteLength ? copyOfBinary(value) : value;
  return () => copyOfBinary(own);
}

function copyOfBinary(value: ArrayBuffer | ArrayBufferView): ArrayBuffer | ArrayBufferView {
  if (value instanceof ArrayBuffer) return value.slice(0);
  // A Buffer's own `slice` does not copy.
  if (!(value instanceof DataView)) return Uint8Array.prototype.slice.call(value);
  return new DataView(value.buffer.slice(value.byteOffset, value.byteOffset + value.byteLength));
}

const shallowCopy = (value: object): Record<string, unknown> =>
  Array.isArray(value) ? ([...value] as never) : Object.setPrototypeOf({ ...value }, Object.getPrototypeOf(value));

function ofObject(value: object, walk: Walk): Copier | undefined {
  const binary: [name: string, copier: Copier][] = [];
  for (const name of Object.keys(value)) {
    const copier = freeze((value as Record<string, unknown>)[name], walk);
    if (copier !== undefined) binary.push([name, copier]);
  }
  if (binary.length === 0) return undefined;
  const rest = shallowCopy(value);
  for (const [name] of binary) rest[name] = undefined;
  return (made) => {
    const copy = shallowCopy(rest);
    for (const [name, copier] of binary) copy[name] = copyWith(copier, made);
    return copy;
  };
}

function ofCollection(value: Map<unknown, unknown> | Set<unknown>, walk: Walk): Copier | undefined {
  const copier = freeze([...value], walk);
  const isMap = value instanceof Map;
  return copier && ((made) => (isMap ? new Map(copier(made) as never) : new Set(copier(made) as never)));
}
