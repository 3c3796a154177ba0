import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import { createEnsembleNode, digestId, type EnsembleNode, type Session } from '../../../../src/index.ts';
import { Queue, SharedMap, text } from '../../../../src/recipes/index.ts';
import { openBrowser } from '../../../support/browser.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { has } from '../../../support/prerequisites.ts';
import { thorough } from '../../../support/thorough.ts';
import { Authority } from '../../io/tls/certificates.ts';
import { doubleClick, holdEnter } from './gestures.ts';
import { askJson, startServer, stopServers } from './http.ts';

/* The page of the admin port where it may change something, in a real browser: `npm run build` makes it. */

const test = it.runIf(has('chromium'));

let folder: string;
let node: EnsembleNode;
let session: Session;
let browser: Browser;
let page: Page;
let origin: string;
const errors: string[] = [];
const audited: string[] = [];
let isRefusalExpected = false;

beforeAll(async () => {
  folder = temporaryDirectory('changes');
  const [port] = await freePorts(1);
  node = createEnsembleNode({
    id: 1,
    servers: [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }],
    standalone: true,
    dataDir: folder,
    admin: { port, pageChanges: true },
    audit: (line) => audited.push(line),
  });
  await node.start();
  session = await node.openSession();
  await session.create('/app', 'of everybody');
  await session.create('/app/secret', 'for ann only', {
    acl: [{ perms: 31, scheme: 'digest', id: digestId('ann:pass') }],
  });
  origin = `http://127.0.0.1:${port}/`;
  if (!has('chromium')) return;
  browser = await openBrowser();
  page = await browser.newPage({ viewport: { width: 1200, height: 900 } });
  page.on('pageerror', (error) => errors.push(error.message));
  // The browser itself reports each refusal.
  page.on(
    'console',
    (message) =>
      message.type() === 'error' &&
      !/status of 409/.test(message.text()) &&
      !isRefusalExpected &&
      errors.push(message.text()),
  );
});

afterAll(async () => {
  await browser?.close();
  await node?.stop();
  await stopServers();
});

const shows = (selector: string, text: string | RegExp) => page.locator(selector, { hasText: text }).first().waitFor();
const button = (name: string) => page.getByRole('button', { name, exact: true });
const dialog = () => page.getByRole('dialog');
const closed = () => dialog().waitFor({ state: 'detached' });
/** Data as text, a letter for each byte. */
const stored = async (path: string) => Buffer.from((await session.getData(path)).data ?? []).toString('latin1');

const field = () => dialog().getByLabel('Data', { exact: true });

async function edit(path: string, action = 'Edit data'): Promise<void> {
  await page.goto(`${origin}#/tree${path}`);
  await page.getByRole('heading', { name: decodeURIComponent(path.split('/').at(-1)!) }).waitFor();
  await button(action).click();
}

async function save(): Promise<void> {
  await button('Save').click();
  await closed();
}

const JSON_TYPE = { 'content-type': 'application/json' };
const setApp = (version: number) => ({ kind: 'setData', path: '/app', data: btoa('new'), version });

async function post(
  change: unknown,
  headers: Record<string, string> = JSON_TYPE,
): Promise<{ status: number; answer: { error?: string } }> {
  const body = typeof change === 'string' ? change : JSON.stringify(change);
  const response = await fetch(`${origin}api/change`, { method: 'POST', headers, body });
  return { status: response.status, answer: (await response.json()) as { error?: string } };
}

it('rejects cross-site requests', async () => {
  const { stat } = await session.getData('/app');
  for (const headers of [
    { ...JSON_TYPE, origin: 'http://example.org' },
    { ...JSON_TYPE, origin: 'null' },
  ]) {
    expect(await post(setApp(stat.version), headers)).toMatchObject({ status: 403 });
  }
  for (const type of ['text/plain', 'application/x-www-form-urlencoded']) {
    expect(await post(setApp(stat.version), { 'content-type': type })).toMatchObject({ status: 415 });
  }
  expect((await fetch(`${origin}api/change`)).status).toBe(405);
  expect((await session.getData('/app')).stat.version).toBe(stat.version);
  expect(await post(setApp(stat.version), { ...JSON_TYPE, origin: new URL(origin).origin })).toMatchObject({
    status: 200,
  });
});

it('rejects invalid input with its reason', async () => {
  expect(await post('{')).toMatchObject({ status: 400, answer: { error: 'The body is not valid JSON.' } });
  expect(await post(' '.repeat(3 << 20))).toMatchObject({ status: 413 });
  for (const [change, why] of [
    [null, 'Unknown kind of change'],
    ['['.repeat(500_000) + ']'.repeat(500_000), 'more than 8 levels of nesting'],
    [{ ...setApp(0), more: Array(10_000).fill({}) }, 'more than 10000 values'],
    [{ kind: 'constructor' }, 'Unknown kind of change'],
    [{ ...setApp(0), version: '0' }, 'version'],
    [{ ...setApp(0), data: 'no base64!' }, 'data'],
    [{ kind: 'setAcl', path: '/app', version: 0, acl: [{ scheme: 'world', id: 'anyone', perms: 99 }] }, 'acl'],
    [{ ...setApp(0), path: 'app' }, 'BAD_ARGUMENTS'],
  ] as const) {
    expect(await post(change)).toMatchObject({ status: 400, answer: { error: expect.stringContaining(why) } });
  }
});

it('grants no more permissions than a client has', async () => {
  const write = { ...setApp(0), path: '/app/secret' };
  expect(await post(write)).toMatchObject({ status: 403 });
  expect(await post(write, { ...JSON_TYPE, authorization: 'digest ann:wrong' })).toMatchObject({ status: 403 });
  expect(await post({ kind: 'delete', path: '/app', version: 1 })).toMatchObject({
    status: 409,
    answer: { error: expect.stringContaining('children') },
  });
  expect(await post(write, { ...JSON_TYPE, authorization: 'digest ann:pass' })).toMatchObject({ status: 200 });
  expect(audited.at(-1)).toMatch(/user=127.0.0.1,ann\t.*\toperation=setData\tznode=\/app\/secret\tresult=success/);
});

test('creates a znode by keyboard alone, and shows it', async () => {
  await page.goto(`${origin}#/tree/app`);
  await button('New child').focus();
  await page.keyboard.press('Enter');
  await dialog().getByLabel('Name').waitFor();
  await page.keyboard.type('made');
  await page.keyboard.press('Enter');
  await closed();
  await shows('h1', '/app/made');
  expect(await stored('/app/made')).toBe('');
});

test.each([
  ['text', 'näme', 'n\xc3\xa4me'],
  ['json', '{ "id": 12345678901234567890 }', '{ "id": 12345678901234567890 }'],
  ['hex', '00 ff\n0d', '\x00\xff\r'],
])('writes data as %s', async (form, typed, bytes) => {
  await page.goto(`${origin}#/tree/app/made`);
  await button('Edit data').click();
  await dialog().getByRole('button', { name: form }).click();
  await dialog().getByLabel('Data').fill(typed);
  await dialog().getByRole('button', { name: 'Save' }).click();
  await closed();
  expect(await stored('/app/made')).toBe(bytes);
});

test('preserves JSON formatting, and reports invalid JSON', async () => {
  await session.setData('/app/made', '{"a":[1,2],"b":"x  y"}');
  await page.goto(`${origin}#/tree/app`);
  await page.goto(`${origin}#/tree/app/made`);
  await shows('pre', '"a": [');
  await button('Edit data').click();
  const json = await field().inputValue();
  await field().fill(json.replace('2', ''));
  await dialog().getByRole('button', { name: 'Save' }).click();
  await shows('dialog .bad', /JSON/);
  await field().fill(json.replace('2', '22345678901234567890'));
  await dialog().getByRole('button', { name: 'Save' }).click();
  await closed();
  expect(await stored('/app/made')).toBe('{"a":[1,22345678901234567890],"b":"x  y"}');
});

test('shows a concurrent write, and overwrites it only after confirmation', async () => {
  await page.goto(`${origin}#/tree/app/made`);
  await button('Edit data').click();
  await dialog().getByRole('button', { name: 'text' }).click();
  await dialog().getByLabel('Data').fill('mine');
  await session.setData('/app/made', 'theirs');
  await dialog().getByRole('button', { name: 'Save' }).click();
  await shows('dialog pre', 'theirs');
  expect(await stored('/app/made')).toBe('theirs');
  // The replacement reaches the same version.
  const { version } = (await session.exists('/app/made'))!;
  await session.delete('/app/made');
  await session.create('/app/made');
  for (let i = 0; i < version; i++) await session.setData('/app/made', 'replaced');
  await dialog().getByRole('button', { name: 'Save anyway' }).click();
  await shows('dialog pre', 'replaced');
  await dialog().getByRole('button', { name: 'Save anyway' }).click();
  await closed();
  await shows('pre', 'mine');
});

test('sets an ACL, and offers only what the credentials permit', async () => {
  await page.goto(`${origin}#/tree/app/made`);
  await button('Edit ACL').click();
  await dialog().getByLabel('write').uncheck();
  await dialog().getByLabel('admin').uncheck();
  await dialog().getByRole('button', { name: 'Save' }).click();
  await closed();
  await button('Delete').waitFor();
  expect(await button('Edit data').count()).toBe(0);
  expect(await session.getAcl('/app/made')).toMatchObject({ acl: [{ scheme: 'world', perms: 13 }] });
});

test('writes with the permissions of the given credentials', async () => {
  await page.goto(`${origin}#/tree/app/secret`);
  await page.getByLabel('user:password').fill('ann:pass');
  await button('Use these credentials').click();
  await button('Edit data').click();
  await dialog().getByLabel('Data').fill('by ann');
  await dialog().getByRole('button', { name: 'Save' }).click();
  await closed();
  await shows('pre', 'by ann');
  await button('Edit ACL').click();
  // Whoever may change it sees it whole, so that saving it keeps it.
  expect(await dialog().getByLabel('Id').inputValue()).toBe(digestId('ann:pass'));
  await page.keyboard.press('Escape');
  await closed();
});

test('keeps the deadline of a key', async () => {
  await using map = await SharedMap.open(session, '/map', { codec: text });
  await map.set('a/b', 'old', { ttl: 3_600_000 });
  const { deadline } = (await (await fetch(`${origin}api/recipe?kind=map&path=/map`)).json()).entries.items[0];
  for (const value of ['new', 'newer']) {
    await edit('/map/a%252Fb');
    await field().fill(value);
    await save();
    await shows('pre', value);
  }
  expect([map.get('a/b'), await stored('/map/.map/expires-a%2Fb')]).toEqual(['newer', `${deadline}`]);
  expect(map.ttlOf('a/b')).toBeLessThanOrEqual(3_600_000);
  // A conflict is still reported, and a deadline that no longer applies stays that way.
  const write = { ...setApp(0), path: '/map/a%2Fb' };
  expect(await post(write)).toMatchObject({ status: 409, answer: { znode: { data: btoa('newer') } } });
  await session.setData(write.path, 'for ever');
  expect(await post({ ...write, version: 3 })).toMatchObject({ status: 200 });
  expect(map.ttlOf('a/b')).toBe(Number.POSITIVE_INFINITY);
});

it('does not count an edit as an attempt of a job', async () => {
  const queue = new Queue(session, '/jobs', { codec: text });
  await queue.put('now');
  await queue.put('later', { delay: 3_600_000 });
  const elements = async (): Promise<{ path: string }[]> => {
    const { lists } = await askJson(node.ports.admin!, '/api/recipe?kind=queue&path=/jobs');
    return [...lists.waiting.items, ...lists.delayed.items];
  };
  for (const { path } of await elements()) await post({ ...setApp(0), path });
  expect(await elements()).toMatchObject(Array(2).fill({ attempts: 0, data: { text: 'new' } }));
});

test('refuses a password in place of its hash, and keeps the ids that an ACL has', async () => {
  const acl = [
    { perms: 31, scheme: 'world', id: 'anyone' },
    { perms: 1, scheme: 'digest', id: 'old:unhashed' },
  ];
  await session.create('/shared', '', { acl });
  await edit('/shared', 'Edit ACL');
  await button('Add an entry').click();
  await dialog().getByLabel('Scheme').last().selectOption('digest');
  await dialog().getByLabel('Id').last().fill('alice:pw');
  isRefusalExpected = true;
  await button('Save').click();
  await shows('dialog .bad', 'a digest id needs the hash of the password');
  await dialog().getByLabel('Id').last().fill(digestId('alice:pw'));
  await save();
  isRefusalExpected = false;
  expect((await session.getAcl('/shared')).acl).toEqual([
    ...acl,
    { perms: 31, scheme: 'digest', id: digestId('alice:pw') },
  ]);
  for (const id of ['alice:password', digestId('alice:pw', 'SHA-256')]) {
    const create = { kind: 'create', path: '/shared/a', data: '', isSequential: false, acl: [{ ...acl[1], id }] };
    expect(await post(create)).toMatchObject({ status: 400 });
  }
});

test.each([
  ['plain', 'hello 1\n'],
  ['joiners', '👩\u200d💻 می\u200cخواهم 1'],
  ['crlf', '\ufeff{\r\n"a": 1\r\n}\r\n'],
])('changes only what was edited, in any form: %s', async (name, data) => {
  await session.create(`/${name}`, data);
  await edit(`/${name}`);
  expect(await page.getByRole('button', { name: 'hex', pressed: true, includeHidden: true }).count()).toBe(0);
  for (const form of ['json', 'hex', 'json', 'text']) await dialog().getByRole('button', { name: form }).press('Enter');
  await dialog().getByRole('button', { name: 'text', pressed: true }).waitFor();
  await field().fill((await field().inputValue()).replace('1', '2'));
  await save();
  expect((await session.getData(`/${name}`)).data).toEqual(Buffer.from(data.replace('1', '2')));
});

test.each([
  ['null', null],
  ['mixed', 'a\r\nb\nc\r'],
])('writes nothing without an edit: %s', async (name, data) => {
  await session.create(`/${name}`, data);
  await edit(`/${name}`);
  await dialog().getByRole('button', { name: 'text' }).click();
  await save();
  expect((await session.exists(`/${name}`))!.version).toBe(0);
});

thorough(test)('a double click or a held Enter key does not answer the next question', async () => {
  const acl = ['a:1', 'b:2'].map((user) => ({ perms: 1, scheme: 'digest', id: digestId(user) }));
  await session.create('/once', '', { acl: [...acl, { perms: 31, scheme: 'world', id: 'anyone' }] });
  await edit('/once', 'Edit ACL');
  await doubleClick(button('Remove this entry').first());
  expect(await button('Remove this entry').count()).toBe(2);
  await page.keyboard.press('Escape');
  const posts: string[] = [];
  page.on('request', (request) => request.method() === 'POST' && posts.push(request.postDataJSON().kind));
  await holdEnter(button('Delete'), () => dialog().waitFor());
  await session.setData('/once', 'theirs');
  await doubleClick(dialog().getByRole('button', { name: 'Delete' }), button('Delete anyway'));
  await page.keyboard.press('Escape');
  await button('Edit data').click();
  await field().fill('mine');
  await holdEnter(button('Save'), () => button('Save anyway').focus());
  await doubleClick(button('Save anyway'));
  await shows('pre', 'mine');
  expect(posts).toEqual(['delete', 'setData', 'setData']);
});

test('deletes a znode after confirmation, on a phone too', async () => {
  await page.setViewportSize({ width: 360, height: 640 });
  await page.goto(`${origin}#/tree/app/made`);
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme });
    await button('New child').click();
    await dialog().getByText('ACL').click();
    const { width, height } = (await dialog().boundingBox())!;
    expect([width <= 360, height <= 640]).toEqual([true, true]);
    expect(await dialog().evaluate((element) => element.scrollWidth <= element.clientWidth)).toBe(true);
    await page.keyboard.press('Escape');
    await closed();
  }
  await button('Delete').click();
  await dialog().getByRole('button', { name: 'Delete' }).click();
  await closed();
  await shows('h1', /\/app$/);
  expect(await session.exists('/app/made')).toBeNull();
});

thorough(test)('asks for the client secret first, and shows the tree to its holder', async ({ onTestFinished }) => {
  const clientSecret = '7c1f09be52:a4d8e6613b';
  const [port] = await freePorts(1);
  const options = { dataDir: join(folder, 'guarded'), clientSecret, saslUsers: { bob: 'pass' }, admin: { port } };
  const guarded = await createEnsembleNode(options);
  onTestFinished(() => guarded.stop());
  await guarded.session.create('/kept', 'for clients only');
  const visitor = await browser.newPage();
  const logIn = async (label: string, proof: string): Promise<void> => {
    await visitor.getByLabel(label, { exact: true }).fill(proof);
    await visitor.getByRole('button', { name: 'Use these credentials' }).click();
  };
  await visitor.goto(`http://127.0.0.1:${port}/#/tree/kept`);
  await logIn('secret', 'wrong');
  await visitor.getByText('Not authenticated', { exact: true }).waitFor();
  expect(await visitor.getByLabel('Scheme').inputValue()).toBe('secret');
  expect(await visitor.content()).not.toContain('for clients only');
  await visitor.getByLabel('Scheme').selectOption('sasl');
  await logIn('user:password', 'bob:pass');
  await visitor.locator('pre', { hasText: 'for clients only' }).waitFor();
  await visitor.getByRole('button', { name: 'Log out bob' }).click();
  await logIn('secret', clientSecret);
  await visitor.locator('pre', { hasText: 'for clients only' }).waitFor();

  const acl = [{ perms: 31, scheme: 'digest', id: digestId('ann:pass') }];
  await guarded.session.create('/own', 'for ann only', { acl });
  await visitor.goto(`http://127.0.0.1:${port}/#/tree/own`);
  await visitor.getByText('The ACL restricts who can read this znode.').waitFor();
  await visitor.getByLabel('user:password').first().fill('ann:pass');
  await visitor.getByRole('button', { name: 'Use these credentials' }).first().click();
  await visitor.locator('pre', { hasText: 'for ann only' }).waitFor();
  await visitor.close();
});

thorough(test)('edits a znode over HTTPS', async () => {
  const server = await startServer({ admin: { tls: new Authority('servers').sign(), pageChanges: true } });
  await using secure = await browser.newPage({ ignoreHTTPSErrors: true });
  await server.node.session.create('/a', 'old');
  await secure.goto(`https://127.0.0.1:${server.port}/#/tree/a`);
  await secure.getByRole('button', { name: 'Edit data' }).click();
  await secure.getByRole('dialog').getByLabel('Data').fill('over TLS');
  await secure.getByRole('button', { name: 'Save' }).click();
  await secure.locator('pre', { hasText: 'over TLS' }).waitFor();
});

test('has raised no browser error', () => {
  expect(errors).toEqual([]);
});
