import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { freePortRanges, freePorts } from '../../../examples/support/ports.ts';
import { bundle } from '../../support/bundle.ts';
import { RunningChild, runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually } from '../../support/waiting.ts';
import { BUCKET, credentials, localStore, PREFIX } from './local-store.ts';

/* Runs examples/s3-store.ts against `rclone serve s3` on loopback. */

const RCLONE = process.env.RCLONE ?? 'rclone';
if (runChildSync(RCLONE, ['version'], { mayFail: true }).code !== 0)
  throw new Error('put rclone on the PATH or name it in RCLONE: `micromamba create -p DIR -c conda-forge rclone`');

const MB = 1_000_000;
/** These sort before the entries of a fleet, which are therefore on the second page. */
const FILLERS = Array.from({ length: 1100 }, (_, i) => `0-${String(i).padStart(4, '0')}`);
const program = fileURLToPath(await bundle(new URL('./instance.ts', import.meta.url)));

async function startBucket() {
  const root = temporaryDirectory('s3');
  mkdirSync(join(root, BUCKET, PREFIX, 'old'), { recursive: true });
  for (const name of [...FILLERS, 'old/entry', '../outside']) writeFileSync(join(root, BUCKET, PREFIX, name), 'x');
  const [port] = await freePorts(1);
  const key = `${credentials.accessKeyId},${credentials.secretAccessKey}`;
  const args = ['serve', 's3', root, '--addr', `127.0.0.1:${port}`, '--auth-key', key, '--config', ''];
  const bucket = {
    port,
    store: localStore(port),
    server: undefined as RunningChild,
    async start(): Promise<void> {
      bucket.server = new RunningChild(RCLONE, args);
      await bucket.server.says(/Starting s3 server/, 'output');
    },
  };
  onTestFinished(bucket.store.close);
  await bucket.start();
  return bucket;
}

/** Starts three instances on empty disks. The first one writes `orders` znodes of half a megabyte. */
async function startFleet(bucketPort: number, orders = 0) {
  const ports = await freePortRanges(3, 3);
  const discover = ports.map((port) => `127.0.0.1:${port}`);
  const instances = ports.map((port, i) => {
    const options = { host: '127.0.0.1', port, discover, dataDir: temporaryDirectory('data') };
    const settings = JSON.stringify({ ...options, bucketPort, orders: i === 0 ? orders : 0 });
    return new RunningChild(process.execPath, [program, settings]);
  });
  const output = () => instances.map((one) => one.output).join('');
  const count = (pattern: RegExp) => output().match(new RegExp(pattern, 'g'))?.length ?? 0;
  onTestFinished(() => console.log(output()));
  /** Waits for one more line with this pattern, and fails if an instance ends. */
  async function logs(pattern: RegExp, before = count(pattern)): Promise<void> {
    await eventually(`${pattern}`, () => {
      expect(instances.filter((one) => !one.isRunning)).toEqual([]);
      return count(pattern) > before;
    });
  }
  const dataOf = async (one: RunningChild) => (await one.says(/has \d+ orders.*/, 'stdout', 120_000))[0];
  return { instances, logs, dataOf };
}

/** Yields `bytes` in pieces, and calls `midway` after more than one part. */
async function* piecesOf(bytes: Uint8Array, midway = (): unknown => undefined) {
  for (let at = 0; at < bytes.length; at += MB) {
    if (at === 12 * MB) await midway();
    yield bytes.subarray(at, at + MB);
  }
}

test('lists all pages without the prefix, and rejects if the bucket is missing or down', async () => {
  const { store, port, server } = await startBucket();
  expect([...(await store.list())].sort()).toEqual(FILLERS);
  const missing = localStore(port, 'missing');
  onTestFinished(missing.close);
  await expect(missing.list()).rejects.toMatchObject({ name: 'NoSuchBucket' });
  await server.stop();
  await expect(store.list()).rejects.toThrow();
});

test.for([1, 9 * MB, 30 * MB])('replaces, reads and removes an entry of %i bytes', async (size) => {
  const { store } = await startBucket();
  const bytes = randomBytes(size);
  await store.write(FILLERS[0], piecesOf(bytes));
  expect(bytes.equals(await buffer(await store.read(FILLERS[0])))).toBe(true);
  await store.remove(FILLERS[0]);
  await expect(store.read(FILLERS[0])).rejects.toMatchObject({ name: 'NoSuchKey' });
});

test('an upload whose data or bucket fails leaves no entry', async () => {
  const { store, server, start } = await startBucket();
  const upload = (midway) => store.write('entry', piecesOf(randomBytes(30 * MB), midway));
  await expect(upload(() => Promise.reject(new Error('abandoned')))).rejects.toThrow('abandoned');
  await expect(upload(() => server.stop())).rejects.toThrow();
  await start();
  expect(await store.list()).not.toContain('entry');
});

test('a download that is cut off fails', async () => {
  const { store, server } = await startBucket();
  await store.write('entry', piecesOf(randomBytes(30 * MB)));
  async function download(): Promise<void> {
    for await (const _ of await store.read('entry')) await server.stop();
  }
  await expect(download()).rejects.toThrow('aborted');
});

test('a fleet backs up 30 MB, outlives an outage, loses every disk, and is restored after another outage', async () => {
  const bucket = await startBucket();
  const first = await startFleet(bucket.port, 60);
  const data = await first.dataOf(first.instances[0]);
  expect(data).toMatch(/^has 60 /);
  const backedUp = /wrote the backup \S+ \(30\d{6} bytes\)/;
  await first.logs(backedUp, 0);
  await bucket.server.stop();
  await first.logs(/a backup has failed.*ECONN/, 0);
  await bucket.start();
  await first.logs(backedUp);
  await Promise.all([...first.instances, bucket.server].map((one) => one.stop()));

  const second = await startFleet(bucket.port);
  await second.logs(/cannot list the backups/, 0);
  await bucket.start();
  expect(await Promise.all(second.instances.map(second.dataOf))).toEqual([data, data, data]);
  await second.logs(backedUp, 0);
});

test.for([
  ['is down', 'SIGKILL', /a backup has failed/],
  ['hangs', 'SIGSTOP', /waiting for the store of backups/],
] as const)('the processes end after their shutdown while the bucket %s', async ([, signal, line]) => {
  const bucket = await startBucket();
  const { instances, logs, dataOf } = await startFleet(bucket.port, 20);
  await Promise.all(instances.map(dataOf));
  await logs(/wrote the backup/, 0);
  bucket.server.kill(signal);
  await logs(line, 0);
  for (const one of instances) one.kill('SIGTERM');
  // Without `close`, the three attempts of a request that hangs would take a minute.
  for (const one of instances) expect(await one.ended(30_000)).toMatchObject({ code: 0, signal: null });
});
