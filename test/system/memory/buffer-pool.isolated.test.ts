import { setImmediate as turn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, onTestFinished, test } from 'vitest';
import { bytes, Group, json, Queue, SharedMap, text } from '../../../src/recipes/index.ts';
import { createTestEnsemble } from '../../../src/testing/index.ts';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc');

/** Fills the Buffer pool, as a busy application does, and returns a reference to the one that replaces it. */
function nextPool() {
  const next = () => Buffer.allocUnsafe(Buffer.poolSize / 8).buffer;
  const full = next();
  while (next() === full);
  return new WeakRef(next());
}

class Message {
  constructor(readonly field: Uint8Array) {}
}

const inMap = (codec, value) => async (node) => {
  const map = await SharedMap.open(node, '/map', { codec });
  return async () => [await map.set('key', value), map];
};

const pendingPut = (codec, value) => async (node, ensemble) => {
  const queue = new Queue(node.session, '/queue', { codec });
  await ensemble.stop(2);
  return () => void queue.put(value, { orderingKey: 'key' }).catch(() => {});
};

const nested = (hex) => {
  const data = Buffer.from(hex, 'hex');
  return { list: [data], byName: new Map([['a', new DataView(data.buffer, data.byteOffset, 1)]]) };
};

/** Each prepares a step whose result is kept. */
const USES = {
  'a binary value of a map': inMap(bytes, new Uint8Array(32)),
  'views that a check has created': inMap(json(nested), 'abcd'),
  'an instance that refers to its data': inMap({ encode: String, decode: (data) => new Message(data) }, 'value'),
  'a pending put of text with an ordering key': pendingPut(text, 'job'),
  'a pending put of bytes with an ordering key': pendingPut(bytes, new Uint8Array(32)),
  'a job in progress': async ({ session }) => {
    const queue = new Queue(session, '/queue', { codec: bytes });
    await queue.put(new Uint8Array(32));
    return () => queue.take();
  },
  'a member whose data was read': async ({ session }) => {
    await session.set('/group', '');
    await session.create('/group/a', 'data');
    return async () => {
      const group = new Group(session, '/group');
      await group.ready();
      return [group.members[0].znode.data.length, group];
    };
  },
};

test.each(Object.entries(USES))('%s keeps no pool alive', async (_, prepare) => {
  const ensemble = await createTestEnsemble(2);
  onTestFinished(() => ensemble.close());
  const step = await prepare(ensemble.node(1), ensemble);
  const pool = nextPool();
  const kept = [await step()];
  onTestFinished(() => void kept.pop());
  nextPool();
  await turn();
  collect();
  expect(pool.deref()?.byteLength).toBeUndefined();
});
