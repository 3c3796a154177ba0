import { describe, expect, onTestFinished, test } from 'vitest';
import { freePortRanges } from '../../../../examples/support/ports.ts';
import { createEnsembleNode } from '../../../../src/index.ts';
import { json, Lock, Queue, Schedule, SharedMap } from '../../../../src/recipes/index.ts';
import { openBrowser } from '../../../support/browser.ts';
import { has } from '../../../support/prerequisites.ts';
import { THREAD_FIRST } from '../../../support/thorough.ts';
import { eventually, passes } from '../../../support/waiting.ts';
import { scratch } from '../archive/server.ts';

/* A fleet with the options of docs/getting-started/production.md. The page is the built one: `npm run build`. */

const clientSecret = '52a4d8e6613be90a44d17bc27c1f09be';
const MARKUP = '<img src=x onerror="document.title=1">';

async function startApplication(thread: boolean) {
  const folder = scratch();
  const discover = (await freePortRanges(3, 3)).map((port) => `127.0.0.1:${port}`);
  const options = {
    discover,
    thread,
    secret: '7c1f09be52a4d8e6613be90a44d17bc2',
    leaderTimeout: 5000,
    backups: { to: folder('.') },
    logger: () => {},
    prometheus: { port: 0 },
    admin: { port: 0, pageChanges: true },
    clientSecret,
    fourLetterWords: ['srvr', 'mntr'],
  };
  const nodes = await Promise.all(discover.map((_, i) => createEnsembleNode({ ...options, dataDir: folder(`${i}`) })));
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.stop()))));
  const { session } = nodes[1];
  const mails = new Queue(session, '/mails', { codec: json<string>() });
  const [worked, ran] = [new AbortController(), new AbortController()];
  const fail = () => Promise.reject(new Error(MARKUP));
  await mails.put(MARKUP, { id: MARKUP });
  await mails.on('deadLetter', () => worked.abort()).work(fail, { attempts: 1, signal: worked.signal });
  await mails.putAll(['a', 'b']);
  await new Schedule(session, '/report', { every: 100 })
    .on('failed', () => ran.abort())
    .run(fail, { signal: ran.signal });
  await new Lock(session, '/locks/<b>', { label: MARKUP }).acquire();
  await (await SharedMap.open(nodes[1], '/users', { codec: json() })).set(MARKUP, MARKUP, { ttl: 3_700_000 });
  await nodes[0].sync();
  return { node: nodes[0], mails };
}

describe.each(THREAD_FIRST)('thread: %s', (thread) => {
  test.runIf(has('chromium'))('the page shows locks, jobs and maps as text, and retries a dead letter', async () => {
    const { node, mails } = await startApplication(thread);
    await using browser = await openBrowser();
    const page = await browser.newPage();
    const errors: unknown[] = [];
    page.on('pageerror', (error) => errors.push(error));
    const row = (...texts: (string | RegExp)[]) =>
      texts.reduce((rows, hasText) => rows.filter({ hasText }), page.locator('tr')).waitFor();
    const open = async (...names: string[]) => {
      expect(await page.locator('main img, main b').count()).toBe(0);
      for (const name of names) await page.getByRole('link', { name, exact: true }).click();
    };
    await page.goto(`http://127.0.0.1:${node.ports.admin}/#/application`);
    await page.getByRole('combobox').selectOption('secret');
    await page.locator('form input').fill(clientSecret);
    await page.getByRole('button', { name: 'Use these credentials' }).click();
    await row('/locks/<b>', `:${process.pid}`, MARKUP);
    await row('/report', 'failed', MARKUP, 'no process runs it');
    await open('/locks/<b>');
    await row('holds', MARKUP);
    await open('Application', '/report');
    await page.getByText('Processes that can run it').waitFor();
    await row('failed', MARKUP);
    await open('Application', '/users');
    await row(MARKUP, 'in 1 h');
    await open('Sessions');
    await row(`:${process.pid}`, '/locks/<b>');
    await open('Application', '/mails');
    await page.getByText('Dead letters, newest first (1)').waitFor();
    await row(MARKUP);
    await open();
    await page.getByRole('button', { name: 'Discard' }).click();
    await page.getByRole('button', { name: 'Cancel' }).press('Enter');
    await page.getByRole('button', { name: 'Retry' }).click();
    await page.getByText('Dead letters, newest first (0)').waitFor();
    await eventually(
      'the entries are back in the queue',
      passes(async () => expect(await mails.counts()).toMatchObject({ entries: 3, setAside: 0 })),
    );
    expect(errors).toEqual([]);
  });
});
