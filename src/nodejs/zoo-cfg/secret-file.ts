import { readFileSync } from 'node:fs';
import { readTextFile } from '../../util/text-file.ts';

/**
 * The secrets in a file, one per line. An error does not name the path, because that might be the secret
 * itself, given by mistake.
 */
export function secretsInFile(path: string, errorOf: (problem: string) => Error): string[] {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    throw errorOf(`cannot read the file (${(error as NodeJS.ErrnoException).code})`);
  }
  const { text } = readTextFile(bytes);
  const secrets = text.split(/[\r\n]/).flatMap((line) => line.trim() || []);
  if (secrets.length === 0) throw errorOf('the file contains no secret');
  return secrets;
}
