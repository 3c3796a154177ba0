import { afterAll, beforeAll, expect, test } from 'vitest';
import { connect, type Session } from 'zab-ensemble';
import { decimal, SharedMap } from 'zab-ensemble/recipes';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually, passes } from '../../../support/waiting.ts';
import { allServe, apacheThree, type RunningEnsemble } from '../matrix/servers.ts';

/* Maps at three servers of Apache ZooKeeper, whose events have no zxid. */

const dir = temporaryDirectory('map');
const sessions: Session[] = [];
let ensemble: RunningEnsemble;

beforeAll(async () => {
  ensemble = await apacheThree(dir);
});

afterAll(async () => {
  await Promise.all(sessions.map((session) => session.close()));
  await ensemble?.stop();
});

async function openSession(): Promise<Session> {
  const session = await connect(ensemble.ports.map((port) => `127.0.0.1:${port}`).join(','), { timeout: 30_000 });
  sessions.push(session);
  return session;
}

const open = async (path: string): Promise<SharedMap<number>> =>
  SharedMap.open(await openSession(), path, { codec: decimal });

test('stores any key, and expires keys', async () => {
  await using map = await open('/keys');
  const keys = ['', '.', '..', '/', '\0', 'größe', '😀', '\ud83d', '\ufeff\uffff'];
  await Promise.all(keys.map((key, i) => map.set(key, i)));
  await map.set('brief', 1, { ttl: 500 });
  await eventually(
    'the key expires',
    passes(() => expect(map.has('brief')).toBe(false)),
    { timeout: 20_000 },
  );
  await using other = await open('/keys');
  expect(new Map(other)).toEqual(new Map(keys.map((key, i) => [key, i])));
});

test('shows whole transactions while writes never pause', async () => {
  const writer = await openSession();
  const keys = Array.from({ length: 400 }, (_, i) => `/busy/${i}`);
  await writer.multi(['/busy', ...keys].map((path) => ({ type: 'create', path, data: '0' })));
  await using map = await open('/busy');
  const torn: string[] = [];
  map.on('change', ({ key, value }) => key !== 'own' && map.get(`${Number(key) ^ 1}`) !== value && torn.push(key));
  let [round, isDone] = [0, false];
  const lanes = Array.from({ length: 8 }, async () => {
    while (!isDone) {
      const [at, data] = [2 * Math.floor(200 * Math.random() ** 3), `${++round}`];
      await writer.multi([keys[at], keys[at + 1]].map((path) => ({ type: 'setData', path, data })));
    }
  });
  for (let i = 0; i < 100; i++) {
    await map.set('own', i);
    expect(map.get('own')).toBe(i);
  }
  isDone = true;
  await Promise.all(lanes);
  expect(torn).toEqual([]);
});

test('applies each transaction once while the servers are killed in turn', async () => {
  const maps = await Promise.all([1, 2, 3].map(() => open('/pairs')));
  const torn: unknown[] = [];
  let [count, isDone] = [0, false];
  const writers = maps.map(async (map) => {
    map.on('change', () => map.get('a') !== map.get('b') && torn.push([...map]));
    for (; !isDone; count++) await map.transaction((tx) => ['a', 'b'].map((k) => tx.set(k, (tx.get(k) ?? 0) + 1)));
  });
  for (const server of ensemble.servers) {
    await server.stop('SIGKILL');
    const goal = count + 20;
    await eventually('twenty more changes', () => count > goal);
    await server.start();
    await allServe(ensemble.servers);
  }
  isDone = true;
  await Promise.all(writers);
  await maps[0].sync();
  expect([maps[0].get('a'), torn]).toEqual([count, []]);
});
