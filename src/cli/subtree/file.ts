import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { open, realpath, rename, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { getSystemErrorMap, promisify } from 'node:util';
import { printable } from '../../base/util/printable.ts';
import { checkedText } from '../../base/util/text-file.ts';
import { ZabError } from '../../index.ts';
import { FileModes } from '../../nodejs/disk/file-modes.ts';
import { syncDirectory } from '../../nodejs/disk/sync-directory.ts';
import { parseSubtree, subtreeLines } from './file-format.ts';
import type { Subtree } from './subtree.ts';

/** The file is parsed as one string, and V8 limits those to 512 MiB. */
const MAX_FILE_MIB = 500;
const MAX_FILE_BYTES = MAX_FILE_MIB * 0x100000;

/** Reads an export from a file, or from standard input for `-`. */
export async function readSubtreeFile(file: string): Promise<Subtree> {
  try {
    return parseSubtree(checkedText(await readBytes(file)));
  } catch (error) {
    const name = file === '-' ? 'standard input' : file;
    throw new ZabError('BAD_ARGUMENTS', `${name}: ${(error as Error).message}. Nothing was changed`);
  }
}

async function readBytes(file: string): Promise<Buffer> {
  const check = (size: number): void => {
    if (size > MAX_FILE_BYTES) throw new Error(`it exceeds the limit of ${MAX_FILE_MIB} MiB`);
  };
  if (file !== '-') check((await stat(file)).size);
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of file === '-' ? process.stdin : fs.createReadStream(file)) {
    size += chunk.length;
    check(size);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** The text of an export, in chunks. Throws if `import` could not read it. */
export function exportChunks(subtree: Subtree): Buffer[] {
  const chunks: Buffer[] = [];
  let [text, size] = ['', 0];
  for (const line of subtreeLines(subtree)) {
    text += `${printable(line)}\n`;
    if (text.length < 0x10000) continue;
    chunks.push(Buffer.from(text));
    size += Buffer.byteLength(text);
    text = '';
    if (size > MAX_FILE_BYTES) break;
  }
  if (size + Buffer.byteLength(text) > MAX_FILE_BYTES) {
    const advice = 'Export its children one by one, or use "copy"';
    throw new ZabError('BAD_ARGUMENTS', `the export of ${subtree.path} would exceed ${MAX_FILE_MIB} MiB. ${advice}`);
  }
  return [...chunks, Buffer.from(text)];
}

/** Replaces a file atomically and durably. A new one is private by default, because no ACL protects the data there. */
export async function writeExport(file: string, chunks: readonly Buffer[], fileMode?: number): Promise<void> {
  const modes = new FileModes(() => fs, { fileMode });
  const existing = await stat(file).catch(() => undefined);
  const target = existing?.isFile() ? await realpath(file) : file;
  // A rename would replace a device or a pipe.
  const isSpecial = existing !== undefined && !existing.isFile();
  const written = isSpecial ? file : `${target}.${randomUUID()}.tmp`;
  try {
    const handle = await open(written, isSpecial ? 'w' : 'wx', await modes.modeOf(written));
    try {
      for (const chunk of chunks) await handle.writeFile(chunk);
      if (!isSpecial) await handle.sync();
    } finally {
      await handle.close();
    }
    if (isSpecial) return;
    await modes.created(written);
    await modes.replacing(written, target);
    await rename(written, target);
    await promisify(syncDirectory)(fs, dirname(target));
  } catch (error) {
    if (!isSpecial) await rm(written, { force: true }).catch(() => {});
    const { errno = 0, message } = error as NodeJS.ErrnoException;
    // The message of a system error names the temporary file.
    throw new Error(`cannot write ${file}: ${getSystemErrorMap().get(errno)?.join(': ') ?? message}`, { cause: error });
  }
}
