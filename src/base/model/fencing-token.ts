import Long from 'long';

const MAX_SAFE = BigInt(Number.MAX_SAFE_INTEGER);

/** A `Long` converts to its decimal text, so `<` would compare two of them as text. */
function toPrimitive(this: Long, hint: string): string | number | bigint {
  if (hint !== 'number') return this.toString();
  const value = BigInt(this.toString());
  return value <= MAX_SAFE ? Number(value) : value;
}

/** The fencing token for a zxid: an equal `Long` that the operators `<`, `<=`, `>` and `>=` compare by value. */
export function fencingToken({ low, high, unsigned }: Long): Long {
  return Object.freeze(
    Object.defineProperty(new Long(low, high, unsigned), Symbol.toPrimitive, { value: toPrimitive }),
  );
}
