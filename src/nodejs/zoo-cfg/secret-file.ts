import { readFileSync } from 'node:fs';
import { checkedText } from '../../base/util/text-file.ts';

/** Other styles of comments need a space, which a generated secret does not have. */
const COMMENT = /^(?:#|(?:;+|\/\/+|--+|!)(?:\s|$))/;

/**
 * The secrets in a file, one per line. A line that starts with `#` is a comment, unless it is a single word and the
 * only line. An error does not name the path, because that might be the secret
 * itself, given by mistake.
 */
export function secretsInFile(
  path: string,
  errorOf: (problem: string) => Error,
  warn?: (problem: string) => void,
): string[] {
  let text: string;
  try {
    text = checkedText(readFileSync(path));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw errorOf(code === undefined ? message : `cannot read the file (${code})`);
  }
  const lines = text.split(/[\r\n]/).flatMap((line) => line.trim() || []);
  const isWord = (line: string): boolean => /^#\S*\w\S*$/.test(line);
  if (lines.length === 1 && isWord(lines[0])) return lines;
  if (lines.some(isWord)) warn?.('a word that starts with # is skipped as a comment, so it is no secret');
  const secrets = lines.filter((line) => !COMMENT.test(line));
  if (secrets.length === 0) throw errorOf('the file contains no secret');
  return secrets;
}
