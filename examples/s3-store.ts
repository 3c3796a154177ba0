import { setMaxListeners } from 'node:events';
import { type CompletedPart, paginateListObjectsV2, S3, type S3ClientConfig } from '@aws-sdk/client-s3';
import type { BackupStore } from 'zab-ensemble';

/** S3 needs the length of each request in advance, so a large backup is sent in parts of about this many bytes. */
const PART_SIZE = 8 << 20;

async function* partsOf(data: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  const pieces: Uint8Array[] = [];
  let size = 0;
  for await (const piece of data) {
    pieces.push(piece);
    size += piece.length;
    if (size < PART_SIZE) continue;
    yield Buffer.concat(pieces.splice(0));
    size = 0;
  }
  if (size > 0) yield Buffer.concat(pieces);
}

/**
 * Keeps a fleet's backups in a bucket, under a prefix such as `backups/`:
 *
 *     const store = s3Store('my-bucket', 'backups/', { region: 'eu-west-1' });
 *     const node = await createEnsembleNode({ ...options, backups: { to: store, restore: true } });
 *     node.closed.finally(store.close);
 *
 * It must be allowed to list, get, put and delete objects, and to abort multipart uploads. Let a lifecycle rule of the
 * bucket remove incomplete uploads, because a process that ends during a backup leaves its parts behind.
 */
export function s3Store(Bucket: string, prefix: string, config: S3ClientConfig): BackupStore & { close(): void } {
  const client = new S3({
    // The fleet abandons a call that hangs, but only these timeouts free its connection.
    requestHandler: { connectionTimeout: 5000, socketTimeout: 20_000 },
    // Every entry has its own checksums, and is verified when it is read.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    ...config,
  });
  const closed = new AbortController();
  const options = { abortSignal: closed.signal };
  setMaxListeners(0, closed.signal);
  const objectOf = (name: string) => ({ Bucket, Key: prefix + name });

  // No method hides an error: a bucket that is unreachable must not look empty.
  return {
    async list() {
      const names: string[] = [];
      for await (const page of paginateListObjectsV2({ client }, { Bucket, Prefix: prefix, Delimiter: '/' }, options))
        for (const { Key = '' } of page.Contents ?? []) names.push(Key.slice(prefix.length));
      return names;
    },

    async write(name, data) {
      const object = objectOf(name);
      const Parts: CompletedPart[] = [];
      let UploadId: string | undefined;
      try {
        for await (const Body of partsOf(data)) {
          if (Parts.length === 0 && Body.length < PART_SIZE)
            return await client.putObject({ ...object, Body }, options);
          UploadId ??= (await client.createMultipartUpload(object, options)).UploadId;
          const PartNumber = Parts.length + 1;
          const { ETag } = await client.uploadPart({ ...object, UploadId, PartNumber, Body }, options);
          Parts.push({ PartNumber, ETag });
        }
        return await client.completeMultipartUpload({ ...object, UploadId, MultipartUpload: { Parts } }, options);
      } catch (error) {
        if (UploadId !== undefined) client.abortMultipartUpload({ ...object, UploadId }, options).catch(() => {});
        throw error;
      }
    },

    read: async (name) => (await client.getObject(objectOf(name), options)).Body as AsyncIterable<Uint8Array>,

    remove: (name) => client.deleteObject(objectOf(name), options),

    /** Ends the requests in flight, which would keep the process alive while the bucket hangs. */
    close() {
      closed.abort();
      client.destroy();
    },
  };
}
