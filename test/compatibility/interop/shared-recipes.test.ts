import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { createEnsembleNode } from '../../../src/index.ts';
import * as recipes from '../../../src/recipes/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually, passes } from '../../support/waiting.ts';
import { buildRelease } from './release-build.ts';

test.for([
  ['0.4.0', 'c07c989f'],
  ['0.5.0', '37cbb266'],
])(
  'instances of %s share maps and queues with the transactions of this version',
  async ([, commit], { onTestFinished }) => {
    const folder = temporaryDirectory('shared');
    const current = { createEnsembleNode, ...recipes };
    const released = await buildRelease<typeof current>(folder, commit, ['src/index.ts', 'src/recipes/index.ts']);
    const ports = await freePortRanges(3, 3);
    const secret = randomBytes(32).toString('hex');
    const discover = ports.map((port) => `127.0.0.1:${port}`);
    const [old, ...upgraded] = await Promise.all(
      [released, current, current].map(async (version, i) => {
        const dataDir = join(folder, `${i}`);
        const node = await version.createEnsembleNode({ dataDir, discover, port: ports[i], secret });
        onTestFinished(() => node.stop());
        const map = await version.SharedMap.open(node, '/map', { codec: version.int });
        return { map, mails: new version.Queue(node.session, '/mails', { codec: version.int }) };
      }),
    );

    const fifty = Array.from({ length: 50 });
    const counts = await Promise.all([
      ...fifty.map(async () => {
        const count = await old.map.update('count', (n = 0) => n + 1);
        await old.mails.put(count);
        return count;
      }),
      ...upgraded.flatMap(({ map, mails }) =>
        fifty.map(() =>
          map.transaction((tx) => {
            const count = (tx.get('count') ?? 0) + 1;
            tx.set('count', count);
            tx.put(mails, count);
            return count;
          }),
        ),
      ),
    ]);
    const mailed: number[] = [];
    const [{ map, mails }] = upgraded;
    while (mailed.length < 150) {
      mailed.push(await old.mails.run(({ value }) => value));
      mailed.push(await mails.run((mail) => map.transaction((tx) => tx.done(mail)).then(() => mail.value)));
    }
    const all = Array.from({ length: 150 }, (_, i) => i + 1);
    for (const list of [counts, mailed]) expect(list.sort((a, b) => a - b)).toEqual(all);

    // Each version keeps the deadlines that the other has written, and the release deletes them when it is alone.
    await old.map.set('window', 1, { ttl: 600_000 });
    await map.update('window', (n = 0) => n + 1, { ttl: 1, keepTtl: true });
    await old.map.update('window', (n = 0) => n + 1);
    await map.sync();
    expect([map.get('window'), map.ttlOf('window')! > 300_000, map.ttlOf('window')! <= 600_000]).toEqual([
      3,
      true,
      true,
    ]);
    await Promise.all([map.expire('window', 500), map.expire('count', 500)]);
    await Promise.all(upgraded.map(({ map }) => map.close()));
    await eventually(
      'the map is empty',
      passes(() => expect(old.map.size).toBe(0)),
    );
  },
);
