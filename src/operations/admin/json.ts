import Long from 'long';

/** JSON with 64-bit integers. A map stands for an object with many entries, which is slow to create and to list. */
export type Json =
  | string
  | number
  | boolean
  | null
  | Long
  | readonly Json[]
  | ReadonlyMap<string, Json>
  | { readonly [name: string]: Json };

/**
 * Formats JSON as ZooKeeper's admin server does, because health checks search the text: one entry per line, ` : ` after
 * a name, and arrays on one line.
 */
export function* jsonPieces(value: Json, margin = ''): Generator<string, void> {
  if (Long.isLong(value)) return yield value.toSigned().toString();
  if (typeof value !== 'object' || value === null) return yield JSON.stringify(value);
  const inner = `${margin}  `;
  let count = 0;
  if (Array.isArray(value)) {
    for (const item of value) {
      yield count++ === 0 ? '[ ' : ', ';
      yield* jsonPieces(item, margin);
    }
    return yield count === 0 ? '[ ]' : ' ]';
  }
  for (const [name, of] of value instanceof Map ? value : Object.entries(value)) {
    yield `${count++ === 0 ? '{' : ','}\n${inner}${JSON.stringify(name)} : `;
    yield* jsonPieces(of, inner);
  }
  yield count === 0 ? '{ }' : `\n${margin}}`;
}
