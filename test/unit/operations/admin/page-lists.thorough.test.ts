import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { connect, type EnsembleNode } from '../../../../src/index.ts';
import type { MapView, RecipeList } from '../../../../src/operations/admin/recipes/views.ts';
import { Lock, Queue, Schedule, Semaphore, SharedMap, text } from '../../../../src/recipes/index.ts';
import { openBrowser } from '../../../support/browser.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { has } from '../../../support/prerequisites.ts';
import { eventually, passes } from '../../../support/waiting.ts';
import { ask, askJson, startServer, stopServers } from './http.ts';

/* Searching, paging and the layout of the page's lists in a browser. The page is the built one: `npm run build`. */

const KEYS = Array.from({ length: 20_000 }, (_, i) => `${i + 1}`);
const LONG = 'W0'.repeat(40);

let node: EnsembleNode;
let port: number;
let clients: string;
let browser: Browser;
let page: Page;
const errors: Error[] = [];

const open = (view: string) => page.goto(`http://127.0.0.1:${port}/#/${view}`);
const shows = (wanted: string | RegExp) => page.getByText(wanted).first().waitFor();
const search = (wanted: string) => page.getByRole('searchbox').fill(wanted);
const keys = () => page.locator('td:first-child').allTextContents();
const paths = () => page.locator('.list a > :first-child').allTextContents();

const overflowing = () =>
  page
    .locator('html, .card, .table')
    .evaluateAll((all) => all.filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.textContent));

async function mapWith(path: string, names: readonly string[]): Promise<SharedMap<string>> {
  const map = await SharedMap.open(node, path, { codec: text });
  await Promise.all(names.map((key) => map.set(key, 'v')));
  return map;
}

async function entriesOf(query: Record<string, string>): Promise<MapView['entries']> {
  return (await askJson(port, `/api/recipe?kind=map&${new URLSearchParams(query)}`)).entries;
}

const it = test.runIf(has('chromium'));

beforeAll(async () => {
  if (!has('chromium')) return;
  const options = { admin: { pageChanges: true }, dataDir: temporaryDirectory('lists'), fourLetterWords: ['*'] };
  [{ node, port, clients }, browser] = await Promise.all([startServer(options), openBrowser()]);
  page = await browser.newPage({ timezoneId: 'UTC' });
  page.on('pageerror', (error) => errors.push(error));
});

afterAll(async () => {
  await browser?.close();
  await stopServers();
  expect(errors).toEqual([]);
});

// This comes first, because each view of the tree reads the whole log.
it('the tables and their buttons fit a phone, with long paths and long values', async () => {
  const { session } = node;
  const [worked, ran] = [new AbortController(), new AbortController()];
  const fail = () => Promise.reject(new Error(`cannot reach ${LONG}`));
  const queue = new Queue(session, `/${LONG}/q`, { codec: text });
  await queue.put(LONG, { id: LONG });
  await queue.on('deadLetter', () => worked.abort()).work(fail, { attempts: 1, signal: worked.signal });
  await queue.putAll([LONG, 'short']);
  await queue.take();
  await new Schedule(session, `/${LONG}/s`, { every: 100 })
    .on('failed', () => ran.abort())
    .run(fail, { signal: ran.signal });
  await new Lock(session, `/${LONG}/l`, { label: LONG }).acquire();
  await (await mapWith(`/${LONG}/m`, ['short'])).set(LONG, LONG, { ttl: 3_600_000 });
  await using client = await connect(clients);
  await client.exists(`/${LONG}`, { watch: () => {} });
  const views = {
    '': 'network clients',
    application: 'Locks and elections',
    [`application/queue/${LONG}/q?find=${LONG}`]: 'Found: dead letter',
    [`application/schedule/${LONG}/s`]: 'Processes that can run it',
    [`application/lock/${LONG}/l`]: 'Holders and waiters',
    [`application/map/${LONG}/m`]: 'Keys (2)',
    [`tree/${LONG}/m/${LONG}`]: 'created',
    sessions: 'Sessions and znodes',
    watches: 'watches in this process',
  };
  for (const [view, sign] of Object.entries(views)) {
    await open(view);
    await page.locator('main', { hasText: sign }).waitFor();
    for (const summary of await page.locator('summary').all()) await summary.dispatchEvent('click');
    for (const width of [360, 390, 1280]) {
      await page.setViewportSize({ width, height: 800 });
      await eventually(
        `#/${view} fits ${width} px`,
        passes(async () => expect(await overflowing()).toEqual([])),
      );
    }
  }
});

it('the tree says when it was read, and keeps its search when it is refreshed', async () => {
  const refresh = () => page.getByRole('button', { name: 'Refresh' }).click();
  await node.session.createPath('/fresh/one', 'old value');
  await page.clock.setFixedTime('2030-01-02T03:04:05Z');
  await open('tree/fresh');
  await shows('read at 2030-01-02 03:04:05 UTC');
  await Promise.all([node.session.setData('/fresh', 'new value'), node.session.create('/fresh/two')]);
  await page.clock.setFixedTime('2030-01-02T06:07:08Z');
  await refresh();
  await shows('read at 2030-01-02 06:07:08 UTC');
  await shows('dataChanged');
  expect([await paths(), await page.locator('pre').textContent()]).toEqual([['one', 'two'], 'new value']);
  await shows('2 children');
  await search('/fresh/');
  await shows('2 matches');
  await node.session.create('/fresh/three');
  await refresh();
  await shows('3 matches');
  await page.route(/api\/znode/, (route) => route.abort(), { times: 1 });
  await refresh();
  await shows(/read at 2030-01-02 06:07:08 UTC.*not responding/);
});

it('the history of a znode and the holders of a semaphore say that they are incomplete', async () => {
  await open('tree/zookeeper');
  await shows('no change since the oldest log');
  await node.session.setData('/', 'older than the log');
  await open('tree');
  await shows('The log does not reach back to older changes.');
  const semaphore = new Semaphore(node.session, '/pool', 4);
  for (let i = 0; i < 4; i++) await semaphore.acquire();
  await open('application');
  await shows('and possibly others');
});

it('a map shows a deadline as a time, and marks a key that has expired', async () => {
  const map = await mapWith('/deadlines', ['expired']);
  await Promise.all([map.set('hour', 'v', { ttl: 3_600_000 }), map.set('never', 'v')]);
  const deadline = new Date(node.tree.exists('/deadlines/hour')!.mtime + 3_600_000).toISOString();
  // The server would delete a key that has really expired.
  await page.route(
    /api\/recipe\?/,
    async (route) => {
      const json = await (await route.fetch()).json();
      [json.entries.items[0].deadline, json.entries.items[2].deadline] = [1000, Number.MAX_SAFE_INTEGER];
      await route.fulfill({ json });
    },
    { times: 1 },
  );
  await open('application/map/deadlines');
  await shows('Keys (3)');
  expect(await page.locator('td:last-child').allTextContents()).toEqual([
    '1970-01-01 00:00:01 UTCexpired, not deleted yet',
    expect.stringContaining(`${deadline.slice(0, 19).replace('T', ' ')} UTCin `),
    expect.stringMatching(/^in [\d,.]+ d$/),
  ]);
});

it('a map puts the exact key first, then its other cases, and shows blanks and the empty key', async () => {
  await mapWith('/odd', ['', ' ', ' b', 'b ', 'AB', 'B', 'b', 'a/b%?&#+', '.', 'ΟΣΑ']);
  await open('application/map/odd');
  const results = {
    b: ['b', 'B', '" b"', 'AB', 'a/b%?&#+', '"b "'],
    'b ': ['"b "'],
    B: ['B', 'b', '" b"', 'AB', 'a/b%?&#+', '"b "'],
    '/b%?&#+': ['a/b%?&#+'],
    ' ': ['" "', '" b"', '"b "'],
    ΟΣ: ['ΟΣΑ'],
    '': ['""', '" "', '" b"', '.', 'AB', 'B', 'a/b%?&#+', 'b', '"b "', 'ΟΣΑ'],
  };
  for (const [wanted, found] of Object.entries(results)) {
    await search(wanted);
    await eventually(
      'the matches',
      passes(async () => expect(await keys()).toEqual(found)),
    );
  }
});

it('a search that is typed while a view loads applies to that view', async () => {
  await Promise.all([mapWith('/previous', ['old']), mapWith('/next', ['found', 'other'])]);
  await open('application/map/previous');
  await shows('Keys (1)');
  // The first request of the next view gets no response.
  await page.route(/api\/recipe\?/, () => {}, { times: 1 });
  await Promise.all([page.waitForRequest(/api\/recipe\?/), open('application/map/next')]);
  await search('found');
  await eventually(
    'the match',
    passes(async () => expect(await keys()).toEqual(['found'])),
  );
});

it('a page can end at any key, even one that is deleted', async () => {
  const edge = `b\ud800\n${'語'.repeat(1020)}`;
  const map = await mapWith('/edge', [...KEYS.slice(0, 99), edge, 'c']);
  const { id, key } = (await entriesOf({ path: '/edge' })).items[99];
  expect(key).toBe(edge);
  expect(await entriesOf({ path: '/edge', entries: `after:${id}` })).toMatchObject({ items: [{ key: 'c' }] });
  await map.delete(edge);
  expect(await entriesOf({ path: '/edge', entries: `after:${id}` })).toMatchObject({ items: [{ key: 'c' }] });
  for (const cursor of ['next', 'after:!'])
    expect((await ask(port, `/api/recipe?kind=map&path=/edge&entries=${cursor}`)).status).toBe(400);
});

it('the exact path comes first among more recipes than are shown', async () => {
  const others = KEYS.slice(0, 101).map((key) => `/a/jobs/${key}`);
  await Promise.all(others.map((path) => new Queue(node.session, path, { codec: text }).putAll(['a', 'b'])));
  await new Queue(node.session, '/jobs', { codec: text }).put('a');
  const { queues }: RecipeList = await askJson(port, '/api/recipes?text=/jobs');
  expect(queues.total).toBe(102);
  expect(queues.items.map(({ path }) => path)).toEqual(['/jobs', ...others.sort().slice(0, 99)]);
});

it('the key 42 is found among 20,000, which have pages with and without a search', async () => {
  await mapWith('/users', KEYS);
  const matches = ['42', ...KEYS.filter((key) => key !== '42' && key.includes('42')).sort()];
  const turn = async (all: readonly string[], starts: Record<string, number>) => {
    for (const [name, start] of Object.entries(starts)) {
      await page.getByText(name, { exact: true }).click();
      await shows(new RegExp(`^${(start + 1).toLocaleString('en')} to `));
      expect(await keys()).toEqual(all.slice(start, start + 100));
    }
  };
  await open('application/map/users');
  await turn(KEYS.toSorted(), { Next: 100, Last: 19_900 });
  await search('42');
  await shows('Keys (100 of 598)');
  expect(await keys()).toEqual(matches.slice(0, 100));
  await turn(matches, { Next: 100, Last: 498, Previous: 398, First: 0 });
  expect(await page.getByRole('searchbox').inputValue()).toBe('42');

  await open('tree/fresh');
  await page.getByLabel('Search all paths').fill('users/42');
  await shows('111 matches');
  expect((await paths())[0]).toBe('/users/42');
  await search('42');
  await shows(/^the first 200 of \d+ matches/);
  // Other tests have made two znodes of that name.
  expect((await paths()).slice(0, 3)).toContain('/users/42');
});
