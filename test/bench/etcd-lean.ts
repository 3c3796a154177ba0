import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from 'node:http2';
import { type Operations, VALUE } from './versus-work.ts';

/* A client of etcd that does as little as possible: gRPC over node:http2, with requests that are encoded once. */

const LEASE_ID = 1;
/** Longer than any run, so the lease needs no renewal, in s. */
const LEASE_TTL = 3600;
/** A gRPC message starts with a flag for compression and its length. */
const PREFIX = 5;

const varint = (n: number): number[] => (n < 128 ? [n] : [(n & 127) | 128, ...varint(n >>> 7)]);

/** A protobuf field. Numbers are varints. Strings and nested messages are length-delimited. */
function field(number: number, value: number | string | number[]): number[] {
  if (typeof value === 'number') return [number << 3, ...varint(value)];
  const bytes = typeof value === 'string' ? [...Buffer.from(value)] : value;
  return [(number << 3) | 2, ...varint(bytes.length), ...bytes];
}

/** A message from its fields, by their numbers in etcd's `rpc.proto`. */
const message = (fields: Record<number, number | string | number[]>): number[] =>
  Object.entries(fields).flatMap(([number, value]) => field(Number(number), value));

/** Returns a function that makes one unary call and resolves with the response message. */
function method(session: ClientHttp2Session, name: string, request: number[]): () => Promise<Buffer> {
  const headers = {
    ':method': 'POST',
    ':path': `/etcdserverpb.${name}`,
    'content-type': 'application/grpc',
    te: 'trailers',
  };
  const body = Buffer.from([...new Uint8Array(PREFIX), ...request]);
  body.writeUInt32BE(request.length, 1);
  return () =>
    new Promise((resolve, reject) => {
      const chunks: Buffer[] = [];
      let status: IncomingHttpHeaders = {};
      // An error without a message has its status in the headers.
      const keep = (received: IncomingHttpHeaders): void => {
        status = received;
      };
      session
        .request(headers)
        .on('response', keep)
        .on('trailers', keep)
        .on('data', (chunk: Buffer) => chunks.push(chunk))
        .on('error', reject)
        .on('end', () => {
          if (status['grpc-status'] === '0') resolve(Buffer.concat(chunks).subarray(PREFIX));
          else reject(new Error(`${name} failed with status ${status['grpc-status']}: ${status['grpc-message']}`));
        })
        .end(body);
    });
}

/** `TxnResponse.succeeded` follows the header, whose length fits into one byte. It is omitted if it is false. */
const hasSucceeded = (response: Buffer): boolean => response[2 + response[1]] === 2 << 3;

/**
 * The lock takes two writes, like the mutex of etcd's Go client: a transaction that creates a key under a long-lived
 * lease and reads the oldest contender, and a deletion.
 */
export async function leanEtcdClient(url: string): Promise<Operations> {
  const session = connect(url);
  await method(session, 'Lease/LeaseGrant', message({ 1: LEASE_TTL, 2: LEASE_ID }))();
  const contender = `mutex/${LEASE_ID}`;
  const isAbsent = message({ 2: 1, 3: contender, 5: 0 });
  const create = message({ 2: message({ 1: contender, 3: LEASE_ID }) });
  const readOldest = message({ 1: message({ 1: 'mutex/', 2: 'mutex0', 3: 1, 5: 1, 6: 2 }) });
  const acquire = method(session, 'KV/Txn', [...field(1, isAbsent), ...field(2, create), ...field(2, readOldest)]);
  const release = method(session, 'KV/DeleteRange', message({ 1: contender }));
  const range = method(session, 'KV/Range', message({ 1: 'key' }));
  return {
    write: method(session, 'KV/Put', message({ 1: 'key', 2: VALUE })),
    async read() {
      const response = await range();
      const start = response.indexOf(VALUE);
      return start === -1 ? null : response.toString('utf8', start, start + VALUE.length);
    },
    async lock() {
      if (!hasSucceeded(await acquire())) throw new Error('the lock is not free');
      await release();
    },
  };
}
