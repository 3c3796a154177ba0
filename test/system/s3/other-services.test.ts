import crypto, { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import type { AddressInfo } from 'node:net';
import { delimiter, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { crc32 } from 'node:zlib';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { StoreClient } from '../../../src/operations/archive/store/store-client.ts';
import { systemClock } from '../../../src/seams/system-clock.ts';
import { readText, root } from '../../repo/files.ts';
import { runChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { BUCKET, localStore, PREFIX } from './local-store.ts';

/* Runs examples/s3-store.ts against a server on loopback that has the rules and the faults which rclone lacks. */

const PART = 8 << 20;

type Reply = readonly [status: number, body?: string, headers?: OutgoingHttpHeaders];

const listing = (key: string, rest: string): Reply => [
  200,
  `<ListBucketResult><Name>${BUCKET}</Name><Contents><Key>${PREFIX}${key}</Key></Contents>${rest}</ListBucketResult>`,
];

/** Google Cloud Storage labels an empty response as HTML. */
const STORED: Reply = [200, '', { etag: '"1"', 'content-type': 'text/html; charset=UTF-8' }];
const REPLIES = {
  ListObjectsV2: listing('a', '<IsTruncated>true</IsTruncated><NextContinuationToken>2</NextContinuationToken>'),
  NextPage: listing('b', '<IsTruncated>false</IsTruncated>'),
  PutObject: STORED,
  CreateMultipartUpload: [200, '<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>'],
  UploadPart: STORED,
  CompleteMultipartUpload: [200, '<CompleteMultipartUploadResult><ETag>"1"</ETag></CompleteMultipartUploadResult>'],
  GetObject: [200, 'content', { etag: '"1"' }],
  DeleteObject: [204],
} satisfies Record<string, Reply>;

type Operation = keyof typeof REPLIES;

function operationOf(method: string, query: URLSearchParams): Operation {
  if (query.has('list-type')) return query.has('continuation-token') ? 'NextPage' : 'ListObjectsV2';
  if (method === 'POST') return query.has('uploads') ? 'CreateMultipartUpload' : 'CompleteMultipartUpload';
  if (method === 'PUT') return query.has('partNumber') ? 'UploadPart' : 'PutObject';
  return method === 'GET' ? 'GetObject' : 'DeleteObject';
}

/** Records the requests, and responds as S3 does, except with `faults`. */
async function startService(faults: Partial<Record<Operation, Reply>> = {}) {
  const requests: { operation: Operation; headers: IncomingHttpHeaders; body: Buffer }[] = [];
  const server = createServer(async (request, response) => {
    const operation = operationOf(request.method, new URL(request.url, 'http://localhost').searchParams);
    requests.push({ operation, headers: request.headers, body: await buffer(request) });
    const [status, body, headers]: Reply = faults[operation] ?? REPLIES[operation];
    const checksum = request.headers['x-amz-checksum-crc32'];
    response.writeHead(status, { ...headers, ...(checksum && { 'x-amz-checksum-crc32': checksum }) }).end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const store = localStore(port);
  onTestFinished(() => {
    store.close();
    server.close().closeAllConnections();
  });
  const received = (...operations: Operation[]) => requests.filter(({ operation }) => operations.includes(operation));
  return { port, store, received };
}

/** Yields pieces whose sizes repeat `sizes`. */
async function* piecesOf(bytes: Uint8Array, sizes = [999_983, 70_001, 0, 1_500_007]) {
  for (let at = 0, i = 0; at < bytes.length; i++) yield bytes.subarray(at, (at += sizes[i % sizes.length]));
}

test.for([
  { size: 0, parts: [0] },
  { size: PART - 1, parts: [PART - 1] },
  { size: PART, parts: [PART] },
  { size: 2 * PART, parts: [PART, PART] },
  { size: 3 * PART + 1, parts: [PART, PART, PART, 1] },
  { size: 2 * PART + 1, pieces: [3 * PART], parts: [PART, PART, 1] },
])('all parts but the last have the same size, as Cloudflare R2 requires: $parts', async ({ size, pieces, parts }) => {
  const { store, received } = await startService();
  const bytes = randomBytes(size);
  await store.write('entry', piecesOf(bytes, pieces));
  const bodies = received(size < PART ? 'PutObject' : 'UploadPart').map(({ body }) => body);
  expect(bodies.map(({ length }) => length)).toEqual(parts);
  expect(bytes.equals(Buffer.concat(bodies))).toBe(true);
});

describe('each upload has one checksum, as Object Lock requires', () => {
  const checksumsIn = (headers: IncomingHttpHeaders) =>
    Object.entries(headers).filter(([name]) => /^(content-md5|x-amz-checksum-)/.test(name));

  async function upload() {
    const { store, received } = await startService();
    for (const size of [10, PART + 10]) await store.write('entry', piecesOf(randomBytes(size)));
    const uploads = received('PutObject', 'UploadPart');
    expect(uploads).toHaveLength(3);
    return { uploads, start: received('CreateMultipartUpload')[0], end: received('CompleteMultipartUpload')[0] };
  }

  test('it is MD5', async () => {
    const { uploads, start } = await upload();
    for (const { headers, body } of uploads)
      expect(checksumsIn(headers)).toEqual([['content-md5', createHash('md5').update(body).digest('base64')]]);
    expect(checksumsIn(start.headers)).toEqual([]);
  });

  test('it is CRC32 in FIPS mode', async () => {
    const getFips = vi.spyOn(crypto, 'getFips').mockReturnValue(1);
    syncBuiltinESMExports();
    onTestFinished(() => {
      getFips.mockRestore();
      syncBuiltinESMExports();
    });
    const { uploads, start, end } = await upload();
    const sums = uploads.map(({ body }) =>
      Buffer.from(crc32(body).toString(16).padStart(8, '0'), 'hex').toString('base64'),
    );
    expect(uploads.map(({ headers }) => checksumsIn(headers))).toEqual(
      sums.map((sum) => [['x-amz-checksum-crc32', sum]]),
    );
    expect(checksumsIn(start.headers)).toEqual([['x-amz-checksum-algorithm', 'CRC32']]);
    expect(String(end.body).match(/(?<=<ChecksumCRC32>)[^<]+/g)).toEqual(sums.slice(1));
  });
});

describe('a status of 200 that is not from S3 rejects', () => {
  const html = '<!doctype html><html><body><div id="root"></div></body></html>';
  const page: Reply = [200, html, { 'content-type': 'text/html' }];
  const writeParts = (store) => store.write('entry', piecesOf(randomBytes(PART)));
  const CALLS = {
    ListObjectsV2: (store) => store.list(),
    NextPage: (store) => store.list(),
    PutObject: (store) => store.write('entry', piecesOf(randomBytes(10))),
    CreateMultipartUpload: writeParts,
    UploadPart: writeParts,
    CompleteMultipartUpload: writeParts,
    GetObject: async (store) => buffer(await store.read('entry')),
    DeleteObject: (store) => store.remove('entry'),
  };

  test.for<[Operation, string, Reply]>([
    ...Object.keys(CALLS).map((operation): [Operation, string, Reply] => [operation as Operation, 'a page', page]),
    ['ListObjectsV2', 'no body', [200]],
    ['ListObjectsV2', 'a list of buckets', [200, '<ListAllMyBucketsResult><Buckets/></ListAllMyBucketsResult>']],
    ['ListObjectsV2', 'a truncated listing without a token', listing('a', '<IsTruncated>true</IsTruncated>')],
    ['GetObject', 'plain text', [200, 'OK']],
    ['GetObject', 'a page with an ETag', [200, html, { 'content-type': 'text/html; charset=utf-8', etag: '"1"' }]],
  ])('%s gets %s', async ([operation, , reply]) => {
    await CALLS[operation]((await startService()).store);
    const { store } = await startService({ [operation]: reply });
    const request = operation === 'NextPage' ? 'ListObjectsV2' : operation;
    await expect(CALLS[operation](store)).rejects.toThrow(`the response to ${request} is not that of S3`);
  });
});

test.for<[string, Reply]>([
  ['UnknownError (Unknown, HTTP 403)', [403]],
  ['UnknownError (AccessDenied, HTTP 403)', [403, '<Error><Code>AccessDenied</Code></Error>']],
  ['UnknownError (Unknown, HTTP 502)', [502, '<html><body>Bad Gateway</body></html>']],
])('a fleet reports a failure without a message as %s', async ([message, reply]) => {
  const { store } = await startService({ ListObjectsV2: reply });
  await expect(new StoreClient(store, systemClock(), () => {}, undefined).list()).rejects.toMatchObject({ message });
});

test('a service with the store runs as a bundle with the banner of the guide to bundling', async () => {
  const { port } = await startService();
  const cwd = temporaryDirectory('bundle');
  const program = `import { localStore } from ${JSON.stringify(join(root, 'test/system/s3/local-store.ts'))};
    const store = localStore(${port});
    console.log((await store.list()).join());
    store.close();`;
  writeFileSync(join(cwd, 'service.ts'), program);
  const [banner] = /--banner:js=".*?"/.exec(readText('docs/guides/bundling.md'))!;
  const command = `esbuild service.ts --bundle --platform=node --format=esm --outfile=service.mjs ${banner}`;
  const PATH = [join(root, 'node_modules/.bin'), process.env.PATH].join(delimiter);
  await runChild('sh', ['-c', command], { cwd, env: { ...process.env, PATH } });
  expect((await runChild(process.execPath, ['service.mjs'], { cwd })).stdout).toBe('a,b\n');
});
