import { expect, onTestFinished, test } from 'vitest';
import { Queue, SharedMap, text } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';

/* A recipe that has filled a hard quota can empty itself again. */

const LIMITS = ['countHardLimit=30', 'byteHardLimit=2000'];
const VALUE = 'x'.repeat(50);

async function withQuota(limit: string) {
  const sim = createSimulation({ seed: 1, servers: 1 });
  onTestFinished(() => sim.close());
  await sim.start();
  const session = await sim.run(sim.openSession(1));
  await sim.run(session.create('/app'));
  await sim.run(session.set('/zookeeper/quota/app/zookeeper_limits', `count=-1,bytes=-1=;${limit}`));
  await sim.run(session.create('/zookeeper/quota/app/zookeeper_stats', 'count=0,bytes=0'));
  /** Resolves to the number of writes before the first refusal. */
  const fill = async (write: (i: number) => Promise<unknown>): Promise<number> => {
    let count = 0;
    const loop = async () => {
      for (; count < 4000; count++) await write(count);
    };
    await expect(sim.run(loop())).rejects.toMatchObject({ code: 'QUOTA_EXCEEDED' });
    return count;
  };
  return { sim, session, fill };
}

test.each(LIMITS)('a map at %s deletes its entries', async (limit) => {
  const { sim, session, fill } = await withQuota(limit);
  const map = await sim.run(SharedMap.open(session, '/app', { codec: text }));
  expect(await fill((i) => map.set(`${i}`, VALUE))).toBeLessThanOrEqual(40);
  const [first, ...others] = map.keys();
  await sim.run(map.delete(first));
  await sim.run(Promise.all(others.map((key) => map.delete(key))));
  expect(map.size).toBe(0);
});

test.each(LIMITS)('a queue at %s is drained by a worker that starts then', async (limit) => {
  const { sim, session, fill } = await withQuota(limit);
  const queue = new Queue(session, '/app', { codec: text });
  const count = await fill(() => queue.put(VALUE));
  let done = 0;
  queue.work(() => void done++).catch(() => {});
  await sim.until(() => sim.node(1).tree.getChildren('/app/entries')?.length === 0);
  expect(done).toBe(count);
});

test('a queue at its quota of znodes postpones an element with an ordering key', async () => {
  const { sim, session, fill } = await withQuota('countHardLimit=30');
  const queue = new Queue(session, '/app', { codec: text });
  await fill((i) =>
    queue.put(`${i}`, { orderingKey: 'a' }).then(() => i === 0 && queue.run((job) => job.release({ delay: 1 }))),
  );
  await sim.run(queue.run((job) => job.release({ delay: 1000 })));
  expect(await sim.run(queue.tryTake())).toBeUndefined();
  expect(await sim.run(queue.run(({ value }) => value))).toBe('0');
});

test.each(LIMITS)('a queue at %s retries a stuck ordering key, and lets it be released', async (limit) => {
  const { sim, session, fill } = await withQuota(limit);
  const queue = new Queue(session, '/app', { codec: text }).on('failed', () => {});
  const size = await fill(() => queue.put(VALUE, { orderingKey: 'a' }));
  const { id } = (await sim.run(queue.inspect('a')))!.first;
  let attempts = 0;
  const stop = new AbortController();
  const fail = () => Promise.reject(new Error(`attempt ${++attempts}`));
  const working = queue.work(fail, { backoff: () => 3_600_000, signal: stop.signal });
  const isPostponed = (): boolean => sim.node(1).tree.getChildren('/app/taken')?.length === 0;
  await sim.until(() => attempts === 1 && isPostponed());
  expect(await sim.run(queue.runNow(id))).toBe('applied');
  await sim.until(() => attempts === 2);
  stop.abort();
  await sim.run(working);
  expect(await sim.run(queue.setAside(id))).toBe('applied');
  expect(await sim.run(queue.inspect('a'))).toMatchObject({ size: size - 1 });
});

test('the data of the bookkeeping has a bounded slack too', async () => {
  const { sim, session, fill } = await withQuota('byteHardLimit=2000');
  await sim.run(session.create('/app/data', 'x'.repeat(2000)));
  const counter = '1'.repeat(20);
  expect(await fill((i) => session.createPath(`/app/.map/deletions-${i}`, counter))).toBe(Math.floor(65_536 / 20));
});

test('a client that uses the names of the bookkeeping gains only its slack', async () => {
  const { session, fill } = await withQuota('countHardLimit=30');
  expect(await fill((i) => session.createPath(`/app/.map/deletions-${i}`))).toBe(1028);
});
