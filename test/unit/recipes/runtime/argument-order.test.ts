import { afterAll, beforeAll, expect, test } from 'vitest';
import { createEnsembleNode, type EnsembleNode, memoryStorage } from 'zab-ensemble';
import * as recipes from 'zab-ensemble/recipes';

/* Many functions of Node.js take their options before their callback. No call may accept that order in silence. */

const codec = recipes.text;
let node: EnsembleNode;
let session: EnsembleNode['session'];
let map: recipes.SharedMap<string>;

beforeAll(async () => {
  node = await createEnsembleNode({ storage: memoryStorage() });
  ({ session } = node);
  map = await recipes.SharedMap.open(node, '/map', { codec });
});

afterAll(() => node.stop());

const options = {} as never;
const callback = (() => {}) as never;

test.each<[string, () => Pick<EnsembleNode, 'watch'>]>([
  ['a node', () => node],
  ['the session of a node', () => session],
])('a watch of %s shows the right order', (_, source) => {
  for (const first of [options, undefined, null] as never[]) {
    expect(() => source().watch('/', first, callback)).toThrow(
      expect.objectContaining({
        code: 'BAD_ARGUMENTS',
        message: expect.stringContaining('watch(path, listener, { recursive: true })'),
      }),
    );
  }
});

test.each<[string, () => unknown]>([
  ['keepSession', () => recipes.keepSession(options, callback)],
  ['lock.run', () => new recipes.Lock(session, '/lock').run(options, callback)],
  ['election.lead', () => new recipes.Election(session, '/leader').lead(options, callback)],
  ['barrier.run', () => new recipes.DoubleBarrier(session, '/barrier', 2).run(options, callback)],
  ['queue.run', () => new recipes.Queue(session, '/queue', { codec }).run(options, callback)],
  ['queue.work', () => new recipes.Queue(session, '/queue', { codec }).work(options, callback)],
  ['schedule.run', () => new recipes.Schedule(session, '/job', { every: 1000 }).run(options, callback)],
  ['partitioner.run', () => new recipes.Partitioner(session, '/parts', ['a']).run(options, callback)],
  ['value.update', () => new recipes.SharedValue(session, '/value', { codec, initial: '' }).update(options, callback)],
  ['map.update', () => map.update('a', options, callback)],
  ['map.transaction', () => map.transaction(options, callback)],
])('%s refuses options before its function', async (_, call) => {
  await expect(async () => call()).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
});
