import { s3Store } from '../../../examples/s3-store.ts';

export const [BUCKET, PREFIX] = ['bucket', 'backups/'];
export const credentials = { accessKeyId: 'dummy', secretAccessKey: 'dummy-secret' };

/** The example's store for the server on this port of loopback. With these settings the SDK contacts nothing else. */
export const localStore = (port: number, bucket = BUCKET) =>
  s3Store(bucket, PREFIX, {
    endpoint: `http://127.0.0.1:${port}`,
    forcePathStyle: true,
    region: 'us-east-1',
    credentials,
  });
