import { afterAll, beforeAll, expect, test } from 'vitest';
import { connect, type Session } from 'zab-ensemble';
import { mirrorTree, type TreeMirror } from 'zab-ensemble/recipes';
import { temporaryDirectory } from '../../../support/directories.ts';
import { allServe, apacheThree, type RunningEnsemble } from '../matrix/servers.ts';

/*
 * Mirrors at three servers of Apache ZooKeeper, which are killed in turn while znodes change in pairs.
 * A mirror never shows one of a pair without the other.
 */

const dir = temporaryDirectory('mirror');
let ensemble: RunningEnsemble;

beforeAll(async () => {
  ensemble = await apacheThree(dir);
});

afterAll(async () => {
  await ensemble?.stop();
});

const open = (): Promise<Session> =>
  connect(ensemble.ports.map((port) => `127.0.0.1:${port}`).join(','), { timeout: 10_000 });

/** Writes both znodes of a pair, and replaces a third with all below it, in one transaction each. */
async function write(session: Session, round: number): Promise<void> {
  const data = String(round);
  await session.multi(['/pairs/a', '/pairs/b'].map((path) => ({ type: 'setData', path, data })));
  await session.deleteTree('/pairs/c');
  await session.multi(['/pairs/c', '/pairs/c/d'].map((path) => ({ type: 'create', path, data })));
}

/** What the mirror shows, with the number of children that each Stat reports. */
const shownBy = (mirror: TreeMirror): unknown[] =>
  [...mirror.walk('/pairs')]
    .map(([path, { stat, data }]) => [path, { ...stat }, data])
    .sort(([a], [b]) => (String(a) < String(b) ? -1 : 1));

test('shows only states that existed, while the servers are killed in turn', async () => {
  const writer = await open();
  await writer.multi(['/pairs', '/pairs/a', '/pairs/b'].map((path) => ({ type: 'create', path, data: '0' })));
  const mirrors = await Promise.all(
    [1, 2, 3].map(async () => mirrorTree(await open(), '/pairs', { maxDelay: Number.POSITIVE_INFINITY })),
  );
  await Promise.all(mirrors.map((mirror) => mirror.ready()));
  const torn: unknown[] = [];
  let changes = 0;
  for (const mirror of mirrors) {
    mirror.on('change', () => {
      changes++;
      const [a, b, c, d] = ['a', 'b', 'c', 'c/d'].map((name) => mirror.getData(`/pairs/${name}`)?.text());
      if (a !== b || c !== d) torn.push([a, b, c, d]);
    });
  }
  let round = 0;
  for (const server of ensemble.servers) {
    await server.stop('SIGKILL');
    for (let i = 0; i < 100; i++) {
      await writer.ready();
      await write(writer, ++round).catch(() => {});
    }
    await server.start();
    await allServe(ensemble.servers);
  }
  await writer.ready();
  await writer.setData('/pairs', 'the end');
  await writer.sync();
  await Promise.all(mirrors.map((mirror) => mirror.reached(writer.lastZxid)));

  expect(torn).toEqual([]);
  expect(changes).toBeGreaterThan(300);
  const fresh = mirrorTree(writer, '/pairs');
  await fresh.ready();
  expect(fresh.getData('/pairs')?.text()).toBe('the end');
  for (const mirror of mirrors) expect(shownBy(mirror)).toEqual(shownBy(fresh));
  expect((await writer.getData('/pairs/c')).stat).toEqual(fresh.exists('/pairs/c'));
});
