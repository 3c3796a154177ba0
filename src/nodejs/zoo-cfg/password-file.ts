import { readTextFile } from '../../base/util/text-file.ts';

/**
 * Calls `open` with the password in a file, less one trailing line break, as in ZooKeeper. If that throws, it tries the
 * bytes as UTF-8: a tool that was given the same file has made its byte-order mark a part of the password.
 */
export function withPasswordIn<T>(bytes: Buffer, open: (password: string) => T): T {
  const { text, form, encoding } = readTextFile(bytes);
  const [typed, verbatim] = [text, bytes.toString()].map((line) => line.replace(/\r?\n$/, ''));
  if (typed === verbatim) return open(typed);
  try {
    return open(typed);
  } catch (error) {
    try {
      return open(verbatim);
    } catch {
      const note = `the password file was read as ${form === 'plain' ? encoding : form}`;
      throw new Error(`${(error as Error).message} (${note})`, { cause: error });
    }
  }
}
