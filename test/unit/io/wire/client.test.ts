import { describe, expect, it } from 'vitest';
import { Err, Op, Perms } from '../../../../src/base/model/codes.ts';
import type { Acl } from '../../../../src/base/model/records.ts';
import { formatZxid } from '../../../../src/base/model/zxid.ts';
import { asBytes } from '../../../../src/base/util/bytes.ts';
import { readIds } from '../../../../src/io/wire/acl.ts';
import {
  decodeConnectRequest,
  decodeConnectResponse,
  encodeConnectRequest,
  encodeConnectResponse,
} from '../../../../src/io/wire/client-connect.ts';
import {
  decodeWatcherEvent,
  encodeWatcherEvent,
  readAclAndStat,
  readChildrenAndStat,
  readDataAndStat,
  readMultiReadResults,
  readMultiResults,
  readNames,
  readPathAndStat,
  readReplyHeader,
  readStat,
  writeAclAndStat,
  writeClientInfos,
  writeDataAndStat,
  writeMultiReadResults,
  writeMultiResults,
  writeNames,
  writePathAndStat,
  writeReplyHeader,
  writeStat,
} from '../../../../src/io/wire/client-replies.ts';
import {
  decodeReadRequest,
  encodeReadRequest,
  isReadOp,
  writeRequestHeader,
  Xid,
} from '../../../../src/io/wire/client-requests.ts';
import { JuteError, JuteReader, JuteWriter } from '../../../../src/io/wire/jute.ts';
import { decodeRequestBody, encodeRequestBody } from '../../../../src/io/wire/requests.ts';
import { OPEN_ACL } from '../../../../src/tree/acl.ts';
import { STAT_WORDS, statOf } from '../../../../src/tree/store/row.ts';
import { type ClientRow, clientRows } from './client-vectors.ts';
import { fromHex, toHex } from './vectors.ts';

/** What the codecs make of a frame: its bytes again, or that they refuse it. */
type Again = { readonly bytes: Uint8Array } | { readonly refused: number };

const MALFORMED: Again = { refused: Err.marshallingError };

/** Decodes the frame and encodes what came out. */
function again(decode: (r: JuteReader, w: JuteWriter) => Again | undefined, body: Uint8Array): Again {
  const w = new JuteWriter(16);
  try {
    return decode(new JuteReader(body), w) ?? { bytes: w.copy() };
  } catch (error) {
    if (error instanceof JuteError) return MALFORMED;
    throw error;
  }
}

function connectRequestAgain(r: JuteReader, w: JuteWriter): undefined {
  encodeConnectRequest(w, decodeConnectRequest(r));
}

function connectResponseAgain(r: JuteReader, w: JuteWriter): undefined {
  encodeConnectResponse(w, decodeConnectResponse(r));
}

function requestAgain(r: JuteReader, w: JuteWriter): Again | undefined {
  const xid = r.int();
  const op = r.int();
  writeRequestHeader(w, xid, op);
  if (isReadOp(op)) {
    encodeReadRequest(w, decodeReadRequest(op, r));
    return undefined;
  }
  const record = decodeRequestBody(op, r.buf.subarray(r.pos, r.end));
  if (record.op === Op.error) return { refused: record.err };
  encodeRequestBody(w, record);
  return undefined;
}

const BODIES: Readonly<Record<number, (r: JuteReader, w: JuteWriter) => void>> = {
  [Op.create]: (r, w) => w.string(r.text()),
  [Op.sync]: (r, w) => w.string(r.text()),
  [Op.getAllChildrenNumber]: (r, w) => w.int(r.int()),
  [Op.addWatch]: (r, w) => w.int(r.int()),
  [Op.exists]: (r, w) => writeStat(w, readStat(r)),
  [Op.setData]: (r, w) => writeStat(w, readStat(r)),
  [Op.setAcl]: (r, w) => writeStat(w, readStat(r)),
  [Op.getEphemerals]: (r, w) => writeNames(w, readNames(r)),
  [Op.getChildren]: (r, w) => writeNames(w, readNames(r)),
  [Op.multi]: (r, w) => writeMultiResults(w, readMultiResults(r)),
  [Op.multiRead]: (r, w) => writeMultiReadResults(w, readMultiReadResults(r)),
  [Op.whoAmI]: (r, w) => writeClientInfos(w, readIds(r)),
  [Op.create2]: createdAgain,
  [Op.createContainer]: createdAgain,
  [Op.createTtl]: createdAgain,
  [Op.getData]: (r, w) => {
    const { data, stat } = readDataAndStat(r);
    writeDataAndStat(w, data, stat);
  },
  [Op.getChildren2]: (r, w) => {
    const { children, stat } = readChildrenAndStat(r);
    writeNames(w, children);
    writeStat(w, stat);
  },
  [Op.getAcl]: (r, w) => {
    const { acl, stat } = readAclAndStat(r);
    writeAclAndStat(w, acl, stat);
  },
};

function createdAgain(r: JuteReader, w: JuteWriter): void {
  const { path, stat } = readPathAndStat(r);
  writePathAndStat(w, path, stat);
}

/** `op` is the operation that the reply answers. */
function replyAgain(op: number, r: JuteReader, w: JuteWriter): undefined {
  const { xid, zxid, err } = readReplyHeader(r);
  writeReplyHeader(w, xid, zxid, err);
  if (xid === Xid.notification) {
    const { type, state, path } = decodeWatcherEvent(r);
    encodeWatcherEvent(w, type, state, path);
  } else if (err === 0) {
    BODIES[op]?.(r, w);
  }
}

/** Every frame of a capture with the operation that a reply answers, known by the requests of its connection. */
function* exchanges(rows: readonly ClientRow[]): Generator<[row: ClientRow, op: number]> {
  const ops = new Map<string, number>();
  for (const row of rows) {
    const xid = row.decoded.header?.xid;
    const key = `${row.conn} ${xid}`;
    if (row.decoded.kind === 'Request') ops.set(key, row.decoded.header.type);
    yield [row, ops.get(key) ?? 0];
  }
}

/** What the server answered to each request, by connection and xid. */
function answers(rows: readonly ClientRow[]): Map<string, number> {
  const errs = new Map<string, number>();
  for (const { conn, decoded } of rows)
    if (decoded.kind === 'Reply') errs.set(`${conn} ${decoded.header.xid}`, decoded.header.err);
  return errs;
}

function frameAgain(row: ClientRow, op: number, body: Uint8Array): Again {
  switch (row.decoded.kind) {
    case 'Request':
      return again(requestAgain, body);
    case 'ConnectResponse':
      return again(connectResponseAgain, body);
    case 'Reply':
    case 'WatcherEvent':
      return again((r, w) => replyAgain(op, r, w), body);
    default:
      return again(connectRequestAgain, body);
  }
}

describe.each(['client-session.jsonl', 'edge-cversion-overflow.jsonl'])('%s', (file) => {
  const rows = clientRows(file);
  const errs = answers(rows);
  const results = [...exchanges(rows)].map(([row, op]) => {
    const frame = fromHex(row.frame);
    return { row, body: frame.subarray(4), result: frameAgain(row, op, frame.subarray(4)) };
  });

  it('has frames of both directions', () => {
    expect(new Set(rows.map((row) => row.dir))).toEqual(new Set(['c2s', 's2c']));
  });

  it('decodes and encodes every frame to the same bytes', () => {
    for (const { row, body, result } of results) {
      // The leader's own request (docs/internals/protocol/versions.md): its body is the bytes of a path, whatever a
      // client puts there.
      if ('refused' in result || row.decoded.op === 'deleteContainer') continue;
      // Data after a complete body is not kept (docs/internals/protocol/encoding.md); an ErrorResponse of addWatch is
      // known here and not to the capture's reader.
      const ignored = row.step === 'raw: trailing bytes after body' ? fromHex(row.decoded.trailing ?? '') : fromHex('');
      expect(`${row.seq} ${toHex(result.bytes)}`).toBe(
        `${row.seq} ${toHex(body.subarray(0, body.length - ignored.length))}`,
      );
    }
  });

  it('refuses what the server refused, and nothing else', () => {
    const refused = results.flatMap(({ row, result }) =>
      'refused' in result ? [[row.seq, row.step, result.refused]] : [],
    );
    const expected = rows.flatMap((row) => {
      if (row.decoded.kind === 'malformed first frame' && row.frame.length < 2 * (4 + 28))
        return [[row.seq, row.step, Err.marshallingError]];
      if (row.decoded.kind !== 'Request') return [];
      const err = errs.get(`${row.conn} ${row.decoded.header.xid}`);
      if (err === Err.marshallingError) return [[row.seq, row.step, err]];
      // Unknown operations, which close the connection.
      if (row.decoded.op === '?') return [[row.seq, row.step, Err.marshallingError]];
      // 3.8.0 never answers a check outside a multi and corrupts its log with it
      // (docs/internals/protocol/transactions.md).
      return row.decoded.op === 'check' ? [[row.seq, row.step, Err.unimplemented]] : [];
    });
    expect(refused).toEqual(expected);
  });

  it('finds the fields that the capture names', () => {
    for (const { row, body } of results) {
      const r = new JuteReader(asBytes(body));
      const { decoded } = row;
      if (decoded.kind === 'ConnectRequest') {
        const record = decodeConnectRequest(r);
        expect(record).toMatchObject({
          timeout: decoded.timeOut,
          readOnly: typeof decoded.readOnly === 'boolean' ? decoded.readOnly : null,
        });
        expect([formatZxid(record.sessionId), formatZxid(record.lastZxidSeen)]).toEqual([
          decoded.sessionId,
          decoded.lastZxidSeen,
        ]);
      } else if (decoded.kind === 'WatcherEvent') {
        readReplyHeader(r);
        expect(decodeWatcherEvent(r)).toEqual({
          type: decoded.body.type,
          state: decoded.body.state,
          path: decoded.body.path,
        });
      } else if (decoded.op === 'getData' && decoded.kind === 'Reply' && decoded.body !== undefined) {
        readReplyHeader(r);
        const { stat } = readDataAndStat(r);
        const { czxid, mtime, version, cversion, dataLength, numChildren } = decoded.body.stat;
        expect(stat).toMatchObject({ mtime: Number(mtime), version, cversion, dataLength, numChildren });
        expect(formatZxid(stat.czxid)).toBe(czxid);
      }
    }
  });
});

it('a client may change the ACL that it was sent', () => {
  const w = new JuteWriter();
  writeAclAndStat(w, OPEN_ACL, statOf(new Int32Array(STAT_WORDS), 0, 0, 0));
  const [first, second] = [0, 0].map(() => readAclAndStat(new JuteReader(w.copy())).acl as Acl[]);
  first[0] = Object.assign(first[0], { perms: Perms.READ });
  first.push({ perms: Perms.ALL, scheme: 'auth', id: '' });
  expect(second).toEqual([{ perms: Perms.ALL, scheme: 'world', id: 'anyone' }]);
});

describe('malformed bodies', () => {
  const refuses = (op: number, write: (w: JuteWriter) => void) => {
    const w = new JuteWriter();
    write(w);
    if (!isReadOp(op)) throw new Error(`operation ${op} is no read`);
    expect(() => decodeReadRequest(op, new JuteReader(w.view()))).toThrow(JuteError);
  };

  it('an unknown watch kind or mode', () => {
    for (const kind of [0, 6, -1]) {
      refuses(Op.checkWatches, (w) => {
        w.string('/a');
        w.int(kind);
      });
      refuses(Op.removeWatches, (w) => {
        w.string('/a');
        w.int(kind);
      });
    }
    refuses(Op.addWatch, (w) => {
      w.string('/a');
      w.int(2);
    });
  });

  it('a null path, a null list, a null path in a list, a list that is too long', () => {
    refuses(Op.getAcl, (w) => w.string(null));
    refuses(Op.setWatches, (w) => {
      w.longNumber(0);
      w.int(0);
      w.int(-1);
      w.int(0);
    });
    refuses(Op.setWatches, (w) => {
      w.longNumber(0);
      w.int(1);
      w.string(null);
      w.int(0);
      w.int(0);
    });
    refuses(Op.setWatches2, (w) => {
      w.longNumber(0);
      w.int(0);
      w.int(0);
      w.int(0);
    });
    refuses(Op.setWatches, (w) => {
      w.longNumber(0);
      w.int(0x7fffffff);
    });
  });

  it('another operation in a multiRead', () => {
    refuses(Op.multiRead, (w) => {
      w.int(Op.exists);
      w.bool(false);
      w.int(-1);
      w.string('/a');
      w.bool(false);
    });
  });

  it('results of unknown types', () => {
    const w = new JuteWriter();
    w.int(99);
    w.bool(false);
    w.int(0);
    expect(() => readMultiResults(new JuteReader(w.view()))).toThrow(JuteError);
    expect(() => readMultiReadResults(new JuteReader(w.view()))).toThrow(JuteError);
  });
});
