import type { ConfigDraft, KeysOf, Setting } from './draft.ts';
import { isTrue } from './values.ts';

/** Applies a key that turns something on or off. */
export type Flag = (on: boolean, draft: ConfigDraft, warn: (text: string) => void) => void;

export const sets =
  (option: KeysOf<boolean>): Flag =>
  (on, { options }) => {
    options[option] = on;
  };

/** For something that is always `expected` here: any other value causes a warning. */
export const onlyIf =
  (expected: boolean, why: string): Flag =>
  (on, _, warn) => {
    if (on !== expected) warn(`has no effect: ${why}`);
  };

/** For a value that would leave the server weaker than the file specifies. */
export const refusedIf =
  (refused: boolean, why: string): Flag =>
  (on) => {
    if (on === refused) throw new RangeError(why);
  };

export const MEANS_OFF = /^(?:false|no|off|0|)$/i;

/** The value of a system property that turns a protection on. ZooKeeper would take a value such as `yes` for false. */
export function isProtectionOn(value: string): boolean {
  if (!isTrue(value) && !MEANS_OFF.test(value)) throw new RangeError('must be true or false');
  return isTrue(value);
}

/** True only for the word true, in upper or lower case, as Java's `Boolean.parseBoolean`. */
export const systemFlag =
  (take: Flag): Setting =>
  (value, draft, warn) => {
    if (!isTrue(value) && !MEANS_OFF.test(value)) warn('is treated as false: only the unquoted value true enables it');
    take(isTrue(value), draft, warn);
  };
