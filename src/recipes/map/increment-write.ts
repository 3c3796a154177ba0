import type { NumberFormat } from '../../base/model/number-formats.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import type { Addition } from '../runtime/writer/write-call.ts';
import { encoded, numberFormatOf } from '../values/codecs.ts';
import type { Attempt } from './attempt.ts';
import { expiryOf, keepsExpiry, type Lifetime, type MapParts } from './draft.ts';
import type { MapWrite } from './planner.ts';

const NO_NUMBERS = 'increment needs a map with the codec int, long or decimal. With another codec, use update';

/** One call of `increment`. */
export class IncrementWrite implements MapWrite<number>, Addition {
  readonly isBlind = true;
  readonly format: NumberFormat;
  readonly expiry: string | undefined;
  readonly keepsExpiry: boolean;
  readonly #parts: MapParts<number, number>;

  /** Throws BAD_ARGUMENTS. */
  constructor(
    parts: MapParts<number, number>,
    readonly key: string,
    readonly amount: number,
    options: Lifetime | undefined,
  ) {
    const { path } = parts.layout;
    const format = numberFormatOf(parts.codec);
    if (format === undefined) throw badArgument(NO_NUMBERS, path);
    if (!Number.isSafeInteger(amount) && !(typeof amount === 'number' && format.holds(amount)))
      throw badArgument(`the amount must be ${format.range}, not ${show(amount)}`, path);
    this.format = format;
    this.expiry = expiryOf(options, path);
    this.keepsExpiry = keepsExpiry(options);
    this.#parts = parts;
  }

  get addition(): Addition {
    return this;
  }

  /** It runs only if the leader does not compute the sum. */
  get body(): (attempt: Attempt) => number {
    const { key, amount, expiry } = this;
    const parts = this.#parts;
    return (attempt) => {
      const draft = attempt.draftOf(parts);
      const value = (draft.get(key) ?? 0) + amount;
      draft.set(key, { data: encoded(parts.codec, value, parts.layout.entryOf(key)), expiry }, this.keepsExpiry);
      return value;
    };
  }
}
