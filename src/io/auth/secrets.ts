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
/** What remains of a variable that was not set. */
const UNSET = /undefined|\[object |^(?:null|none|nil|false|true|<no value>)$/i;
/** A variable that a shell, an orchestrator or a template has not expanded. */
const UNEXPANDED = /^(?:\$[A-Z_][A-Z\d_]*|\$[a-z_]+|%\w+%|<[\w .-]+>|\$\([\w ./-]+\)|(?:\$\{|\{\{)[\w .:|?'"{}-]+\})$/;
/** What remains of an example. */
const EXAMPLE = /change.?me|replace.?me|^(?:(?:my|your).?)?(?:secret|passw(?:or)?d|example|todo)(?:.?here)?$/i;
const COMMON_WORD = /secret|passw(?:or)?d|example/i;
/** A random secret can have a descriptive prefix. */
const RANDOM_PART = /(?=[a-z]*\d)[a-z\d+/]{20}/i;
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

/** Why `secret` is no secret at all, as the predicate of a sentence. `names` are public, such as a fleet's name. */
export function placeholderIn(secret: string, names: readonly string[]): string | undefined {
  const text = secret.trim().replace(/^(["'])(.*)\1$/, '$2');
  if (text === '') return 'is blank';
  if (/^#\s/.test(text) && !text.includes('\n')) return 'looks like a comment';
  if (names.includes(text)) return 'is the name of the fleet';
  const isPlaceholder = [UNSET, UNEXPANDED, EXAMPLE].some((pattern) => pattern.test(text));
  return isPlaceholder && !RANDOM_PART.test(text) ? 'looks like a placeholder' : undefined;
}

function weaknessOf(secret: string): string | undefined {
  if (secret.length < MIN_LENGTH) return `has fewer than ${MIN_LENGTH} characters`;
  if (COMMON_WORD.test(secret) && !RANDOM_PART.test(secret)) return 'has a common word and no random part';
  const isRepeated = secret.repeat(2).indexOf(secret, 1) < secret.length;
  const isRegular = isRepeated || SEQUENCE.test(secret) || new Set(secret).size < MIN_DISTINCT;
  return isRegular ? 'follows a pattern' : undefined;
}

/** A clause about each of the secrets that can be guessed. Any of them admits its holder, so one is too many. */
export function weakAmong(option: string, secrets: readonly string[], names: readonly string[] = []): string[] {
  return secrets.flatMap((secret, index) => {
    const weakness = placeholderIn(secret, names) ?? weaknessOf(secret.trim());
    const entry = secrets.length > 1 ? `entry ${index + 1} of ` : '';
    return weakness === undefined ? [] : `${entry}option ${option} ${weakness}`;
  });
}

/** Warns about each secret that can be guessed. `names` are public words, such as the name of the fleet. */
export function warnIfWeak(
  option: string,
  secrets: readonly string[],
  logger: Logger,
  names: readonly string[] = [],
): void {
  for (const clause of weakAmong(option, secrets, names))
    logger('warn', `${clause}, so it can be guessed. ${HOW_TO_MAKE_SECRET}`);
}
