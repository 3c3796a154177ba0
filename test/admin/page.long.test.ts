import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePorts } from '../../examples/support/ports.ts';
import { connect, createEnsembleNode, digestId, type EnsembleNode, type Session } from '../../src/index.ts';
import { openBrowser } from '../browser.ts';
import { has } from '../prerequisites.ts';
import { startServer, stopServers } from './http.ts';

/* The page of the admin port in a real browser. It is the built one: `npm run build`. */

let folder: string;
let nodes: EnsembleNode[] = [];
let session: Session;
let browser: Browser;
let page: Page;
let origin: string;
const errors: string[] = [];

beforeAll(async () => {
  if (!has('chromium')) return;
  folder = mkdtempSync(join(tmpdir(), 'zab-page-'));
  const free = await freePorts(10);
  const servers = [1, 2, 3].map((id) => ({
    id,
    host: '127.0.0.1',
    quorumPort: free.pop()!,
    electionPort: free.pop()!,
    client: { host: '127.0.0.1', port: free.pop()! },
  }));
  const admin = free.pop()!;
  nodes = servers.map(({ id, client }) =>
    createEnsembleNode({
      id,
      servers,
      reconfigEnabled: true,
      tickTime: 500,
      dataDir: join(folder, String(id)),
      clientPort: client.port,
      clientHost: client.host,
      admin: id === 1 ? { port: admin } : undefined,
    }),
  );
  await Promise.all(nodes.map((node) => node.start()));
  session = await connect(`127.0.0.1:${servers[0].client.port}`);
  await session.createPath('/app/config', '{"replicas":3}');
  await session.create('/app/bytes', Uint8Array.of(0, 1, 255));
  const secret = [{ perms: 31, scheme: 'digest', id: digestId('ann:pass') }];
  await session.create('/app/secret', 'for ann only', { acl: secret });
  await session.create('/app/alive', null, { mode: 'ephemeral' });
  browser = await openBrowser();
  page = await browser.newPage({ viewport: { width: 1200, height: 900 } });
  page.on('pageerror', (error) => errors.push(error.message));
  page.on('console', (message) => message.type() === 'error' && errors.push(message.text()));
  origin = `http://127.0.0.1:${admin}/`;
});

afterAll(async () => {
  await browser?.close();
  await session?.close();
  await stopServers();
  await Promise.all(nodes.map((node) => node.stop()));
  if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
});

const shows = (selector: string, text: string | RegExp) => page.locator(selector, { hasText: text }).first().waitFor();

describe.runIf(has('chromium'))('in a browser', () => {
  it('shows the ensemble, and that a member is down', async () => {
    await page.goto(origin);
    for (const role of ['leader', 'follower']) await shows('td', role);
    await shows('#server', /server 1, (leader|follower), epoch \d/);
    await page.locator('canvas').nth(2).waitFor();
    await nodes[2].stop();
    await shows('td', 'no response');
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme });
      const picture = join(folder, `${colorScheme}.png`);
      await page.screenshot({ path: picture });
      expect(statSync(picture).size).toBeGreaterThan(10_000);
    }
  });

  it('leads through the tree by keyboard and by search, and shows data in its form', async () => {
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

  it('shows what an ACL protects only to those who prove that they may read it', async () => {
    await page.goto(`${origin}#/tree/app/secret`);
    await shows('p', 'The ACL restricts who can read');
    expect(await page.content()).not.toContain('for ann only');
    expect(await page.content()).not.toContain('czxid');
    await page.getByLabel('user:password').fill('ann:pass');
    await page.getByRole('button', { name: 'Use these credentials' }).click();
    await shows('pre', 'for ann only');
  });

  it('lists sessions with what they own', async () => {
    await page.goto(`${origin}#/sessions`);
    await page.getByRole('link', { name: '/app/alive' }).click();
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
  it('asks for a login where clients need one, and takes that of a SASL user', async () => {
    const { node, port } = await startServer({ saslUsers: { zoë: 'pass €' }, enforceAuthSchemes: ['sasl'] });
    await (await node.openSession()).create('/private', 'for zoë', { acl: [{ perms: 31, scheme: 'sasl', id: 'zoë' }] });
    const tab = await browser.newPage();
    tab.on('pageerror', (error) => errors.push(error.message));
    await tab.goto(`http://127.0.0.1:${port}/#/tree/private`);
    await tab.getByText('this server requires authentication').waitFor();
    await tab.getByLabel('Scheme').selectOption('sasl');
    await tab.getByLabel('user:password').fill('zoë:pass €');
    await tab.getByRole('button', { name: 'Use these credentials' }).click();
    await tab.locator('pre', { hasText: 'for zoë' }).waitFor();
    await tab.getByRole('link', { name: 'Ensemble', exact: true }).click();
    await tab.getByText('Only super users can see the metrics of this server').waitFor();
    await tab.getByRole('button', { name: 'Log out zoë' }).click();
    await tab.getByText('this server requires authentication').waitFor();
  });

  it('has made no error, and has asked nobody else', () => {
    expect(errors).toEqual([]);
  });
});
