import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { backup, digestId, OPEN_ACL, restore, type Session } from '../../../../src/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually } from '../../../support/waiting.ts';
import { as, askJson, startServer, stopServers } from './http.ts';

/* The history, the slider and the search show the past of a znode only if every ACL since then has allowed it. */

const CLOSED = [{ perms: 31, scheme: 'digest', id: digestId('ann:pass') }];
const OPTIONS = { superDigest: digestId('super:secret') };

let directory: string;
let port: number;
let session: Session;
/** A moment at which every znode had its first data. */
let then: number;

async function start(name: string): Promise<void> {
  const server = await startServer({ ...OPTIONS, dataDir: join(directory, name) });
  port = server.port;
  session = await server.node.openSession();
  await session.addAuth('digest', 'ann:pass');
}

const STORIES: Record<string, (path: string) => Promise<unknown>> = {
  unchanged: (path) => session.setData(path, 'second'),
  deleted: (path) => session.deleteTree(path),
  closed: (path) => session.setAcl(path, CLOSED),
  'closed-and-deleted': (path) => session.setAcl(path, CLOSED).then(() => session.deleteTree(path)),
  'closed-and-created-again': (path) => STORIES['closed-and-deleted'](path).then(() => session.create(path, 'second')),
  'secret-and-opened': (path) => session.setData(path, 'second').then(() => session.setAcl(path, OPEN_ACL)),
  'secret-and-deleted': (path) => session.deleteTree(path),
};
const NAMES = Object.keys(STORIES);
const isPublic = (name: string): boolean => name === 'unchanged' || name === 'deleted';

async function create(root: string): Promise<void> {
  await session.create(root, '');
  for (const name of NAMES) {
    await session.create(`${root}/${name}`, 'first', { acl: name.startsWith('secret') ? CLOSED : OPEN_ACL });
    await session.create(`${root}/${name}/child`, '');
  }
}

beforeAll(async () => {
  directory = temporaryDirectory('past');
  // The znodes below /old are older than the log: only a snapshot has their ACLs.
  await start('first');
  await create('/old');
  await stopServers();
  await backup(join(directory, 'first'), join(directory, 'backups'));
  await restore(join(directory, 'backups'), join(directory, 'second'));
  expect(readdirSync(join(directory, 'second/version-2')).filter((name) => name.startsWith('log.'))).toEqual([]);
  await start('second');
  await create('/new');
  then = Date.now();
  await eventually('the next millisecond', () => Date.now() > then);
  for (const root of ['/old', '/new']) for (const name of NAMES) await STORIES[name](`${root}/${name}`);
});

afterAll(async () => {
  await stopServers();
});

const CASES = ['/old', '/new'].flatMap((root) => NAMES.map((name) => [`${root}/${name}`, isPublic(name)] as const));

it.each(CASES)('%s: the first data is public: %s', async (path, isShown) => {
  const seenBy = async (who?: string) => {
    const past = await askJson(port, `/api/znode?path=${path}&at=${then}`, as(who));
    const parent = await askJson(port, `/api/znode?path=${path.slice(0, 4)}&at=${then}`, as(who));
    const { found } = await askJson(port, `/api/search?text=child&at=${then}`, as(who));
    const { changes } = await askJson(port, `/api/history?path=${path}`, as(who));
    return {
      data: past.data === btoa('first'),
      stat: past.stat !== undefined || past.acl !== undefined,
      size: parent.children.find(({ name }) => path.endsWith(`/${name}`)).bytes !== undefined,
      search: found.includes(`${path}/child`),
      history: changes.some(({ data }) => data === btoa('first')),
    };
  };
  const all = (is: boolean) => ({ data: is, stat: is, size: is, search: is, history: is });
  expect(await seenBy()).toEqual(all(isShown));
  expect(await seenBy('digest super:secret')).toEqual(all(true));
  // The ACL before the first logged change of it is not known, so the history hides that time from its owner too.
  const isKnown = path.startsWith('/new') || !/closed|opened/.test(path);
  expect(await seenBy('digest ann:pass')).toEqual({ ...all(true), history: isKnown });
});

it('the history continues where the ACL allows it again, and says that a part is hidden', async () => {
  expect(await askJson(port, '/api/history?path=/new/closed-and-created-again')).toMatchObject({
    total: 1,
    changes: [{ type: 'created', data: btoa('second') }],
    isHidden: true,
  });
  expect(await askJson(port, '/api/history?path=/new/closed')).toEqual({ total: 0, changes: [], isHidden: true });
});
