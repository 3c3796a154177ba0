import { expect, it, onTestFinished } from 'vitest';
import { type Codec, json, keepSession, Queue, SharedMap, SharedValue, text } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { PATH, QueueBed } from '../support/queue-bed.ts';

const bed = new QueueBed();
const { run, open, namesIn } = bed;

const COUNT = 300_000;
const ELEMENTS: string[] = Array(COUNT).fill('ten bytes.');
const EARLY = { code: 'BAD_ARGUMENTS', outcome: 'not-done', message: expect.stringContaining('a request of at least') };

it.each(['putAll', 'tx.put', 'tx.set'])('%s stops when its operations cannot fit into a request', async (call) => {
  let encodings = 0;
  const encode = (value: string): string => {
    encodings++;
    return value;
  };
  const codec: Codec<string> = { encode, decode: text.decode };
  const { session } = bed.sim.node(1);
  const queue = new Queue(session, PATH, { codec });
  const map = await run(SharedMap.open(session, '/map', { codec }));
  const writing =
    call === 'putAll'
      ? queue.putAll(ELEMENTS)
      : map.transaction((tx) => {
          for (const [i, value] of ELEMENTS.entries()) call === 'tx.put' ? tx.put(queue, value) : tx.set(`${i}`, value);
        });
  await expect(run(writing)).rejects.toMatchObject(EARLY);
  expect(encodings).toBeLessThan(COUNT / 5);
  expect([namesIn('entries'), map.size]).toEqual([[], 0]);
});

it('putAll stops as early as it can on a kept session that is not open yet', async () => {
  const kept = keepSession((signal) => bed.sim.node(1).openSession({ signal }), { clock: bed.sim.clock });
  await expect(run(new Queue(kept, PATH, { codec: text }).putAll(ELEMENTS))).rejects.toMatchObject(EARLY);
  await run(kept.close());
});

it('done refuses operations that cannot fit, and keeps the element', async () => {
  const queue = bed.queueOf(await open());
  await run(queue.put('job'));
  const job = await run(queue.take());
  await expect(run(job.done(Array(COUNT).fill({ type: 'check', path: '/' })))).rejects.toMatchObject(EARLY);
  await run(job.done());
});

it('a putAll that nearly fills a request is stored', async () => {
  const elements = Array(1000).fill('x'.repeat(975));
  await run(bed.queueOf(await open()).putAll(elements));
  expect(namesIn('entries')).toHaveLength(1000);
});

it.each([
  ['elements', Array(1000).fill(0)],
  ['a string', 'x'.repeat(1000)],
  ['a name', { ['x'.repeat(1000)]: 0 }],
])('JSON that repeats %s beyond the size of a request is refused before it is built', async (_, part) => {
  let visits = 0;
  const toJSON = (): unknown => {
    visits++;
    return part;
  };
  const vast = Array(10_000).fill({ toJSON });
  const [session, codec] = [await open(), json<unknown>()];
  const map = await run(SharedMap.open(session, '/map', { codec }));
  const queue = new Queue(session, PATH, { codec });
  const value = new SharedValue(session, '/value', { codec, initial: null });
  for (const write of [() => map.set('key', vast), () => queue.put(vast), () => value.set(vast)]) {
    visits = 0;
    await expect(run<unknown>(write())).rejects.toMatchObject({ code: 'BAD_ARGUMENTS', outcome: 'not-done' });
    expect(visits).toBeLessThan(vast.length / 4);
  }
});

it('JSON that only a larger maxRequestBytes admits is stored', async () => {
  const maxRequestBytes = 4 * 2 ** 20;
  const sim = createSimulation({ seed: 1, servers: 1, ensemble: { maxRequestBytes } });
  onTestFinished(() => sim.close());
  await sim.start();
  const map = await sim.run(SharedMap.open(sim.node(1), '/map', { codec: json<string[]>() }));
  await sim.run(map.set('key', Array(4000).fill('x'.repeat(1000))));
  expect(map.get('key')).toHaveLength(4000);
});
