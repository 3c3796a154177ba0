import { readFileSync } from 'node:fs';
import { ZabError } from '../../model/errors.ts';
import { readTextFile } from '../../util/text-file.ts';

/**
 * The secrets in a file, one per line. An error names the `setting` and not the path, because that might be the secret
 * itself, given by mistake.
 */
export function secretsInFile(path: string, setting: string): string[] {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    throw new ZabError('BAD_OPTIONS', `${setting}: cannot read the file (${(error as NodeJS.ErrnoException).code})`);
  }
  const { text } = readTextFile(bytes);
  const secrets = text.split(/[\r\n]/).flatMap((line) => line.trim() || []);
  if (secrets.length === 0) throw new ZabError('BAD_OPTIONS', `${setting}: the file contains no secret`);
  return secrets;
}
