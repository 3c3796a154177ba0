import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import { connect, createEnsembleNode, digestId, type EnsembleNode, type Session } from '../../../../src/index.ts';
import { openBrowser } from '../../../support/browser.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { has } from '../../../support/prerequisites.ts';
import { thorough } from '../../../support/thorough.ts';
import { as, ask, startServer, stopServers } from './http.ts';
import { PROXY_USER, startNginx } from './nginx.ts';

/* The page of the admin port in a real browser. It is the built one: `npm run build`. */

let folder: string;
let nodes: EnsembleNode[] = [];
let newNode: (id: number) => EnsembleNode;
let session: Session;
let browser: Browser;
let page: Page;
let origin: string;
const errors: string[] = [];

beforeAll(async () => {
  if (!has('chromium')) return;
  folder = temporaryDirectory('page');
  const free = await freePorts(10);
  const servers = [1, 2, 3].map((id) => ({
    id,
    host: '127.0.0.1',
    quorumPort: free.pop()!,
    electionPort: free.pop()!,
    client: { host: '127.0.0.1', port: free.pop()! },
  }));
  const admin = free.pop()!;
  newNode = (id) =>
    createEnsembleNode({
      id,
      servers,
      reconfigEnabled: true,
      selfRepair: true,
      maxRequestBytes: 2 << 20,
      tickTime: 500,
      dataDir: join(folder, String(id)),
      clientPort: servers[id - 1].client.port,
      clientHost: '127.0.0.1',
      admin: id === 1 ? { port: admin } : undefined,
    });
  nodes = [1, 2, 3].map(newNode);
  await Promise.all(nodes.map((node) => node.start()));
  session = await connect(`127.0.0.1:${servers[0].client.port}`);
  await session.createPath('/app/config', '{"replicas":3}');
  await session.create('/app/bytes', Uint8Array.of(0, 1, 255));
  const secret = [{ perms: 31, scheme: 'digest', id: digestId('ann:pass') }];
  await session.create('/app/secret', 'for ann only', { acl: secret });
  await session.create('/app/alive', null, { mode: 'ephemeral' });
  browser = await openBrowser();
  page = await newTab();
  page.on('console', (message) => message.type() === 'error' && errors.push(message.text()));
  origin = `http://127.0.0.1:${admin}/`;
});

afterAll(async () => {
  await browser?.close();
  await session?.close();
  await stopServers();
  await Promise.all(nodes.map((node) => node.stop()));
});

/** A tab that is not in UTC, and in which the page polls ten times as often. */
async function newTab(options?: BrowserContextOptions): Promise<Page> {
  const tab = await browser.newPage({ viewport: { width: 1200, height: 900 }, timezoneId: 'Asia/Kolkata', ...options });
  tab.on('pageerror', (error) => errors.push(error.message));
  await tab.addInitScript('{ const set = setTimeout; window.setTimeout = (run, ms) => set(run, ms / 10); }');
  return tab;
}

const shows = (selector: string, text: string | RegExp, tab = page) =>
  tab.locator(selector, { hasText: text }).first().waitFor();

/** Waits until a fact of the overview has this value. */
const showsFact = (name: string, value: string, tab = page) =>
  shows('.facts > div', new RegExp(`^${name}${value}$`), tab);

async function logIn(tab: Page, credential: string): Promise<void> {
  await tab.getByLabel('user:password').fill(credential);
  await tab.getByRole('button', { name: 'Use these credentials' }).click();
}

/** Evaluates to the words of up to 20 letters that span two lines. */
const BROKEN_WORDS = `{
  const broken = [];
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    for (const { 0: word, index } of texts.currentNode.data.matchAll(/(?<![\\w+/])[a-z]{2,20}(?![\\w+/=])/gi)) {
      const range = new Range();
      range.setStart(texts.currentNode, index);
      range.setEnd(texts.currentNode, index + word.length);
      if (range.getClientRects().length > 1) broken.push(word);
    }
  }
  broken;
}`;

describe.runIf(has('chromium'))('the overview', () => {
  it('shows the identity, the failures tolerated, and exact counts of clients and znodes', async () => {
    await page.goto(origin);
    await showsFact('ensemble identity', nodes[0].ensembleId!);
    await showsFact('failures tolerated', '1');
    await showsFact('repair in progress', 'none');
    await showsFact('network clients', '1');
    await showsFact('znodes', `${[...nodes[0].tree.walk('/')].length}`);
    expect(await page.locator('.table td:last-child').allTextContents()).toEqual(['1', '0', '0']);
    await shows('.u-legend', 'UTC+05:30');
  });

  it('shows the ensemble, and that a member is down', async () => {
    for (const role of ['leader', 'follower']) await shows('td', role);
    await shows('#server', /server 1, (leader|follower), epoch \d/);
    await page.locator('canvas').nth(2).waitFor();
    await nodes[2].stop();
    await shows('td', 'no response');
    await showsFact('failures tolerated', '0');
    // Server 3 might have been the leader.
    await shows('#server', /epoch/);
    await nodes[0].ready();
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme });
      const picture = join(folder, `${colorScheme}.png`);
      await page.screenshot({ path: picture });
      expect(statSync(picture).size).toBeGreaterThan(10_000);
    }
  });
});

describe.runIf(has('chromium'))('the tree', () => {
  it('navigates the tree by keyboard and by search, and shows data in its format', async () => {
    await page.goto(`${origin}#/tree`);
    await page.getByRole('link', { name: /^app/ }).focus();
    await page.keyboard.press('Enter');
    await page.getByRole('link', { name: /^config/ }).click();
    await shows('pre', '"replicas": 3');
    await page.getByRole('button', { name: 'hex' }).click();
    await shows('pre', /^000000 {2}7b 22 72/);
    await page.getByRole('searchbox').fill('BYT');
    await page.getByRole('link', { name: '/app/bytes' }).click();
    await shows('pre', '000000  00 01 ff');
  });

  it('goes back in time, by the history and by the slider', async () => {
    await session.setData('/app/config', '{"replicas":5}');
    await page.goto(`${origin}#/tree/app/config`);
    await shows('pre', '"replicas": 5');
    await shows('td', 'dataChanged');
    await page.locator('tr', { hasText: 'created' }).getByRole('link').click();
    await shows('pre', '"replicas": 3');
    await page.getByRole('button', { name: 'Back to now' }).click();
    await shows('pre', '"replicas": 5');
    await page.getByRole('slider').focus();
    await page.keyboard.press('Home');
    await shows('.error', 'does not exist at that time');
  });

  it('distinguishes changes within one millisecond, and names the time zone', async () => {
    await session.create('/burst', '0');
    await Promise.all([1, 2, 3, 4, 5].map((value) => session.setData('/burst', `value ${value}`)));
    await page.goto(`${origin}#/tree/burst`);
    const { mtime } = nodes[0].tree.exists('/burst')!;
    const local = new Date(Number(mtime) + 5.5 * 3_600_000).toISOString().slice(0, 19).replace('T', ' ');
    await shows('tr', `mtime${local} UTC+05:30`);
    await page.locator('tr', { hasText: 'value 2' }).getByRole('link').click();
    await shows('pre', 'value 2');
    await shows('output', /UTC\+05:30, after 0x/);
  });
});

describe.runIf(has('chromium'))('large and long content', () => {
  it('does not round numbers in JSON, and says when data is truncated', async () => {
    await session.create('/numbers', '{"id":9007199254740993,"price":1.10}');
    await page.goto(`${origin}#/tree/numbers`);
    await shows('pre', '"id": 9007199254740993, "price": 1.10');
    await nodes[0].session.create('/large', 'a line of text\n'.repeat(70_000));
    await session.create('/binary', new Uint8Array(5000));
    // The layout of a megabyte of text is slow.
    const style = await page.addStyleTag({ content: 'pre { display: none }' });
    await page.goto(`${origin}#/tree/large`);
    await shows('.warn', 'Only the first 1,048,576 of 1,050,000 bytes are shown');
    await page.goto(`${origin}#/tree/binary`);
    await shows('td', '5,000 bytes');
    await style.evaluate((element) => element.remove());
  });

  thorough(it)('pages through 2,500 children', async () => {
    await session.create('/many', '');
    await Promise.all(
      Array.from({ length: 2500 }, (_, i) => session.create(`/many/${1001 + i}`, '', { mode: 'ephemeral' })),
    );
    await page.goto(`${origin}#/tree/many`);
    const turn = async (label: string, range: string, first: number, last: number) => {
      if (label !== '') await page.locator(`[aria-label="${label} page"]`).click();
      await shows('.pager', `${range} of 2,500`);
      const names = await page.locator('.list a > :first-child').allTextContents();
      expect(names).toEqual(Array.from({ length: last - first + 1 }, (_, i) => `${first + i}`));
    };
    await turn('', '1–1,000', 1001, 2000);
    await turn('Last', '2,001–2,500', 3001, 3500);
    await turn('Previous', '1,001–2,000', 2001, 3000);
    await turn('Next', '2,001–2,500', 3001, 3500);
    await page.goto(`${origin}#/sessions`);
    await shows('summary', 'the first 1,000 of 2,501');
    const beyond = await (await fetch(`${origin}api/znode?path=/many&from=9000`)).json();
    expect(beyond).toMatchObject({ page: { from: 2000, total: 2500 } });
    expect((await fetch(`${origin}api/znode?from=-1`)).status).toBe(400);
  });

  thorough(it)('breaks no word and fits the width of a phone', async () => {
    await session.create('/app/the-lock-of-a-worker-with-a-very-long-name', '', { mode: 'ephemeral' });
    await page.setViewportSize({ width: 360, height: 700 });
    for (const [view, text] of [
      ['tree/app', 'created'],
      ['', 'no response'],
    ]) {
      await page.goto(`${origin}#/${view}`);
      await shows('td', text);
      expect(await page.evaluate(BROKEN_WORDS)).toEqual([]);
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(360);
    }
    await page.setViewportSize({ width: 1200, height: 900 });
  });
});

describe.runIf(has('chromium'))('what the caller can see', () => {
  it('does not claim that a missing or protected znode has no children', async () => {
    await page.goto(`${origin}#/tree/none`);
    await shows('.list', 'no such znode');
    await shows('.error', /does not exist\.$/);
    await page.goto(`${origin}#/tree/app/secret`);
    await shows('.list', 'children hidden by its ACL');
  });

  it('shows ACL-protected data only to callers with read permission', async () => {
    await page.goto(`${origin}#/tree/app/secret`);
    await shows('p', 'The ACL restricts who can read');
    expect(await page.content()).not.toContain('for ann only');
    expect(await page.content()).not.toContain('czxid');
    await logIn(page, 'ann:pass');
    await shows('pre', 'for ann only');
  });

  it('lists sessions with what they own', async () => {
    // Only a list of more than three is collapsed.
    for (const name of ['a', 'b', 'c']) await session.create(`/owned-${name}`, '', { mode: 'ephemeral' });
    await page.goto(`${origin}#/sessions`);
    await page.locator('summary').first().click();
    await page.locator('a', { hasText: '/app/alive' }).click();
    await shows('td', 'ephemeralOwner');
  });

  it('only reads unless changes are switched on', async () => {
    await page.goto(`${origin}#/tree/app`);
    await shows('td', 'czxid');
    expect(await page.getByRole('group', { name: 'Changes' }).count()).toBe(0);
    const change = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' };
    expect((await fetch(`${origin}api/change`, change)).status).toBe(403);
  });
});

describe.runIf(has('chromium'))('with credentials', () => {
  thorough(it)('asks for a login where clients need one, and accepts that of a SASL user', async () => {
    const { node, port } = await startServer({ saslUsers: { zoë: 'pass €' }, enforceAuthSchemes: ['sasl'] });
    await (await node.openSession()).create('/private', 'for zoë', { acl: [{ perms: 31, scheme: 'sasl', id: 'zoë' }] });
    const tab = await newTab();
    await tab.goto(`http://127.0.0.1:${port}/#/tree/private`);
    await tab.getByText('this server requires authentication').waitFor();
    await tab.getByLabel('Scheme').selectOption('sasl');
    await logIn(tab, 'zoë:pass €');
    await tab.locator('pre', { hasText: 'for zoë' }).waitFor();
    await tab.getByRole('link', { name: 'Ensemble', exact: true }).click();
    await tab.getByText('Only super users and holders of the client secret can see the metrics').waitFor();
    await tab.getByRole('button', { name: 'Log out zoë' }).click();
    await tab.getByText('this server requires authentication').waitFor();
    await tab.close();
  });

  it.runIf(has('nginx'))("works behind nginx with the manual's configuration", async () => {
    const admin = { allowedHosts: ['zk.localhost'], pageChanges: true };
    const { node, port } = await startServer({ admin });
    const credential = 'zoë:пароль 🔑 ';
    const acl = [{ perms: 31, scheme: 'digest', id: digestId(credential) }];
    await (await node.openSession()).create('/private', 'for zoë', { acl });
    await using nginx = await startNginx(port);
    const tab = await newTab({ httpCredentials: PROXY_USER });
    // Browsers resolve these names to the loopback address themselves.
    const site = `http://zk.localhost:${nginx.port}`;
    await tab.goto(`${site}/zookeeper#/tree/private`);
    await logIn(tab, credential);
    await tab.getByRole('button', { name: 'Edit data' }).click();
    await tab.getByRole('dialog').getByLabel('Data').fill('through the proxy');
    await tab.getByRole('button', { name: 'Save' }).click();
    await shows('pre', 'through the proxy', tab);
    await tab.goto(`${site}/bare#/tree/private`);
    await shows('pre', 'through the proxy', tab);
    expect(tab.url()).toBe(`${site}/bare/#/tree/private`);
    for (const path of ['commands', 'commands/']) {
      await tab.goto(`${site}/zookeeper/${path}`);
      await tab.getByRole('link', { name: 'ruok' }).click();
      await shows('body', '"command" : "ruok"', tab);
    }
    await tab.goto(`http://other.localhost:${nginx.port}/zookeeper/#/tree`);
    await shows('.error', 'add it to admin.allowedHosts', tab);
    await tab.goto(`${site}/zookeeper/#/tree/private`);
    await tab.getByRole('button', { name: 'Edit data' }).click();
    await tab.getByRole('dialog').getByLabel('Data').fill('too late');
    await node.stop();
    await tab.getByRole('button', { name: 'Save' }).click();
    await shows('dialog .bad', 'in place of the server, with status 502. The outcome is unknown', tab);
    await tab.close();
  });
});

describe.runIf(has('chromium'))('unconfirmed transactions', () => {
  // test/unit/operations/archive/unconfirmed.long.test.ts shows when a server sets these fields.
  it('marks changes and past trees that are not known to be committed', async () => {
    const { node, port } = await startServer({ dataDir: join(folder, 'unconfirmed') });
    await node.session.create('/a', 'doubtful');
    const tab = await newTab();
    await tab.route(/api\/(?:znode|history)/, async (route) => {
      const body = await (await route.fetch()).json();
      for (const change of body.changes ?? []) change.unconfirmed = true;
      await route.fulfill({ json: { ...body, unconfirmedAfter: '0x100000001' } });
    });
    await tab.goto(`http://127.0.0.1:${port}/#/tree/a?at=${Date.now()}`);
    await shows('.error', 'after 0x100000001 that are not known to be committed', tab);
    await shows('td', 'created (unconfirmed)', tab);
    await shows('.history', 'does not know whether they were committed', tab);
    await tab.close();
  });
});

describe.runIf(has('chromium'))('after failures', () => {
  thorough(it)(
    'cancels an abandoned past tree, refuses a time before a restore, and reports corrupt files',
    async () => {
      const { node, port } = await startServer({ dataDir: join(folder, 'restored'), admin: { restore: true } });
      await (await node.openSession()).create('/a', 'saved');
      const admin = as('digest any:thing');
      const { bytes: body } = await ask(port, '/commands/snapshot', admin);
      const tab = await newTab();
      await tab.goto(`http://127.0.0.1:${port}/#/tree/a`);
      await shows('pre', 'saved', tab);
      await tab.route(/api\/znode.*at=/, () => {}, { times: 1 });
      const [held] = await Promise.all([tab.waitForRequest(/at=/), tab.getByRole('slider').press('Home')]);
      const cancelled = tab.waitForEvent('requestfailed', (request) => request === held);
      await shows('p', 'rebuilding the tree', tab);
      await tab.getByRole('slider').press('ArrowRight');
      await cancelled;
      await shows('td', 'created', tab);
      await ask(port, '/commands/restore', { ...admin, body });
      await node.openSession();
      await tab.reload();
      await shows('.error', /cannot be shown.*do not go back to that time/, tab);
      await tab.getByRole('button', { name: 'Back to now' }).click();
      await shows('pre', 'saved', tab);

      // A corrupt record ends the past tree early.
      for (const data of ['corrupt me', 'later']) await node.session.setData('/a', data);
      const files = join(folder, 'restored/version-2');
      const log = join(files, readdirSync(files).find((name) => name.startsWith('log.'))!);
      const bytes = readFileSync(log);
      bytes[bytes.indexOf('corrupt me')]++;
      writeFileSync(log, bytes, { flag: 'r+' });
      await tab.goto(`http://127.0.0.1:${port}/#/tree/a?at=${Date.now()}`);
      await shows('.error', 'older than requested', tab);
      await tab.close();
    },
  );

  thorough(it)('shows a lost quorum, a repair and a restart, and recovers without a reload', async () => {
    await session.close();
    await page.close();
    const [overview, tree] = [await newTab(), await newTab()];
    await Promise.all([overview.goto(origin), tree.goto(`${origin}#/tree/app/config`)]);
    await shows('pre', 'replicas', tree);
    await nodes[1].stop();
    await shows('#notice', 'no quorum', tree);
    await showsFact('znodes', 'unknown', overview);
    await showsFact('failures tolerated', 'none: no quorum', overview);

    await nodes[0].stop();
    await shows('.error', 'The server is not responding', overview);
    await shows('#notice', 'No contact with the server', tree);
    const files = join(folder, '1/version-2');
    for (const name of readdirSync(files))
      if (/^(log|snapshot)\./.test(name)) writeFileSync(join(files, name), 'corrupt'.repeat(9));
    nodes[0] = newNode(1);
    const repaired = nodes[0].start();
    await showsFact('repair in progress', 'this server has quarantined its data.*', overview);
    for (const name of ['znodes', 'last transaction', 'epoch']) await showsFact(name, 'unknown', overview);
    await shows('.error', 'no quorum since it started', tree);

    nodes = [nodes[0], newNode(2), newNode(3)];
    await Promise.all([repaired, nodes[1].start(), nodes[2].start()]);
    await showsFact('repair in progress', 'none', overview);
    await shows('pre', 'replicas', tree);
    await tree.locator('#notice').waitFor({ state: 'hidden' });
  });

  it('has raised no browser error, and has made no third-party request', () => {
    expect(errors).toEqual([]);
  });
});
