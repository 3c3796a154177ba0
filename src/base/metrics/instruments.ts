/* Counters and summaries. They are on the path of every request, so they allocate no objects. */

/** A number that only grows. */
export class MetricCounter {
  value = 0;

  add(more = 1): void {
    this.value += more;
  }

  reset(): void {
    this.value = 0;
  }
}

/**
 * The count, sum and extremes of a series of values.
 * @internal
 */
export class Summary {
  count = 0;
  sum = 0;
  #min = Number.POSITIVE_INFINITY;
  #max = 0;

  /** Adds a value, `times` times. */
  add(value: number, times = 1): void {
    this.count += times;
    this.sum += value * times;
    if (value < this.#min) this.#min = value;
    if (value > this.#max) this.#max = value;
  }

  /** 0 if there are no values, like `max`. */
  get min(): number {
    return this.count === 0 ? 0 : this.#min;
  }

  get max(): number {
    return this.#max;
  }

  reset(): void {
    this.count = this.sum = this.#max = 0;
    this.#min = Number.POSITIVE_INFINITY;
  }
}

/** Each power of two has 2 ** PARTS_LOG buckets, so a quantile is within 6 % of the true value. */
const PARTS_LOG = 3;
/** The lowest bucket begins at 1/64, and the highest ends at 2 ** 25. */
const LOWEST = (127 - 6) << PARTS_LOG;
const BUCKETS = 31 << PARTS_LOG;

const asFloat = new Float32Array(1);
const asBits = new Uint32Array(asFloat.buffer);

/** A value's exponent and the first bits of its mantissa form its bucket number. */
function bucketOf(value: number): number {
  asFloat[0] = value;
  return Math.min(Math.max((asBits[0] >>> (23 - PARTS_LOG)) - LOWEST, 0), BUCKETS - 1);
}

/** The middle of a bucket. */
function middleOf(bucket: number): number {
  asBits[0] = ((bucket + LOWEST) << (23 - PARTS_LOG)) | (1 << (22 - PARTS_LOG));
  return asFloat[0];
}

/** A {@link Summary} that also reports quantiles, over the current and the previous rotation period. */
export class Distribution extends Summary {
  #recent = new Uint32Array(BUCKETS);
  #earlier = new Uint32Array(BUCKETS);
  /** Whether all values were integers, such as sizes. Their quantiles are integers too. */
  #isIntegral = true;

  /** @param detail ZooKeeper's detail level, which determines the quantiles that are reported */
  constructor(readonly detail: 'basic' | 'advanced' = 'advanced') {
    super();
  }

  override add(value: number, times = 1): void {
    super.add(value, times);
    this.#recent[value > 0 ? bucketOf(value) : 0] += times;
    if (!Number.isInteger(value)) this.#isIntegral = false;
  }

  /** The value that the fraction `share` of all values does not exceed; undefined without recent values. */
  quantile(share: number): number | undefined {
    let total = 0;
    for (let i = 0; i < BUCKETS; i++) total += this.#recent[i] + this.#earlier[i];
    if (total === 0) return undefined;
    let left = Math.max(1, Math.ceil(total * share));
    let bucket = 0;
    while ((left -= this.#recent[bucket] + this.#earlier[bucket]) > 0) bucket++;
    // Whatever is below the lowest bucket counts as 0.
    if (bucket === 0) return 0;
    const middle = this.#isIntegral ? Math.floor(middleOf(bucket)) : middleOf(bucket);
    return Math.min(Math.max(middle, this.min), this.max);
  }

  /** Drops the older of the two periods that quantiles cover. */
  rotate(): void {
    const oldest = this.#earlier;
    this.#earlier = this.#recent;
    this.#recent = oldest.fill(0);
  }

  override reset(): void {
    super.reset();
    this.#isIntegral = true;
    this.#recent.fill(0);
    this.#earlier.fill(0);
  }
}

/** The maximum number of distinct keys. Values under further keys are not measured. */
const MAX_KEYS = 1000;

/** One distribution for each key, such as a server or a part of the tree. */
export class Keyed {
  readonly byKey = new Map<string, Distribution>();

  constructor(readonly detail: Distribution['detail']) {}

  /** The distribution of `key`; undefined if there are too many keys. */
  of(key: string): Distribution | undefined {
    const found = this.byKey.get(key);
    if (found !== undefined || this.byKey.size >= MAX_KEYS) return found;
    const created = new Distribution(this.detail);
    this.byKey.set(key, created);
    return created;
  }

  rotate(): void {
    for (const distribution of this.byKey.values()) distribution.rotate();
  }

  reset(): void {
    for (const distribution of this.byKey.values()) distribution.reset();
  }
}
