import { orUndefined } from '../../base/util/exceptions.ts';
import type { Fields } from './fingerprint.ts';

/** The contents of a decoded value at one time, as a flat list, which reveals a later change. */
export type Trace = readonly unknown[];

/** A value is taken for a tree up to this depth and this length of its trace. Remembering each object would be slow. */
const TREE = { depth: 12, length: 2 ** 19 };

/** Undefined if a getter throws, or the value is nested too deeply. */
export const traceOf = (value: unknown): Trace | undefined => orUndefined(() => new Tracer().add(value, 0));

export function hasTrace(value: unknown, trace: Trace): boolean {
  const now = traceOf(value);
  return now?.length === trace.length && now.every((part, i) => Object.is(part, trace[i]));
}

class Tracer {
  readonly #trace: unknown[] = [];
  #visited: Set<object> | undefined;
  /** In a tree, only instances can recur. */
  #isTree = true;

  add(value: unknown, depth: number): Trace {
    const trace = this.#trace;
    if (typeof value !== 'object' || value === null) {
      trace.push(value);
      return trace;
    }
    if (depth > TREE.depth || trace.length > TREE.length) this.#isTree = false;
    const prototype: unknown = Object.getPrototypeOf(value);
    const isPlain = prototype === Object.prototype || Array.isArray(value);
    if ((!isPlain || !this.#isTree) && this.#recurs(value)) trace.push(value);
    else if (Array.isArray(value)) for (let i = 0; i < value.length; i++) this.add(value[i], depth + 1);
    else if (isPlain) this.#addFields(value as Fields, depth);
    else this.#addInstance(value, depth);
    // The prototype also marks the end of the object.
    trace.push(prototype);
    return trace;
  }

  #recurs(value: object): boolean {
    const visited = (this.#visited ??= new Set());
    return visited.size === visited.add(value).size;
  }

  #addFields(value: Fields, depth: number): void {
    for (const name of Object.keys(value)) {
      this.#trace.push(name);
      this.add(value[name], depth + 1);
    }
  }

  #addInstance(value: object, depth: number): void {
    if (ArrayBuffer.isView(value)) this.#trace.push(textOf(value.buffer, value.byteOffset, value.byteLength));
    else if (value instanceof ArrayBuffer) this.#trace.push(textOf(value, 0, value.byteLength));
    else if (value instanceof Date) this.#trace.push(value.getTime());
    else if (value instanceof Map || value instanceof Set) this.add([...value], depth + 1);
    else {
      this.#addFields(value as Fields, depth);
      // Only this shows the private fields of an instance.
      if ('toJSON' in value) this.#trace.push(orUndefined(() => JSON.stringify(value)));
    }
  }
}

const textOf = (memory: ArrayBufferLike, at: number, length: number): string =>
  Buffer.from(memory, at, length).toString('latin1');
