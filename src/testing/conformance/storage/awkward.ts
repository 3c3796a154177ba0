import type Long from 'long';
import type { SnapshotDigest, SnapshotHead, SnapshotSource, ZnodeRecord } from '../../../base/model/records.ts';
import { ZXID_NONE, makeZxid as z } from '../../../base/model/zxid.ts';
import { type Octets, octetsFromBytes, octetsFromText } from '../../../base/util/bytes.ts';
import { LogEntry } from '../../../zab/entry.ts';
import { check } from '../conformance.ts';
import { entryWith } from './samples.ts';
import type { Snapshot } from './sinks.ts';

/*
 * Legal values that a database tends to change. The fields of a record all differ, so that swapped columns show too.
 */

const everyByte = (length: number): Octets => octetsFromBytes(new Uint8Array(length).map((_, i) => i + (i >> 8)));

/** The size of the largest znode data under the default limit, in round numbers. */
const LARGE = 1_048_000;

const INTS: readonly number[] = [0, -1, 2 ** 31 - 1, -(2 ** 31), 70_001, 1, 300];
const TIMES: readonly number[] = [0, 1_600_000_000_123, 2 ** 53 - 1, 2 ** 31, 4_200_000_000_999];
/** They include the owners of a container and of a TTL znode, and values that a double rounds. */
const LONGS: readonly Long[] = [
  ZXID_NONE,
  z(0x0020_0000, 1),
  z(0x8000_0000, 0),
  z(0xff00_0000, 60_001),
  z(0x7fff_ffff, 0xffff_ffff),
  z(1, 0x8000_0001),
  z(0xffff_ffff, 0xffff_ffff),
  z(0, 9),
  z(0x0100_0abc, 0xdef0_0003),
];
const ACL_KEYS: readonly number[] = [-1, 10, 2, 2 ** 32 + 5];

/** Parents come first, but the order is not sorted. Some paths are the same under a collation or a normalisation. */
const PATHS: readonly string[] = [
  '',
  '/z',
  '/z/9',
  '/z/10',
  '/a',
  '/A',
  '/a ',
  '/a/b',
  '/a-b',
  '/\u00e9',
  '/e\u0301',
  '/e',
  '/日本語',
  `/'"\\%_?$1;--`,
  '/a,b:c|d=e',
  '/__proto__',
  `/${'long'.repeat(300)}1`,
  `/${'long'.repeat(300)}2`,
];
const TEXTS: readonly string[] = ['', '\0', 'a\0b\0', ' padded \r\n', 'null', '007', '1e3', '{"a": 1}', '\ufeffé😀'];

const pick = <T>(values: readonly T[], index: number): T => values[index % values.length];

function awkwardHead(sessions: number): SnapshotHead {
  const more = Array.from({ length: sessions }, (_, i) => i + 100);
  return {
    sessions: [...LONGS.slice(1), ...more.map((i) => z(0x8100_0000, i))].map((id, i) => ({
      id,
      timeout: i === 0 ? 2 ** 31 - 1 : 4001 + i,
    })),
    acls: [
      {
        key: ACL_KEYS[1],
        acl: [
          { perms: 17, scheme: 'x509', id: `CN=Zoë O'Neil, O="日本"; a|b ` },
          { perms: 0, scheme: 'digest', id: 'user:a+b/c=' },
          { perms: 31, scheme: 'ip', id: '::1/128' },
          { perms: 2, scheme: 'ip', id: '::1/128' },
        ],
      },
      { key: ACL_KEYS[2], acl: [{ perms: 1, scheme: 'custom', id: '' }] },
      { key: ACL_KEYS[3], acl: [{ perms: 12, scheme: 'sasl', id: '007' }] },
      ...more.map((key) => ({ key, acl: [{ perms: key % 32, scheme: 'sasl', id: `user${key}` }] })),
    ],
  };
}

/** A snapshot with every awkward value, and `extra` more znodes, of which every tenth adds a session and an ACL. */
export function awkwardSnapshot(zxid: Long, extra = 0): Snapshot {
  const data = [...TEXTS.map((text) => octetsFromText(text)), null, everyByte(256)];
  const paths = [...PATHS, ...Array.from({ length: extra }, (_, i) => `/z/n${extra - i}`)];
  const nodes = paths.map(
    (path, i): ZnodeRecord => ({
      path,
      data: path === '/__proto__' ? everyByte(LARGE) : pick(data, i),
      aclKey: pick(ACL_KEYS, i),
      czxid: pick(LONGS, i),
      mzxid: pick(LONGS, i + 1),
      pzxid: pick(LONGS, i + 2),
      ephemeralOwner: pick(LONGS, i + 3),
      ctime: pick(TIMES, i),
      mtime: pick(TIMES, i + 1),
      version: pick(INTS, i),
      cversion: pick(INTS, i + 1),
      aversion: pick(INTS, i + 2),
    }),
  );
  // A snapshot is fuzzy, so its digest can belong to a later zxid.
  const digest = { zxid: zxid.add(3), version: 7, value: z(0xfedc_ba98, 0x8765_4321) };
  return { zxid, head: awkwardHead(Math.floor(extra / 10)), nodes, digest };
}

/** Entries from the start of `epoch`. Their bytes are views into larger buffers, as those from the network are. */
export function awkwardEntries(epoch: number): LogEntry[] {
  return [1, 256, 0, 70_000, LARGE, 257, 258].map((size, i) => {
    const { zxid, bytes } = entryWith(epoch, i + 1, everyByte(size));
    const buffer = new Uint8Array(bytes.length + 20).fill(0xee);
    buffer.set(bytes, 7);
    return new LogEntry(zxid, buffer.subarray(7, 7 + bytes.length));
  });
}

/** A source whose first batch is short, and that throws if its methods are called out of order. */
export class StrictSource implements SnapshotSource {
  readonly zxid: Long;
  readonly head: SnapshotHead;
  readonly #content: Snapshot;
  #at = 0;
  #isClosed = false;

  constructor(content: Snapshot) {
    this.zxid = content.zxid;
    this.head = content.head;
    this.#content = content;
  }

  next(limit: number): readonly ZnodeRecord[] {
    check(!this.#isClosed, 'source.next was called after source.close');
    const batch = this.#content.nodes.slice(this.#at, this.#at === 0 ? 1 : this.#at + limit);
    this.#at += batch.length;
    return batch;
  }

  digest(): SnapshotDigest | null {
    check(this.#at === this.#content.nodes.length, 'source.digest was called before the last znode was read');
    return this.#content.digest;
  }

  close(): void {
    this.#isClosed = true;
  }
}
