import { optionError } from '../../base/validation/values.ts';
import type { Logger } from '../../seams/logger.ts';

/** The option of a secret. In a list, the first is used and all are accepted. */
export type SecretOption = string | readonly (string | undefined)[];

/** Each costs a key derivation at the start. A rotation needs two. */
export const MAX_SECRETS = 8;

export const HOW_TO_MAKE_SECRET = 'Generate one with: openssl rand -hex 32';

/** The length of 64 random bits in hexadecimal. */
const MIN_LENGTH = 16;
const MIN_DISTINCT = 6;
/** What remains of an example, or of a variable that was not set or not expanded. */
const PLACEHOLDER =
  /change.?me|replace.?me|secret|passw(?:or)?d|example|undefined|\[object |^[$%<{].*[%>})]$|^\$[A-Z_]+$/i;
const SEQUENCE = /^(?:0?123456789|abcdefgh|qwertyuiop)/i;

/**
 * The distinct secrets of an option. Later entries that are undefined or empty are left out, so that a variable can be
 * unset between rotations. Throws BAD_OPTIONS, with a message that contains no secret.
 */
export function secretsOf(option: string, value: SecretOption): string[] {
  const list = [value].flat();
  if (!list[0])
    throw optionError(
      option,
      Array.isArray(value) ? 'the first entry must not be missing or empty' : 'must not be empty',
    );
  const secrets = [...new Set(list.filter(Boolean) as string[])];
  if (secrets.length > MAX_SECRETS) throw optionError(option, `must not have more than ${MAX_SECRETS} entries`);
  return secrets;
}

/** Warns about each secret that can be guessed. `names` are public words, such as the name of the fleet. */
export function warnIfWeak(
  option: string,
  secrets: readonly string[],
  logger: Logger,
  names: readonly string[] = [],
): void {
  secrets.forEach((secret, index) => {
    const weakness = weaknessOf(secret.trim(), names);
    const subject = secrets.length > 1 ? `entry ${index + 1} of option ${option}` : `option ${option}`;
    if (weakness !== undefined) logger('warn', `${subject} ${weakness}, so it can be guessed. ${HOW_TO_MAKE_SECRET}`);
  });
}

function weaknessOf(secret: string, names: readonly string[]): string | undefined {
  if (secret === '') return 'is blank';
  if (/^#\s/.test(secret) && !secret.includes('\n')) return 'looks like a comment';
  if (names.includes(secret)) return 'is the name of the fleet';
  if (secret.length < MIN_LENGTH) return `has fewer than ${MIN_LENGTH} characters`;
  // A random secret can have a descriptive prefix.
  const hasRandomPart = /(?=[a-z]*\d)[a-z\d+/]{20}/i.test(secret);
  if (PLACEHOLDER.test(secret) && !hasRandomPart) return 'looks like a placeholder';
  const isRepeated = secret.repeat(2).indexOf(secret, 1) < secret.length;
  const isRegular = isRepeated || SEQUENCE.test(secret) || new Set(secret).size < MIN_DISTINCT;
  return isRegular ? 'follows a pattern' : undefined;
}
