import { readFileSync } from 'node:fs';
import { decodeText, isText, NOT_UTF8 } from '../../base/util/text-file.ts';

/** Other styles of comments need a space, which a generated secret does not have. */
const COMMENT = /^(?:#|(?:;+|\/\/+|--+|!)(?:\s|$))/;

/**
 * The secrets in a file, one per line. A line that starts with `#` is a comment, unless it is a single word and the
 * only line. An error does not name a path that cannot be read, because that might be the secret itself, given by
 * mistake.
 */
export function secretsInFile(
  path: string,
  errorOf: (problem: string) => Error,
  warn?: (problem: string) => void,
): string[] {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    throw errorOf(`cannot read the file (${(error as NodeJS.ErrnoException).code})`);
  }
  if (!isText(bytes)) throw errorOf(`${path} ${NOT_UTF8}`);
  const lines = decodeText(bytes)
    .split(/[\r\n]/)
    .flatMap((line) => line.trim() || []);
  const isWord = (line: string): boolean => /^#\S*\w\S*$/.test(line);
  if (lines.length === 1 && isWord(lines[0])) return lines;
  if (lines.some(isWord)) warn?.('a word that starts with # is skipped as a comment, so it is no secret');
  const secrets = lines.filter((line) => !COMMENT.test(line));
  if (secrets.length === 0) throw errorOf('the file contains no secret');
  return secrets;
}
