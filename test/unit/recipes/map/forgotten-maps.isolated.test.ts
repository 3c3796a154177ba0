import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { createEnsembleNode, memoryStorage } from '../../../../src/index.ts';
import { json, SharedMap } from '../../../../src/recipes/index.ts';
import { eventually } from '../../../support/waiting.ts';

setFlagsFromString('--expose-gc');
const collect: () => void = runInNewContext('gc');

test.each(['node', 'session'])(
  'a map that is dropped on a %s stops decoding, unless it has a listener',
  async (kind) => {
    await using node = await createEnsembleNode({ storage: memoryStorage() });
    const source = kind === 'node' ? node : await node.openSession();
    let [decoded, heard, writes] = [0, 0, 0];
    const open = () => SharedMap.open(source, '/map', { codec: json((value) => ++decoded && value) });
    await Promise.all(Array.from({ length: 20 }, () => open().then(() => {})));
    await open().then((map) => void map.on('change', () => heard++));
    const kept = await open();
    await eventually('two copies', async () => {
      collect();
      decoded = 0;
      await node.session.set('/map/key', `${++writes}`);
      await kept.sync();
      return decoded === 2;
    });
    await eventually('every change', () => heard === writes);
    expect(kept.get('key')).toBe(writes);
  },
);

test('the only map of a path deletes its expired keys although it was dropped', async () => {
  await using node = await createEnsembleNode({ storage: memoryStorage() });
  await SharedMap.open(node, '/map', { codec: json() }).then((map) => map.set('key', 1, { ttl: 500 }));
  await eventually('the deletion', () => {
    collect();
    return node.tree.exists('/map/key') === undefined;
  });
});
