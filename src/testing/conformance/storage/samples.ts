import type Long from 'long';
import { Op } from '../../../base/model/codes.ts';
import type { SnapshotDigest, SnapshotHead, SnapshotSource, ZnodeRecord } from '../../../base/model/records.ts';
import { formatZxid, makeZxid, ZXID_NONE } from '../../../base/model/zxid.ts';
import { type Octets, octetsFromBytes, octetsFromText } from '../../../base/util/bytes.ts';
import { JuteWriter } from '../../../io/wire/jute.ts';
import { encodeTxn } from '../../../io/wire/txn.ts';
import { LogEntry } from '../../../zab/entry.ts';

/** A setData transaction. `mark` distinguishes two with the same zxid. */
export function sampleEntry(epoch: number, counter: number, mark = '', dataBytes = 20): LogEntry {
  return entryWith(epoch, counter, octetsFromText(mark.padEnd(dataBytes, 'd')));
}

/** A transaction that sets `data`. */
export function entryWith(epoch: number, counter: number, data: Octets): LogEntry {
  const zxid = makeZxid(epoch, counter);
  const w = new JuteWriter(128);
  encodeTxn(w, {
    header: { clientId: makeZxid(1, 7), cxid: counter, zxid, time: 1_600_000_000_000 + counter, type: Op.setData },
    body: { type: Op.setData, path: `/n${counter % 10}`, data, version: counter },
    digest: null,
  });
  return new LogEntry(zxid, w.copy());
}

/** Entries `from` to `to` of one epoch, both included. */
export function sampleEntries(epoch: number, from: number, to: number, mark = '', dataBytes = 20): LogEntry[] {
  return Array.from({ length: to - from + 1 }, (_, i) => sampleEntry(epoch, from + i, mark, dataBytes));
}

export const sampleNode = (index: number, zxid: Long, dataBytes: number): ZnodeRecord => ({
  path: index === 0 ? '' : `/node-${index}`,
  data: index % 3 === 2 ? null : octetsFromText(`${index}`.padStart(dataBytes, 'x')),
  aclKey: index === 0 ? -1 : 1,
  czxid: zxid,
  mzxid: zxid,
  ctime: 1_600_000_000_000,
  mtime: 1_600_000_000_001,
  version: index,
  cversion: 0,
  aversion: 0,
  ephemeralOwner: ZXID_NONE,
  pzxid: zxid,
});

export const sampleHead = (zxid: Long): SnapshotHead => ({
  sessions: [{ id: zxid, timeout: 30_000 }],
  acls: [{ key: 1, acl: [{ perms: 31, scheme: 'world', id: 'anyone' }] }],
});

/** A walk over a made-up tree of `count` znodes as it stands at `zxid`. */
export class SampleSource implements SnapshotSource {
  readonly head: SnapshotHead;
  /** Calls of `close` so far. */
  closed = 0;
  #at = 0;

  constructor(
    readonly zxid: Long,
    readonly count = 10,
    readonly dataBytes = 30,
    /** Called before each slice is returned; can throw. */
    readonly onNext: () => void = () => {},
  ) {
    this.head = sampleHead(zxid);
  }

  next(limit: number): readonly ZnodeRecord[] {
    this.onNext();
    const to = Math.min(this.count, this.#at + limit);
    const batch: ZnodeRecord[] = [];
    for (; this.#at < to; this.#at++) batch.push(sampleNode(this.#at, this.zxid, this.dataBytes));
    return batch;
  }

  digest(): SnapshotDigest {
    return { zxid: this.zxid, version: 2, value: makeZxid(0xabcdef, this.zxid.low) };
  }

  close(): void {
    this.closed++;
  }
}

/** An entry as text: zxid and bytes. */
export const showEntry = (entry: LogEntry): string => `${formatZxid(entry.zxid)} ${octetsFromBytes(entry.bytes)}`;

/** {@link sampleEntries} as text. */
export const shown = (epoch: number, from: number, to: number, mark = ''): string[] =>
  sampleEntries(epoch, from, to, mark).map(showEntry);
