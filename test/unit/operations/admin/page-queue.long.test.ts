import type { Browser } from 'playwright-core';
import { afterAll, afterEach, expect, onTestFinished, test } from 'vitest';
import { Queue, Schedule, text } from '../../../../src/recipes/index.ts';
import { openBrowser } from '../../../support/browser.ts';
import { has } from '../../../support/prerequisites.ts';
import { thorough } from '../../../support/thorough.ts';
import { doubleClick, holdEnter } from './gestures.ts';
import { startServer, stopServers } from './http.ts';

/* The jobs of an application in a browser. The page is the built one: `npm run build`. */

let browser: Browser | undefined;

afterEach(stopServers);
afterAll(() => browser?.close());

const ID = '<b>trial</b>/ada?a=1&b#c';

async function start() {
  const { node, port } = await startServer({ admin: { pageChanges: true } });
  browser ??= await openBrowser();
  const page = await browser.newPage();
  onTestFinished(() => page.close());
  return {
    node,
    page,
    queue: new Queue(node.session, '/q', { codec: text }),
    open: (recipe: string) => page.goto(`http://127.0.0.1:${port}/#/application/${recipe}`),
    card: (name: string) => page.locator('.card', { has: page.getByRole('heading', { name }) }),
    async refresh() {
      const old = await page.locator('.card').first().elementHandle();
      await page.getByRole('button', { name: 'Refresh' }).click();
      await old!.waitForElementState('hidden');
    },
  };
}

thorough(test.runIf(has('chromium')))(
  'the page turns the pages of each list, and keeps a search meanwhile',
  async () => {
    const { page, queue, open, card, refresh } = await start();
    const values = Array.from({ length: 250 }, (_, i) => `job ${i + 1}`);
    await queue.putAll(values.toReversed());
    for (const _ of values) await (await queue.take()).setAside();
    await queue.putAll(values, { delay: 3_600_000 });
    await queue.put('wanted', { id: ID });
    await open('queue/q');
    const search = page.getByRole('searchbox');
    await search.fill('x'.repeat(9000));
    await page.getByText('too long for a request').waitFor();
    await page.route(/find=slow/, () => {});
    await Promise.all([page.waitForRequest(/find=slow/), search.fill('slow')]);
    await Promise.all([
      page.waitForEvent('requestfailed', (request) => request.url().includes('find=slow')),
      search.fill('nothing'),
    ]);
    await card('Not found').waitFor();
    await search.fill(ID);
    await card('Found: waiting').getByText(ID).waitFor();
    for (const list of [card('Delayed'), card('Dead letters')])
      for (const [name, first] of Object.entries({ Last: 151, Previous: 51, First: 1, Next: 101 })) {
        await list.getByRole('link', { name }).click();
        await list.getByText(`${first} to ${first + 99}`).waitFor();
        expect(await list.locator('code').allTextContents()).toEqual(values.slice(first - 1, first + 99));
      }
    await queue.take();
    const table = card('Delayed').locator('.table');
    await table.evaluate((element) => element.scrollTo(0, 500));
    await refresh();
    expect(await table.evaluate((element) => element.scrollTop)).toBe(500);
    await page.reload();
    await card('Found: running').waitFor();
    await card('Delayed').getByText('101 to 200').waitFor();
    expect(await search.inputValue()).toBe(ID);
  },
);

thorough(test.runIf(has('chromium')))(
  'the stacks of dead letters and runs are collapsed, and stay as they are set',
  async () => {
    const { node, page, queue, open, refresh } = await start();
    const [worked, ran] = [new AbortController(), new AbortController()];
    const sendInvoice = () => Promise.reject(new Error('no database'));
    await queue.put('a');
    await queue.on('deadLetter', () => worked.abort()).work(sendInvoice, { attempts: 1, signal: worked.signal });
    await new Schedule(node.session, '/s', { every: 100 })
      .on('failed', () => ran.abort())
      .run(sendInvoice, { signal: ran.signal });
    for (const kind of ['queue', 'schedule']) {
      await open(`${kind}/${kind[0]}`);
      await page.getByRole('heading', { name: kind }).waitFor();
      for (const isOpen of [false, true, false]) {
        await refresh();
        expect(await page.getByText('at sendInvoice').isVisible()).toBe(isOpen);
        await page.locator('summary').click();
      }
    }
  },
);

test.runIf(has('chromium'))('one gesture concerns one job, and the page names it', async () => {
  const { page, queue, open, card } = await start();
  for (const id of ['a', 'b', 'c', ID]) {
    await queue.put('value', { id });
    await (await queue.take()).setAside();
  }
  const posts: string[] = [];
  page.on('request', (request) => request.method() === 'POST' && posts.push(request.postDataJSON().kind));
  const button = (title: string, name: string) => card(title).getByRole('button', { name, exact: true }).first();
  const says = (words: string) => page.getByRole('status').getByText(words).waitFor();
  await open('queue/q?find=a');
  await doubleClick(button('Found', 'Discard'), button('Found', 'Discard for good'));
  await button('Found', 'Cancel').press('Enter');
  await holdEnter(button('Found', 'Discard'), () => button('Found', 'Discard for good').focus());
  expect(posts).toEqual([]);
  await button('Found', 'Discard for good').press('Enter');
  await says('Discarded a.');
  await card('Not found').waitFor();

  const retry = button('Dead letters', 'Retry');
  await doubleClick(retry);
  await card('Dead letters, newest first (2)').waitFor();
  await says(`Retried ${ID}.`);

  // The list is drawn again while the mouse button is down.
  await retry.hover();
  await page.mouse.down();
  const old = await retry.elementHandle();
  await page.getByRole('button', { name: 'Refresh' }).dispatchEvent('click');
  await old!.waitForElementState('hidden');
  await page.mouse.up();

  await queue.discard('c');
  // This button can be where Retry was a moment ago, so a click on it could count as part of that double click.
  await button('Dead letters', 'Discard').press('Enter');
  await button('Dead letters', 'Discard for good').press('Enter');
  await says('The discard of c failed. The dead letter no longer exists.');
  expect(posts).toEqual(['discard', 'retry', 'discard']);
});

thorough(test.runIf(has('chromium')))(
  'no row moves after an action, so quick clicks reach the jobs that they aim at',
  async () => {
    const { page, queue, open, card } = await start();
    await queue.putAll(Array.from({ length: 103 }, (_, i) => `job ${103 - i}`));
    for (let i = 0; i < 103; i++) await (await queue.take()).setAside();
    await page.setViewportSize({ width: 1280, height: 1200 });
    await open('queue/q');
    const letters = card('Dead letters');
    const places = [];
    for (const i of [0, 1, 3])
      places.push((await letters.getByRole('button', { name: 'Retry' }).nth(i).boundingBox())!);
    for (const [i, { x, y }] of places.entries()) {
      await page.mouse.click(x + 5, y + 5);
      await card(`Waiting (${i + 1})`).waitFor();
      // A second click that is too late for a double click finds the same row.
      await page.mouse.click(x + 5, y + 5);
    }
    expect(await card('Waiting').locator('code').allTextContents()).toEqual(['job 1', 'job 2', 'job 4']);
    expect(await letters.getByRole('button', { name: 'Retried' }).first().boundingBox()).toMatchObject({
      y: places[0].y,
    });
    await letters.getByRole('link', { name: 'Next' }).click();
    await letters.getByText('98 to 100').waitFor();
    expect(await letters.locator('code').allTextContents()).toEqual(['job 101', 'job 102', 'job 103']);
  },
);

test.runIf(has('chromium'))('a text that is cut off says so', async () => {
  const { page, queue, open } = await start();
  await queue.put('value', { id: 'i'.repeat(1001), orderingKey: 'k'.repeat(101) });
  await (await queue.take()).setAside('e'.repeat(1001));
  await open('queue/q');
  for (const start of ['i'.repeat(1000), `key ${'k'.repeat(100)}`, 'e'.repeat(1000)])
    await page.getByText(`${start} … (cut off)`, { exact: true }).waitFor();
});
