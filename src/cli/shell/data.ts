import { createReadStream } from 'node:fs';
import type { Readable } from 'node:stream';
import { decodeText, isMisread, NOT_UTF8 } from '../../base/util/text-file.ts';
import type { Arguments } from './arguments.ts';
import { unlessAborted } from './calls.ts';
import type { Output } from './output.ts';
import { bytesOf, UsageError } from './words.ts';

/** No request can be larger. The limit also ends the reading of an endless input. */
const MAX_BYTES = 0xfffff;

/** Where the data of `set` and `create` can come from. */
export interface DataSources {
  /** Standard input, unless the commands are read from it. */
  readonly stdin: Readable | undefined;
  readonly signal: AbortSignal;
  readonly output: Output;
}

/** The data from the option `-file` or else from `word`, decoded if there is the option `-b`. */
export async function dataOf(args: Arguments, word: string | undefined, sources: DataSources): Promise<Buffer | null> {
  const file = args.text('file');
  const isBase64 = args.has('b');
  let bytes: Buffer;
  if (file !== undefined) bytes = await readFile(file, isBase64 ? 2 * MAX_BYTES : MAX_BYTES, sources);
  else if (word === undefined) {
    if (isBase64) throw args.usageError('-b has no effect without data');
    return null;
  } else {
    // Node.js replaces such bytes in the arguments of a process.
    if (word.includes('\ufffd'))
      sources.output.warn(
        'the data contains U+FFFD, which replaces bytes that are not UTF-8; use -b or -file for binary data',
      );
    bytes = bytesOf(word);
  }
  return isBase64 ? decodeBase64(decodeText(bytes)) : bytes;
}

async function readFile(file: string, limit: number, { stdin, signal }: DataSources): Promise<Buffer> {
  const stream = file === '-' ? stdin : createReadStream(file);
  if (stream === undefined)
    throw new UsageError('-file - cannot be used while commands are read from standard input; name a file or use -b');
  const readAll = async (): Promise<Buffer> => {
    const chunks: Buffer[] = [];
    let length = 0;
    for await (const chunk of stream) {
      chunks.push(chunk);
      length += chunk.length;
      if (length > limit) throw new Error(`the data exceeds the limit of ${MAX_BYTES} bytes`);
    }
    return Buffer.concat(chunks);
  };
  try {
    return await unlessAborted(readAll(), signal);
  } catch (error) {
    stream.destroy();
    throw new UsageError(`-file ${file}: ${(error as Error).message}`, { cause: error });
  }
}

/** `Buffer.from` alone would skip invalid characters. Line breaks are allowed, because base64(1) writes them. */
function decodeBase64(text: string): Buffer {
  const compact = text.replaceAll(/[\r\n]/g, '');
  const bytes = Buffer.from(compact, 'base64');
  const canonical = bytes.toString('base64');
  if (compact !== canonical && compact !== canonical.replace(/=+$/, ''))
    throw new UsageError(`the data ${isMisread(text) ? NOT_UTF8 : 'is not valid base64'}`);
  return bytes;
}
