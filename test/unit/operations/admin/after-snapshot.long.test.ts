import { afterEach, expect, onTestFinished, test } from 'vitest';
import { type EnsembleNode, memoryStorage } from '../../../../src/index.ts';
import type { QueueView } from '../../../../src/operations/admin/recipes/views.ts';
import { Queue, Semaphore, text } from '../../../../src/recipes/index.ts';
import { openBrowser } from '../../../support/browser.ts';
import { has } from '../../../support/prerequisites.ts';
import { thorough } from '../../../support/thorough.ts';
import { eventually } from '../../../support/waiting.ts';
import { askJson, startServer, stopServers } from './http.ts';

/* A snapshot does not keep the order of a znode's children, so no view may depend on it. */

afterEach(stopServers);

const numbered = (name: string, count: number) => Array.from({ length: count }, (_, i) => `${name} ${i + 1}`);

async function nextMillisecond() {
  const now = Date.now();
  await eventually('the clock advances', () => Date.now() > now + 1);
}

/** Fills a server, and returns what `read` finds there and on a server that has started from its snapshot. */
async function restarted<View>(fill: (node: EnsembleNode) => Promise<string>, read: (port: number) => Promise<View>) {
  const options = { storage: memoryStorage(), snapCount: 20 };
  const first = await startServer(options);
  const parent = await fill(first.node);
  for (let i = 0; i < 100; i++) await first.node.session.set('/filler', `${i}`);
  const [before, order] = [await read(first.port), first.node.tree.getChildren(parent)!];
  await first.node.stop();
  const second = await startServer(options);
  expect(second.node.tree.getChildren(parent)).toEqual(order.toReversed());
  return { ...second, before, after: await read(second.port) };
}

async function fillQueue({ session }: EnsembleNode) {
  const queue = new Queue(session, '/q', { codec: text });
  await queue.putAll(numbered('dead', 120));
  for (let i = 0; i < 120; i++) await (await queue.take()).setAside();
  await queue.put('the oldest', { priority: 200 });
  await nextMillisecond();
  await queue.putAll(numbered('job', 250));
  await queue.put('with a key', { orderingKey: 'k' });
  return '/q/entries';
}

async function queueOn(port: number, query = ''): Promise<QueueView> {
  const { now, ...view } = await askJson(port, `/api/recipe?kind=queue&path=/q${query}`);
  return view;
}

test("a queue's views and its age are the same", async () => {
  const { node, before, after } = await restarted(fillQueue, (port) =>
    Promise.all([queueOn(port), queueOn(port, '&from=100')]),
  );
  expect(after).toEqual(before);
  expect(after[0].oldestElement?.data?.text).toBe('the oldest');
  const letters = after.flatMap((view) => view.letters.items.map(({ data }) => data?.text));
  expect(letters).toEqual(numbered('dead', 120).toReversed());
  const least = (Date.now() - after[0].oldest!.since) / 1000;
  const [, age] = /^queue_oldest_age_seconds\S* (\S+)/m.exec(await node.metricsText())!;
  expect(Number(age)).toBeGreaterThanOrEqual(least - 0.001);
});

test("a semaphore's holders are in the order of their leases", async () => {
  const { before, after } = await restarted(
    async ({ session }) => {
      for (let i = 0; i < 5; i++) await new Semaphore(session, '/s', 5, { label: `${i}` }).acquire();
      return '/s/leases';
    },
    async (port) => (await askJson(port, '/api/recipe?kind=semaphore&path=/s')).contenders.items,
  );
  expect(after).toEqual(before);
  expect(after.map(({ label }: { label: string }) => label)).toEqual(['0', '1', '2', '3', '4']);
});

test('the lists of recipes show the same ones when they are cut off', async () => {
  const { before, after } = await restarted(
    async ({ session }) => {
      const paths = numbered('/r/recipe', 110);
      await Promise.all(paths.map((path) => session.createPath(`${path}/map/.map/0`)));
      await Promise.all(paths.map((path) => new Queue(session, `${path}/queue`, { codec: text }).put('job')));
      return '/r';
    },
    async (port) => {
      const { maps, queues } = await askJson(port, '/api/recipes');
      return { maps, queues };
    },
  );
  expect([before.maps.total, before.queues.total, before.maps.items.length]).toEqual([110, 110, 100]);
  expect(after).toEqual(before);
});

thorough(test.runIf(has('chromium')))(
  'the page shows the oldest element, and the newest dead letter first',
  async () => {
    const { port } = await restarted(fillQueue, async () => {});
    const browser = await openBrowser();
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${port}/#/application/queue/q`);
    await page.getByText(/, .*: the oldest$/).waitFor();
    const letters = page.locator('.card', { has: page.getByRole('heading', { name: 'Dead letters' }) }).locator('code');
    expect(await letters.allTextContents()).toEqual(numbered('dead', 120).toReversed().slice(0, 100));
  },
);
