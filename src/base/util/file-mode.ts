/** Whether the owner can read and write a file with this mode, and nobody can execute it. */
export const isFileMode = (mode: unknown): mode is number =>
  typeof mode === 'number' && mode === ((mode & 0o066) | 0o600);

export const FILE_MODE_RULE = 'must be an octal mode from 0o600 to 0o666 without execute bits, such as 0o640';

/** Reads a mode as chmod does. Throws a RangeError with the rule. */
export function parseFileMode(text: string): number {
  const mode = /^(?:0o?)?[0-7]{3}$/.test(text) ? Number.parseInt(text.slice(-3), 8) : undefined;
  if (isFileMode(mode)) return mode;
  throw new RangeError(FILE_MODE_RULE.replaceAll('0o', '0'));
}
