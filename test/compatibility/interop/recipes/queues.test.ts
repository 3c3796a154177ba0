import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { connect, type Session } from 'zab-ensemble';
import { Queue, text } from 'zab-ensemble/recipes';
import { RunningChild } from '../../../support/children.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually, passes } from '../../../support/waiting.ts';
import { requirePackages } from '../apache.ts';
import { allServe, apacheAlone, type RunningEnsemble } from '../matrix/servers.ts';

/* Our queue and kazoo's LockingQueue at one path of an Apache ZooKeeper server. */

const SCRIPT = join(import.meta.dirname, 'kazoo_queue.py');

const dir = temporaryDirectory('queue');
let ensemble: RunningEnsemble;
let session: Session;

/** A process with kazoo. */
class KazooClient {
  readonly child: RunningChild;
  readonly elements: string[] = [];

  constructor(path: string, ...task: string[]) {
    const args = [SCRIPT, `127.0.0.1:${ensemble.ports[0]}`, path, ...task];
    this.child = new RunningChild('/usr/bin/python3', args, { diesWithParent: true });
    createInterface({ input: this.child.process.stdout! }).on('line', (line) => this.elements.push(line));
  }

  /** Lets it finish. */
  async finish(): Promise<void> {
    this.child.process.stdin?.end();
    const { code, stderr } = await this.child.closed;
    expect(code, stderr).toBe(0);
  }
}

beforeAll(async () => {
  requirePackages('/usr/bin/python3', '/usr/lib/python3/dist-packages/kazoo');
  ensemble = await apacheAlone(dir);
  await allServe(ensemble.servers);
  session = await connect(`127.0.0.1:${ensemble.ports[0]}`, { timeout: 10_000 });
});

afterAll(async () => {
  await session?.close();
  await ensemble?.stop();
});

test('elements from both libraries are consumed in a single order', async () => {
  const queue = new Queue(session, '/order', { codec: text });
  await new KazooClient('/order', 'put', '100=c', '5=a').finish();
  await queue.put('b', { priority: 5 });
  await queue.put('d');
  expect((await queue.takeAll(10)).map(({ value }) => value)).toEqual(['a', 'b', 'c', 'd']);
});

test('kazoo finishes an element that has failed at a worker', async () => {
  const queue = new Queue(session, '/retried', { codec: text });
  const stop = new AbortController();
  queue.on('failed', () => stop.abort());
  await queue.put('flaky');
  await queue.work(() => Promise.reject(new Error('broken')), { signal: stop.signal, backoff: () => 0 });
  const delivery = await queue.take();
  expect(delivery.id).toMatch(/^entry-100-\d{11}$/);
  await delivery.release();
  const kazoo = new KazooClient('/retried', 'work');
  await eventually(
    'kazoo takes the elements',
    passes(() => expect(kazoo.elements).toEqual(['flaky'])),
    { timeout: 20_000 },
  );
  await kazoo.finish();
  expect(await queue.counts()).toEqual({ entries: 0, taken: 0, delayed: 0, setAside: 0 });
});

test('a long queue shows the urgent element of kazoo at once', async () => {
  const queue = new Queue(session, '/long', { codec: text });
  await queue.putAll(Array(500).fill('plain'));
  await queue.run(() => {});
  await new KazooClient('/long', 'put', '5=urgent').finish();
  expect(await queue.run(({ value }) => value)).toBe('urgent');
});

test('each element is finished once, also that of a consumer that was killed', async () => {
  const queue = new Queue(session, '/shared', { codec: text, limit: 50 });
  const [dying, ...workers] = ['hold', 'work', 'work'].map((task) => new KazooClient('/shared', task));
  const values: string[] = [];
  const own: string[] = [];
  /** Finishes an element, unless the others have them all. */
  const tryOne = async () => {
    const work = queue.run(({ value }) => own.push(value), { timeout: 1000 });
    await work.catch((error) => expect(error).toMatchObject({ code: 'OPERATION_TIMEOUT' }));
  };
  while (own.length === 0 || [dying, ...workers].some(({ elements }) => elements.length === 0)) {
    const next = [1, 2].map((n) => `${values.length + n}`);
    values.push(...next);
    await queue.putAll(next);
    await tryOne();
  }
  dying.child.kill('SIGKILL');
  while ((await queue.counts()).entries > 0) await tryOne();
  await Promise.all(workers.map((worker) => worker.finish()));
  expect(own.length).toBeGreaterThan(0);
  const finished = [...own, ...workers.flatMap(({ elements }) => elements)];
  expect(finished.sort()).toEqual(values.sort());
  expect(finished).toContain(dying.elements[0]);
});

test('elements with ids keep their order, and kazoo frees an id when it finishes the element', async () => {
  const queue = new Queue(session, '/ids', { codec: text });
  await new KazooClient('/ids', 'put', '100=a').finish();
  const puts = ['b', 'c', 'b', 'removed'].map((id) => queue.put(id, { id }));
  expect(await Promise.all(puts)).toEqual([true, true, false, true]);
  await new KazooClient('/ids', 'put', '100=d').finish();
  expect(await queue.remove('removed')).toBe(true);
  const worker = new KazooClient('/ids', 'work');
  await eventually(
    'kazoo takes the elements',
    passes(() => expect(worker.elements).toEqual(['a', 'b', 'c', 'd'])),
    { timeout: 30_000 },
  );
  await worker.finish();
  expect(await queue.put('again', { id: 'b' })).toBe(true);
  const holder = new KazooClient('/ids', 'hold');
  await eventually(
    'kazoo takes the elements',
    passes(() => expect(holder.elements).toEqual(['again'])),
    { timeout: 30_000 },
  );
  expect([await queue.put('x', { id: 'b' }), await queue.remove('b')]).toEqual([false, false]);
  await holder.finish();
});
