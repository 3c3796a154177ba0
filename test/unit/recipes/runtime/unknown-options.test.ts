import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { createEnsembleNode, type EnsembleNode, memoryStorage } from 'zab-ensemble';
import * as recipes from 'zab-ensemble/recipes';

/* No option is ignored in silence, and no string becomes part of a path without a limit. */

const { Barrier, CountdownLatch, Counter, Election, Group, Lock, Queue, Schedule, SharedMap, SharedValue, text } =
  recipes;
const warnings = vi.fn();
const codec = text;
let node: EnsembleNode;
let session: EnsembleNode['session'];
let map: recipes.SharedMap<string>;
let queue: recipes.Queue<string>;

beforeAll(async () => {
  const logger = (level: string, message: string) => level === 'warn' && warnings(message);
  node = await createEnsembleNode({ storage: memoryStorage(), logger });
  ({ session } = node);
  map = await SharedMap.open(node, '/map', { codec });
  queue = new Queue(session, '/queue', { codec });
  queue.on('deadLetter', () => {});
});

afterAll(() => node.stop());

async function warningsOf(call: () => unknown): Promise<string[]> {
  warnings.mockClear();
  await call();
  return warnings.mock.calls.flat();
}

const aborted = { signal: AbortSignal.abort() };

const CALLS: Record<string, (options: object) => unknown> = {
  Lock: (options) => new Lock(session, '/lock', options),
  ReadWriteLock: (options) => new recipes.ReadWriteLock(session, '/lock', options),
  MultiLock: (options) => new recipes.MultiLock(session, ['/lock'], options),
  Semaphore: (options) => new recipes.Semaphore(session, '/pool', 1, options),
  Election: (options) => new Election(session, '/leader', options),
  'lock.run': (options) => new Lock(session, '/lock').run(() => {}, options),
  'lock.contenders': (options) => new Lock(session, '/lock').contenders(options),
  'election.lead': (options) => new Election(session, '/leader').lead(() => {}, options),
  'election.observe': (options) => new Election(session, '/leader').observe(options),
  Queue: (options) => new Queue(session, '/queue', { codec, ...options }),
  'queue.put': (options) => queue.put('a', options),
  'queue.putAll': (options) => queue.putAll(['a'], options),
  'queue.remove': (options) => queue.remove('a', options),
  'queue.counts': (options) => queue.counts(options),
  'queue.work': (options) => queue.work(() => {}, { ...aborted, ...options }),
  'SharedMap.open': async (options) => (await SharedMap.open(node, '/map', { codec, ...options })).close(),
  'map.set': (options) => map.set('a', 'b', options),
  'map.trySet': (options) => map.trySet('a', 'b', undefined, options),
  'map.update': (options) => map.update('a', () => 'b', options),
  'map.expire': (options) => map.expire('a', 1000, options),
  'map.delete': (options) => map.delete('a', options),
  'map.transaction': (options) => map.transaction(() => {}, options),
  'tx.set': (options) => map.transaction((tx) => tx.set('a', 'b', options)),
  'tx.delete': (options) => map.transaction((tx) => tx.delete('a', options)),
  'tx.put': (options) => map.transaction((tx) => tx.put(queue, 'a', options)),
  Topic: (options) => new recipes.Topic(session, '/topic', { codec, ...options }),
  'topic.publish': (options) => new recipes.Topic(session, '/topic', { codec }).publish('a', options),
  'topic.subscribe': (options) => new recipes.Topic(session, '/topic', { codec }).subscribe(options),
  'tx.publish': (options) =>
    map.transaction((tx) => tx.publish(new recipes.Topic(session, '/topic', { codec }), 'a', options)),
  Schedule: (options) => new Schedule(session, '/job', { every: 1000, ...options }),
  'schedule.run': (options) => new Schedule(session, '/job', { every: 1000 }).run(() => {}, { ...aborted, ...options }),
  Partitioner: (options) => new recipes.Partitioner(session, '/parts', ['a'], options),
  Counter: (options) => new Counter(session, '/count', options),
  'counter.add': (options) => new Counter(session, '/count').add(1, options),
  SharedValue: (options) => new SharedValue(session, '/value', { codec, initial: '', ...options }),
  IdAllocator: (options) => new recipes.IdAllocator(session, '/ids', options),
  Barrier: (options) => new Barrier(session, '/barrier', options),
  'barrier.set': (options) => new Barrier(session, '/barrier').set(options),
  'latch.countDown': (options) => new CountdownLatch(session, '/latch', 1).countDown(options),
  Group: (options) => new Group(session, '/group', options).close(),
  Membership: (options) => new recipes.Membership(session, '/group', 'a', options).close(),
  Registration: (options) => new recipes.Registration(session, '/registered', '', options).close(),
  ServiceDiscovery: (options) => new recipes.ServiceDiscovery(session, '/services', options),
  'discovery.register': (options) =>
    new recipes.ServiceDiscovery(session, '/services').register({ name: 'a', id: 'b', ...options }).close(),
  mirrorTree: (options) => recipes.mirrorTree(node, '/map', options).close(),
  'session.create': (options) => session.create('/znode-', '', { mode: 'persistentSequential', ...options }),
  'session.set': (options) => session.set('/set', '', options),
  'session.setData': (options) => session.setData('/', '', options),
  'session.getData': (options) => session.getData('/', options),
  'session.sync': (options) => session.sync('/', options),
  'session.watch': (options) => session.watch('/', () => {}, options)(),
  'an operation': (options) => session.multi([{ type: 'check', path: '/', ...options }]),
  'node.changes': (options) => node.changes('/', options),
  'node.tree.reached': (options) => node.tree.reached(0n, options),
  'node.sync': (options) => node.sync(options),
};

/** Expects the call to fail without a write, and returns the message. */
async function refusalOf(call: () => unknown): Promise<string> {
  const before = await node.sync();
  const error = await (async () => call())().then(
    () => undefined,
    (thrown) => thrown,
  );
  expect(error).toMatchObject({ code: 'BAD_ARGUMENTS', outcome: 'not-done' });
  expect(await node.sync()).toEqual(before);
  return error.message;
}

test.each(Object.entries(CALLS))('%s refuses an unknown option and an undefined condition', async (_, call) => {
  expect(await refusalOf(() => call({ colour: 'red' }))).toContain('has no option colour');
  expect(await refusalOf(() => call({ fence: undefined }))).toMatch(/fence is undefined|has no option fence/);
  expect(await refusalOf(() => call({ version: undefined }))).toMatch(/version is undefined|has no option version/);
  await call({ colour: undefined });
});

test('a hold or a delivery is refused as the options, and a delivery stays held after a refusal', async () => {
  await using hold = await new Lock(session, '/lock').acquire();
  await queue.put('a');
  await using job = await queue.take();
  for (const fence of [hold, job])
    expect(await refusalOf(() => map.set('a', 'c', fence))).toMatch(/has no option .*fence$/);
  expect(await refusalOf(() => job.release({ delayMs: 5 }))).toContain('the closest match is delay');
  await job.done();
});

test.each([
  [() => queue.put('a', { delayMs: 1 }), 'the closest match is delay,'],
  [() => queue.put('a', { attempts: 1 }), 'pass it to work'],
  [() => map.set('a', 'b', { version: '1' }), 'use trySet'],
  [() => map.set('a', 'b', { EX: 1 }), 'use ttl, in ms'],
  [() => queue.put('a', { jobId: 'a' }), 'it is called id'],
  [() => queue.putAll(['a'], { id: 'a' }), 'call put for each element'],
  [() => queue.work(() => {}, { maxAttempts: 1 }), 'the closest match is attempts'],
  [() => new Schedule(session, '/job', { cron: '@daily', timezone: 'UTC' }), 'the closest match is timeZone'],
  [() => new Schedule(session, '/job', { every: 5 }).run(() => {}, { timeout: 5 }), 'pass it to the constructor'],
  [() => map.set('a', 'b', { fence: undefined }), '...(fence && { fence })'],
  [() => map.transaction((tx) => tx.set('a', 'b', { fence: {} })), 'pass it to transaction()'],
  [() => node.reconfigure({ delete: [2] }), 'its options are add, remove, servers'],
  [
    () => new recipes.ServiceDiscovery(session, '/services').register({ name: 'a', id: 'c', payload: Number.NaN }),
    '"payload" is NaN',
  ],
  [() => node.changes('/', {}, () => {}), 'for await'],
  [() => map.set('a', 'b', { TTL: 1 }), 'the closest match is ttl,'],
  [() => session.setData('/', '', { fence: {} }), 'only the writes of recipes take it'],
])('the error says what to do instead (%#)', async (call, advice) => {
  expect(await refusalOf(call)).toContain(advice);
});

test.each([
  ['0 9 1-7 * 1', 1],
  ['0 0 9 1,15 * MON', 1],
  ['0 9 1-7 * +1', 0],
  ['0 9 * * 1#1', 0],
  ['0 9 1 * ?', 0],
  ['@daily', 0],
])('the cron expression %s causes %i warnings about its days', async (cron, count) => {
  expect(await warningsOf(() => new Schedule(session, '/job', { cron }))).toHaveLength(count);
});

const long = 'x'.repeat(65_537);

test.each<[string, () => unknown]>([
  ['the path of a lock', () => new Lock(session, `/${long.slice(1)}`)],
  ['the path of a map', () => SharedMap.open(node, `/${long.slice(1)}`, { codec })],
  ['the id of an element', () => queue.put('a', { id: long })],
  ['the id of an element in a transaction', () => map.transaction((tx) => tx.put(queue, 'a', { id: long }))],
  ['the name of a count', () => new CountdownLatch(session, '/latch', 1).countDown({ name: long })],
  ['the id of a member', () => new recipes.Membership(session, '/group', long)],
  ['the name of a service', () => new recipes.ServiceDiscovery(session, '/services').register({ name: long, id: 'a' })],
  ['the id of a partitioner', () => new recipes.Partitioner(session, '/parts', ['a'], { id: long })],
])('%s has a limit', async (_what, call) => {
  await expect(async () => call()).rejects.toThrow('of 65537 characters exceeds the limit of 65536');
});

test('an id at the limit is stored', async () => {
  const id = 'x'.repeat(65_536);
  expect([await queue.put('a', { id }), await queue.remove(id)]).toEqual([true, true]);
});
