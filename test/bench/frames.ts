import Long from 'long';
import { Op } from '../../src/base/model/codes.ts';
import { octetsFromText } from '../../src/base/util/bytes.ts';
import { encodeConnectRequest } from '../../src/io/wire/client-connect.ts';
import { encodeReadRequest, writeRequestHeader } from '../../src/io/wire/client-requests.ts';
import { JuteWriter } from '../../src/io/wire/jute.ts';
import { encodeRequestBody } from '../../src/io/wire/requests.ts';

/* Requests of ZooKeeper's client protocol as they go over the network. Their number stands at {@link XID}. */

const OPEN = [{ perms: 31, scheme: 'world', id: 'anyone' }];
export const XID = 4;

const frame = (write: (w: JuteWriter) => void): Buffer => {
  const w = new JuteWriter(256);
  w.int(0);
  write(w);
  w.setInt(0, w.pos - 4);
  return Buffer.from(w.copy());
};

export interface Credentials {
  readonly sessionId: Long;
  readonly password: Uint8Array;
}

const NO_SESSION: Credentials = { sessionId: Long.UZERO, password: new Uint8Array(16) };

export const hello = (session = NO_SESSION): Buffer =>
  frame((w) =>
    encodeConnectRequest(w, {
      protocolVersion: 0,
      lastZxidSeen: Long.UZERO,
      timeout: 40_000,
      readOnly: false,
      ...session,
    }),
  );

const write = (request: Parameters<typeof encodeRequestBody>[1]): Buffer =>
  frame((w) => {
    writeRequestHeader(w, 0, request.op);
    encodeRequestBody(w, request);
  });

const read = (request: Parameters<typeof encodeReadRequest>[1]): Buffer =>
  frame((w) => {
    writeRequestHeader(w, 0, request.op);
    encodeReadRequest(w, request);
  });

const creation = (path: string, flags: number): Buffer =>
  write({ op: Op.create, path, data: octetsFromText('x'), acl: OPEN, flags, ttl: 0 });

const change = (path: string, size: number) =>
  ({ op: Op.setData, path, data: octetsFromText('x'.repeat(size)), version: -1 }) as const;

export const create = (path: string): Buffer => creation(path, 0);
export const createEphemeral = (path: string): Buffer => creation(path, 1);
export const createSequential = (prefix: string): Buffer => creation(prefix, 2);
export const set = (path: string, size: number): Buffer => write(change(path, size));
export const setAll = (paths: readonly string[]): Buffer =>
  write({ op: Op.multi, ops: paths.map((path) => change(path, 1)) });
export const closeSession = (): Buffer => write({ op: Op.closeSession });
export const get = (path: string): Buffer => read({ op: Op.getData, path, watch: false });
export const list = (path: string): Buffer => read({ op: Op.getChildren2, path, watch: false });

/** Sets watches on the data of existing znodes, as a client does when it has reconnected. */
export const watchAll = (data: readonly string[]): Buffer =>
  read({
    op: Op.setWatches,
    since: Long.MAX_VALUE.toUnsigned(),
    lists: { data, exist: [], child: [], persistent: [], persistentRecursive: [] },
  });
