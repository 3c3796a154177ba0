import { readFile } from 'node:fs/promises';
import { JaasFile } from '../../config/jaas.ts';
import { ZabError } from '../../model/errors.ts';

/**
 * Takes what `read` finds in the JAAS file. Rejects with BAD_OPTIONS and a line for each error, which
 * begins with the key and the file.
 */
export async function fromJaasFile<T>(path: string, read: (file: JaasFile) => T): Promise<T> {
  try {
    return read(new JaasFile(await readFile(path, 'utf8')));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const reasons = code === 'ENOENT' ? ['there is no such file'] : message.split('\n');
    const lines = reasons.map((reason) => `java.security.auth.login.config=${path}: ${reason}`);
    throw new ZabError('BAD_OPTIONS', lines.join('\n'), undefined, undefined, { cause: error });
  }
}
