import Long from 'long';

/** The operators ask for the hint `number`. Concatenation and templates get the decimal text, as from any `Long`. */
function toPrimitive(this: Long, hint: string): string | number | bigint {
  if (hint !== 'number') return this.toString();
  const value = this.toNumber();
  return Number.isSafeInteger(value) ? value : this.toBigInt();
}

function construct(this: Long, low: number, high: number): void {
  this.low = low | 0;
  this.high = high | 0;
  this.unsigned = true;
}

// The prototype has no `constructor` of its own, so that `util.inspect` and test frameworks see a `Long`.
construct.prototype = Object.create(Long.prototype, { [Symbol.toPrimitive]: { value: toPrimitive } });

/**
 * An unsigned `Long` that `<`, `<=`, `>` and `>=` compare by value, whereas they compare two plain ones as text. The
 * conversion is inherited, because defining it on each instance takes four times as long as reading a Stat.
 */
export const OrderedLong = construct as unknown as new (low: number, high: number) => Long;
