import { readFile } from 'node:fs/promises';
import { ZabError } from '../../base/model/errors.ts';
import { readTextFile } from '../../base/util/text-file.ts';
import { JaasFile } from '../../operations/zoo-cfg/jaas.ts';

/**
 * Parses the JAAS file and returns what `read` extracts from it. Rejects with BAD_OPTIONS, with one line per error,
 * each prefixed with the key and the file name.
 */
export async function fromJaasFile<T>(path: string, warnings: string[], read: (file: JaasFile) => T): Promise<T> {
  try {
    const bytes = await readFile(path);
    const { text, encoding } = readTextFile(bytes);
    const file = new JaasFile(text);
    // In UTF-16 and UTF-32 no password has worked before.
    const changed = encoding === 'Windows-1252' ? file.differencesFrom(bytes.toString()) : [];
    if (changed.length > 0) {
      warnings.push(
        `java.security.auth.login.config=${path}: read as ${encoding}, but ZooKeeper and releases up to 0.3.0 read it as UTF-8, which changes ${changed.join(', ')}. Save it as UTF-8`,
      );
    }
    return read(file);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const reasons = code === 'ENOENT' ? ['no such file'] : message.split('\n');
    const lines = reasons.map((reason) => `java.security.auth.login.config=${path}: ${reason}`);
    throw new ZabError('BAD_OPTIONS', lines.join('\n'), undefined, undefined, { cause: error });
  }
}
