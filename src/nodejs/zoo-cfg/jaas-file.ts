import { readFile } from 'node:fs/promises';
import { ZabError } from '../../base/model/errors.ts';
import { checkedText } from '../../base/util/text-file.ts';
import { JaasFile } from '../../operations/zoo-cfg/jaas.ts';

/**
 * Parses the JAAS file and returns what `read` extracts from it. Rejects with BAD_OPTIONS, with one line per error,
 * each prefixed with the key and the file name.
 */
export async function fromJaasFile<T>(path: string, read: (file: JaasFile) => T): Promise<T> {
  try {
    return read(new JaasFile(checkedText(await readFile(path))));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const reasons = code === 'ENOENT' ? ['no such file'] : message.split('\n');
    const lines = reasons.map((reason) => `java.security.auth.login.config=${path}: ${reason}`);
    throw new ZabError('BAD_OPTIONS', lines.join('\n'), undefined, undefined, { cause: error });
  }
}
