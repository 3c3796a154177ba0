import Long from 'long';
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

export const hello = (): Buffer =>
  frame((w) =>
    encodeConnectRequest(w, {
      protocolVersion: 0,
      lastZxidSeen: Long.UZERO,
      timeout: 40_000,
      sessionId: Long.UZERO,
      password: new Uint8Array(16),
      readOnly: false,
    }),
  );

export const create = (path: string): Buffer =>
  frame((w) => {
    writeRequestHeader(w, 0, 1);
    encodeRequestBody(w, { op: 1, path, data: octetsFromText('x'), acl: OPEN, flags: 0, ttl: 0 });
  });

export const set = (path: string, size: number): Buffer =>
  frame((w) => {
    writeRequestHeader(w, 0, 5);
    encodeRequestBody(w, { op: 5, path, data: octetsFromText('x'.repeat(size)), version: -1 });
  });

export const get = (path: string): Buffer =>
  frame((w) => {
    writeRequestHeader(w, 0, 4);
    encodeReadRequest(w, { op: 4, path, watch: false });
  });
