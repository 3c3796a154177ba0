import { createReadStream } from 'node:fs';
import { open } from 'node:fs/promises';
import { basename } from 'node:path';
import { createGunzip } from 'node:zlib';
import { Op } from '../../base/model/codes.ts';
import type { SnapshotSink, Txn, TxnBody, ZnodeRecord } from '../../base/model/records.ts';
import { ZXID_NONE } from '../../base/model/zxid.ts';
import { type Octets, octetsToBytes } from '../../base/util/bytes.ts';
import { isSnappy, SnappyDecoder } from '../../io/storage/snappy.ts';
import { SnapshotError, SnapshotFileReader } from '../../io/wire/snapshot.ts';
import { decodeTxn } from '../../io/wire/txn.ts';
import { LogReader } from '../../io/wire/txnlog.ts';
import type { Output } from '../output.ts';
import { jsonText } from '../shell/text.ts';
import { EXIT, type Subcommand } from '../subcommand.ts';
import { progressOn, timeText, valueText } from './text.ts';

const USAGE = `Usage: zab-ensemble show [--json] <file>

Prints a transaction log or a snapshot of this server or of Apache ZooKeeper, one line per record.
The server can be running. A corrupt file is printed up to the corruption, which is then reported.

  --json  one JSON object per line

Exit codes: 0 the file is intact, 1 it is corrupt or neither a log nor a snapshot, 2 invalid command
line, 3 it ends in an incomplete write, which the next start truncates from the newest log.
`;

/** Why a file could not be read to its end. */
interface FileFault {
  readonly message: string;
  readonly isUnfinished: boolean;
}

/** Consumes a file in chunks and prints lines. Throws where it cannot continue. */
interface FilePrinter {
  push(chunk: Uint8Array): void;
  end(): void;
}

class FaultError extends Error implements FileFault {
  constructor(
    message: string,
    readonly isUnfinished: boolean,
  ) {
    super(message);
  }
}

export const showCommand: Subcommand = {
  usage: USAGE,
  options: {},
  words: [1, 1],
  async run({ words: [path] }, output) {
    const kind = await kindOf(path);
    const print = (line: Line): void => output.line(output.isJson ? jsonText(line) : lineText(line));
    const reader = kind === 'log' ? new LogPrinter(print) : new SnapshotPrinter(print);
    const fault = await read(path, kind === 'gzip', kind === 'snappy' ? withSnappy(reader) : reader, output);
    await output.flush();
    if (fault === undefined) return EXIT.ok;
    output.report(fault.isUnfinished ? 'UNFINISHED' : 'DAMAGED', `${path}: ${fault.message}`);
    return fault.isUnfinished ? EXIT.unfinished : EXIT.failed;
  },
};

/** Detects the type of a file from its first bytes, or from its name if those are corrupt. */
async function kindOf(path: string): Promise<'log' | 'snapshot' | 'gzip' | 'snappy'> {
  const file = await open(path);
  try {
    const start = Buffer.alloc(4);
    await file.read(start, 0, start.length, 0);
    const magic = start.toString('latin1');
    if (magic === 'ZKLG') return 'log';
    if (magic === 'ZKSN') return 'snapshot';
    if (magic.startsWith('\x1f\x8b')) return 'gzip';
    if (isSnappy(start)) return 'snappy';
  } finally {
    await file.close();
  }
  const [, kind] = /^(log|snapshot)\.[\da-f]+$/.exec(basename(path)) ?? [];
  if (kind === undefined) throw new Error(`${path}: it is neither a transaction log nor a snapshot`);
  return kind as 'log' | 'snapshot';
}

function withSnappy(printer: FilePrinter): FilePrinter {
  const decoder = new SnappyDecoder((chunk) => printer.push(chunk));
  return {
    push: (chunk) => decoder.push(chunk),
    end() {
      decoder.end();
      printer.end();
    },
  };
}

async function read(
  path: string,
  isPacked: boolean,
  reader: FilePrinter,
  output: Output,
): Promise<FileFault | undefined> {
  const file = createReadStream(path, { highWaterMark: 0x20000 });
  const unpacked = isPacked ? file.pipe(createGunzip()) : file;
  file.on('error', (error) => unpacked.destroy(error));
  try {
    for await (const chunk of unpacked) {
      reader.push(chunk as Uint8Array);
      if (!(await output.flushLater())) return undefined;
      progressOn(output)(file.bytesRead);
    }
    reader.end();
    return undefined;
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    if (error instanceof FaultError) return error;
    if (error instanceof SnapshotError) return { message, isUnfinished: error.incomplete };
    if (code.startsWith('Z_')) return { message: `bad gzip data: ${message}`, isUnfinished: code === 'Z_BUF_ERROR' };
    throw error;
  } finally {
    file.destroy();
  }
}

type Line = Readonly<Record<string, unknown>> & { readonly type: string };

/** The type and the path first, then the named fields, then the data. */
function lineText({ time, zxid, session, cxid, type, path, data, txns, ...named }: Line): string {
  const words = [time, zxid, session, cxid, type, path].filter((value) => value !== undefined).map(valueText);
  for (const [name, value] of Object.entries(named)) words.push(`${name}=${valueText(value)}`);
  if (data !== undefined) words.push(valueText(data));
  if (txns !== undefined) words.push((txns as Line[]).map((txn) => `[${lineText(txn)}]`).join(' '));
  return words.join(' ');
}

class LogPrinter implements FilePrinter {
  readonly #print: (line: Line) => void;
  readonly #log: LogReader;

  constructor(print: (line: Line) => void) {
    this.#print = print;
    this.#log = new LogReader((_zxid, payload, offset) => {
      this.#print(txnLine(decoded(payload, offset)));
      return true;
    });
  }

  push(chunk: Uint8Array): void {
    this.#log.push(chunk);
  }

  end(): void {
    const { kind, offset, reason } = this.#log.end();
    if (kind === 'corrupt') throw new FaultError(`corrupt at offset ${offset}: ${reason}`, false);
    if (kind === 'torn') throw new FaultError(`incomplete write at offset ${offset}: ${reason}`, true);
  }
}

function decoded(payload: Uint8Array, offset: number): Txn {
  try {
    return decodeTxn(payload);
  } catch (error) {
    throw new FaultError(
      `the record at offset ${offset} is not a valid transaction: ${(error as Error).message}`,
      false,
    );
  }
}

const NAMES = new Map<number, string>(Object.entries(Op).map(([name, op]) => [op, name]));

function txnLine({ header: { time, zxid, clientId, cxid }, body, digest }: Txn): Line {
  const line = { time: timeText(time), zxid, session: clientId, cxid, ...bodyLine(body) };
  return digest === null ? line : { ...line, digest: digest.value };
}

function bodyLine({ type, ...rest }: TxnBody): Line {
  const line: Record<string, unknown> & { type: string } = { type: NAMES.get(type) ?? String(type), ...rest };
  if ('data' in rest) line.data = bytesOf(rest.data);
  if (type !== Op.createTtl) delete line.ttl;
  if ('txns' in rest) line.txns = rest.txns.map(bodyLine);
  return line;
}

const bytesOf = (data: Octets | null): Uint8Array | null => (data === null ? null : octetsToBytes(data));

class SnapshotPrinter implements FilePrinter {
  readonly #file: SnapshotFileReader;

  constructor(print: (line: Line) => void) {
    const sink: SnapshotSink = {
      begin(_zxid, { sessions, acls }) {
        for (const { id, timeout } of sessions) print({ type: 'session', id, timeout });
        for (const { key, acl } of acls) print({ type: 'acl', key, acl });
      },
      nodes(batch) {
        for (const record of batch) print(znodeLine(record));
      },
      end(digest) {
        if (digest !== null) print({ type: 'digest', zxid: digest.zxid, value: digest.value });
      },
    };
    // The zxid is only in the file name.
    this.#file = new SnapshotFileReader(ZXID_NONE, sink);
  }

  push(chunk: Uint8Array): void {
    this.#file.push(chunk);
  }

  end(): void {
    this.#file.end();
  }
}

const znodeLine = ({ path, data, ctime, mtime, ...rest }: ZnodeRecord): Line => ({
  type: 'znode',
  path: path === '' ? '/' : path,
  ctime: timeText(ctime),
  mtime: timeText(mtime),
  ...rest,
  data: bytesOf(data),
});
