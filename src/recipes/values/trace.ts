import { orUndefined } from '../../base/util/exceptions.ts';

/** The contents of a decoded value at one time, as a flat list, which reveals a later change. */
export type Trace = readonly unknown[];

/** Undefined if a getter throws, or the value is nested too deeply. */
export const traceOf = (value: unknown): Trace | undefined => orUndefined(() => append(value, [], new Set()));

export function hasTrace(value: unknown, trace: Trace): boolean {
  const now = traceOf(value);
  return now?.length === trace.length && now.every((part, i) => Object.is(part, trace[i]));
}

/** Marks the end of an object. */
const END = Symbol('end');

function append(value: unknown, trace: unknown[], visited: Set<object>): unknown[] {
  if (typeof value !== 'object' || value === null || visited.has(value)) {
    trace.push(value);
    return trace;
  }
  visited.add(value);
  if (Array.isArray(value)) for (let i = 0; i < value.length; i++) append(value[i], trace, visited);
  else if (Object.getPrototypeOf(value) === Object.prototype) appendFields(value, trace, visited);
  else if (ArrayBuffer.isView(value)) trace.push(textOf(value.buffer, value.byteOffset, value.byteLength));
  else if (value instanceof ArrayBuffer) trace.push(textOf(value, 0, value.byteLength));
  else if (value instanceof Map || value instanceof Set) append([...value], trace, visited);
  else {
    appendFields(value, trace, visited);
    // Only this shows the private state of an instance, such as a `Date`.
    if ('toJSON' in value && typeof value.toJSON === 'function') trace.push(orUndefined(() => JSON.stringify(value)));
  }
  trace.push(END);
  return trace;
}

function appendFields(value: object, trace: unknown[], visited: Set<object>): void {
  for (const name of Object.keys(value)) {
    trace.push(name);
    append((value as Record<string, unknown>)[name], trace, visited);
  }
}

const textOf = (memory: ArrayBufferLike, at: number, length: number): string =>
  Buffer.from(memory, at, length).toString('latin1');
