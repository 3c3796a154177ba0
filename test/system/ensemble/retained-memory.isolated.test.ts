import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { loopbackServers } from '../../../examples/support/ports.ts';
import { createEnsembleNode, type EnsembleNode, memoryStorage, type Session } from '../../../src/index.ts';
import { eventually, passes } from '../../support/waiting.ts';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

function usedMiB(): number {
  collect();
  const { heapUsed, external } = process.memoryUsage();
  return (heapUsed + external) / 2 ** 20;
}

let node: EnsembleNode;
let session: Session;
let before = 0;
beforeEach(async () => {
  node = createEnsembleNode({ id: 1, standalone: true, servers: await loopbackServers(1), storage: memoryStorage() });
  await node.start();
  session = await node.openSession();
  await session.create('/a');
  before = usedMiB();
});
afterEach(() => node.stop());

test('many large writes to one znode leave little in cache and log', async () => {
  const value = new Uint8Array(1_000_000);
  for (let i = 0; i < 200; i++) await session.setData('/a', value);
  await eventually(
    'the memory is released',
    passes(() => expect(usedMiB() - before).toBeLessThan(120)),
    { timeout: 10_000 },
  );
});

/** `text` as a slice of a new string of 900 KB. */
const sliced = (text: string): string => Buffer.alloc(900_000, text).toString().slice(0, text.length);

test('paths, data and ACLs do not retain the strings that they were sliced from', async () => {
  for (let i = 0; i < 30; i++) {
    const path = `/a/a-long-name-${i}`;
    await session.create(sliced(path), sliced(path), {
      acl: [{ perms: 31, scheme: 'ip', id: sliced(`127.100.100.${i}/1`) }],
    });
    await session.multi([{ type: 'setData', path: sliced('/zookeeper/quota'), data: sliced(path.repeat(10)) }]);
    await session.exists(sliced(`${path}/watched`), { watch: () => {} });
    await session.watch(sliced(`${path}/persistent`), () => {});
  }
  await eventually(
    'the memory is released',
    passes(() => expect(usedMiB() - before).toBeLessThan(12)),
    { timeout: 10_000 },
  );
});
