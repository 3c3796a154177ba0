import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { createEnsembleNode } from '../../../src/index.ts';
import * as recipes from '../../../src/recipes/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually, passes } from '../../support/waiting.ts';
import { PREVIOUS } from '../releases/releases.ts';
import { buildRelease } from './release-build.ts';

const current = { createEnsembleNode, ...recipes };
let released: typeof current;
beforeAll(async () => {
  released = await buildRelease(temporaryDirectory('release'), PREVIOUS.commit, [
    'src/index.ts',
    'src/recipes/index.ts',
  ]);
});

test('the previous release shares maps and queues with the transactions of this version', async ({
  onTestFinished,
}) => {
  const folder = temporaryDirectory('shared');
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
  expect([map.get('window'), map.ttlOf('window')! > 300_000, map.ttlOf('window')! <= 600_000]).toEqual([3, true, true]);
  await Promise.all([map.expire('window', 500), map.expire('count', 500)]);
  await Promise.all(upgraded.map(({ map }) => map.close()));
  await eventually(
    'the map is empty',
    passes(() => expect(old.map.size).toBe(0)),
  );
});

test('the previous release shares the order, the ids and the dead letters of a key', async ({ onTestFinished }) => {
  const folder = temporaryDirectory('ordered');
  const ports = await freePortRanges(3, 3);
  const fleet = { discover: ports.map((port) => `127.0.0.1:${port}`), secret: randomBytes(32).toString('hex') };
  const start = async (version: typeof current, i: number) => {
    const node = await version.createEnsembleNode({ dataDir: join(folder, `${i}`), port: ports[i], ...fleet });
    onTestFinished(() => node.stop());
    return new version.Queue(node.session, '/hooks', { codec: version.int }).on('deadLetter', () => {});
  };
  const [old, , queue] = await Promise.all([released, released, current].map(start));
  const inTurn = (i: number): recipes.Queue<number> => (i % 2 === 0 ? old : queue);
  const all = Array.from({ length: 100 }, (_, i) => i);
  for (const i of all) await inTurn(i).put(i, { id: `${i}`, orderingKey: 'ada' });
  for (const i of [0, 1]) expect(await inTurn(i + 1).put(-1, { id: `${i}` })).toBe(false);

  // Each version retries the dead letter of the other, and postpones the head of the key once.
  for (const i of [0, 1]) await inTurn(i).run((job) => job.setAside('gone'));
  for (const i of [0, 1]) expect(await inTurn(i + 1).retry(`${i}`)).toBe(true);
  for (const i of [0, 1]) await inTurn(i).run((job) => job.release({ delay: 1 }));

  const delivered = [];
  for (const i of all) delivered.push(await inTurn(i).run(({ value, callerId }) => `${value} ${callerId}`));
  expect(delivered).toEqual([...all.slice(2), 0, 1].map((i) => `${i} ${i}`));
});

test('a mixed fleet keeps exact counters under a leader of either version', async ({ onTestFinished }) => {
  const folder = temporaryDirectory('counters');
  const ports = await freePortRanges(3, 3);
  const fleet = { discover: ports.map((port) => `127.0.0.1:${port}`), secret: randomBytes(32).toString('hex') };
  const start = async (i: number, version: typeof current) => {
    const node = await version.createEnsembleNode({ dataDir: join(folder, `${i}`), port: ports[i], ...fleet });
    onTestFinished(() => node.stop());
    return { version, node, map: await version.SharedMap.open(node, '/map', { codec: version.int }) };
  };
  const instances = await Promise.all([0, 1, 2].map((i) => start(i, released)));
  const leader = (): number => instances.findIndex(({ node }) => node.role === 'leading');
  const replace = async (i: number, version: typeof current): Promise<void> => {
    await instances[i].node.stop();
    await eventually('another instance leads', () => ![-1, i].includes(leader()));
    instances[i] = await start(i, version);
  };
  const results = Array.from({ length: 20 }, (): number[] => []);
  const contendUnder = async (version: typeof current): Promise<void> => {
    expect(instances[leader()].version).toBe(version);
    const loop = async (map: recipes.SharedMap<number>, first: number): Promise<void> => {
      for (let i = first; i < first + 10; i++) results[i % 20].push(await map.update(`${i % 20}`, (n = 0) => n + 1));
    };
    await Promise.all(instances.flatMap(({ map }) => results.map((_, first) => loop(map, first))));
    for (const { map } of instances) await map.sync();
    for (const [key, counts] of results.entries()) {
      expect(counts.toSorted((a, b) => a - b)).toEqual(counts.map((_, i) => i + 1));
      for (const { map } of instances) expect(map.get(`${key}`)).toBe(counts.length);
    }
  };

  const votes = ({ role }: { role?: string }): boolean => role !== 'observer';
  await eventually('all vote', () => instances.every(({ node }) => node.members.servers.filter(votes).length === 3));
  const first = leader();
  for (const i of instances.keys()) if (i !== first) await replace(i, current);
  await contendUnder(released);
  await replace(first, released);
  await contendUnder(current);
  // The release replays the refused sections from its own log.
  await replace(first, released);
  await contendUnder(current);
});
