import { createHash, getFips } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import type { Readable } from 'node:stream';
import { type CompletedPart, paginateListObjectsV2, S3, type S3ClientConfig } from '@aws-sdk/client-s3';
import type { BackupStore } from 'zab-ensemble';

/** S3 needs the length of each request in advance, so a large backup is sent in parts of this many bytes. */
const PART_SIZE = 8 << 20;

/** Yields parts of equal size, which Cloudflare R2 requires, and then a shorter one that can be empty. */
async function* partsOf(data: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  const pieces: Uint8Array[] = [];
  let room = PART_SIZE;
  for await (let piece of data) {
    while (piece.length >= room) {
      yield Buffer.concat([...pieces.splice(0), piece.subarray(0, room)]);
      piece = piece.subarray(room);
      room = PART_SIZE;
    }
    pieces.push(piece);
    room -= piece.length;
  }
  yield Buffer.concat(pieces);
}

/** The SDK takes any status of 2xx for a success, even with the page of a proxy or of a web console. */
const notS3 = (request: string): Error =>
  new Error(`the response to ${request} is not that of S3: check the endpoint, and any proxy before it`);

/**
 * Keeps a fleet's backups in a bucket, under a prefix such as `backups/`:
 *
 *     const store = s3Store('my-bucket', 'backups/', { region: 'eu-west-1' });
 *     const node = await createEnsembleNode({ ...options, backups: { to: store } });
 *     node.closed.finally(store.close);
 *
 * It must be allowed to list, get, put and delete objects, and to abort multipart uploads. Let a lifecycle rule of the
 * bucket remove incomplete uploads, because a process that ends during a backup leaves its parts behind.
 */
export function s3Store(Bucket: string, prefix: string, config: S3ClientConfig): BackupStore & { close(): void } {
  const client = new S3({
    // The fleet abandons a call that hangs, but only these timeouts free its connection.
    requestHandler: { connectionTimeout: 5000, socketTimeout: 20_000 },
    // Some services reject the SDK's default checksums. Every entry has its own, and is verified when it is read.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    ...config,
  });
  const closed = new AbortController();
  const options = { abortSignal: closed.signal };
  setMaxListeners(0, closed.signal);
  const objectOf = (name: string) => ({ Bucket, Key: prefix + name });
  // Object Lock needs a checksum with each upload. MD5 is the one that most services accept, but FIPS mode lacks it.
  const algorithm = getFips() ? ({ ChecksumAlgorithm: 'CRC32' } as const) : undefined;
  const checksumOf = (Body: Buffer) => algorithm ?? { ContentMD5: createHash('md5').update(Body).digest('base64') };

  // No method hides an error: a bucket that is unreachable must not look empty.
  return {
    async list() {
      const names: string[] = [];
      const query = { Bucket, Prefix: prefix, Delimiter: '/' };
      for await (const page of paginateListObjectsV2({ client }, query, options)) {
        if (!page.Name || (page.IsTruncated && !page.NextContinuationToken)) throw notS3('ListObjectsV2');
        for (const { Key = '' } of page.Contents ?? []) names.push(Key.slice(prefix.length));
      }
      return names;
    },

    async write(name, data) {
      const object = objectOf(name);
      const Parts: CompletedPart[] = [];
      let UploadId: string | undefined;
      try {
        for await (const Body of partsOf(data)) {
          const content = { ...object, Body, ...checksumOf(Body) };
          if (Parts.length === 0 && Body.length < PART_SIZE) {
            if (!(await client.putObject(content, options)).ETag) throw notS3('PutObject');
            return;
          }
          if (Body.length === 0) break;
          UploadId ??= (await client.createMultipartUpload({ ...object, ...algorithm }, options)).UploadId;
          if (!UploadId) throw notS3('CreateMultipartUpload');
          const PartNumber = Parts.length + 1;
          const { ETag, ChecksumCRC32 } = await client.uploadPart({ ...content, UploadId, PartNumber }, options);
          if (!ETag) throw notS3('UploadPart');
          Parts.push({ PartNumber, ETag, ...(algorithm && { ChecksumCRC32 }) });
        }
        const upload = { ...object, UploadId, MultipartUpload: { Parts } };
        if (!(await client.completeMultipartUpload(upload, options)).ETag) throw notS3('CompleteMultipartUpload');
      } catch (error) {
        if (UploadId !== undefined) client.abortMultipartUpload({ ...object, UploadId }, options).catch(() => {});
        throw error;
      }
    },

    async read(name) {
      const { Body, ETag, ContentType } = await client.getObject(objectOf(name), options);
      const stream = Body as Readable;
      // A static page has an ETag too. It would count as a corrupt backup, and a restore would take an older one.
      if (ETag && !ContentType?.startsWith('text/html')) return stream;
      stream.destroy();
      throw notS3('GetObject');
    },

    async remove(name) {
      const { $metadata } = await client.deleteObject(objectOf(name), options);
      if ($metadata.httpStatusCode !== 204) throw notS3('DeleteObject');
    },

    /** Ends the requests in flight, which would keep the process alive while the bucket hangs. */
    close() {
      closed.abort();
      client.destroy();
    },
  };
}
