import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { describe, expect, onTestFinished, test } from 'vitest';
import { freePortRanges } from '../../../../examples/support/ports.ts';
import {
  CREATOR_ALL_ACL,
  connect,
  createEnsembleNode,
  type EnsembleNode,
  type FleetOptions,
  formatZxid,
} from '../../../../src/index.ts';
import { Lock, Queue, text } from '../../../../src/recipes/index.ts';
import { openBrowser } from '../../../support/browser.ts';
import { runChildSync } from '../../../support/children.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { has } from '../../../support/prerequisites.ts';
import { printedLines } from '../../../support/printed.ts';
import { some, THREAD_FIRST, thorough } from '../../../support/thorough.ts';
import { eventually, passes } from '../../../support/waiting.ts';
import { as, ask, askJson } from './http.ts';

/* The HTTP ports of a real fleet. The page is the built one: `npm run build`. */

const WAIT = { timeout: 60_000 };
const secret = '7c1f09be52a4d8e6613be90a44d17bc2';
const clientSecret = '52a4d8e6613be90a44d17bc27c1f09be';

async function startFleet(size: number, options: Partial<FleetOptions>): Promise<EnsembleNode[]> {
  const folder = temporaryDirectory('fleet-page');
  const discover = (await freePortRanges(size, 3)).map((port) => `127.0.0.1:${port}`);
  const ports = { admin: { port: 0 }, prometheus: { port: 0 } };
  const common = { discover, secret, leaderTimeout: 5000, logger: () => {}, ...ports, ...options };
  const nodes = await Promise.all(
    discover.map((_, i) => createEnsembleNode({ ...common, dataDir: join(folder, `${i}`) })),
  );
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.stop()));
  });
  return nodes;
}

async function shows(page: Page, selector: string, pattern: RegExp): Promise<void> {
  const shown = async () => (await page.locator(selector).allInnerTexts()).join().replace(/\s+/g, ' ');
  await eventually(
    `the text of ${selector}`,
    passes(async () => expect(await shown()).toMatch(pattern)),
    WAIT,
  );
}

/** Writes until the legend of a chart has a value for its latest point. */
async function plots(page: Page, title: string, { session }: EnsembleNode): Promise<void> {
  const chart = page.getByRole('region', { name: title });
  const hasValue = async (): Promise<boolean> => {
    await session.setData('/a', '');
    const { width } = (await chart.locator('.u-over').boundingBox())!;
    for (const x of [1, width - 2]) await chart.locator('.u-over').hover({ position: { x, y: 10 } });
    const value = (await chart.locator('.u-value').nth(1).textContent())!;
    return title.includes('latency') ? /^\d/.test(value) : Number.parseFloat(value) > 0;
  };
  await eventually(`a point in the chart ${title}`, hasValue, WAIT);
}

test('the overview has the zxids of the other members unless it is brief', async () => {
  const nodes = await startFleet(3, {});
  const { admin } = nodes.find(({ role }) => role === 'leading')!.ports;
  const known = async (path: string) => (await askJson(admin!, path)).members.filter(({ zxid }) => zxid !== null);
  await eventually(
    'three known members',
    passes(async () => expect(await known('/api/overview')).toHaveLength(3)),
    WAIT,
  );
  expect(await known('/api/overview?brief')).toHaveLength(1);
});

test.runIf(has('chromium'))('the client secret shows the health of the fleet, and opens nothing else', async () => {
  const [node] = await startFleet(1, { voters: 1, clientSecret, saslUsers: { bob: 'pass' } });
  const port = node.ports.admin!;
  await using browser = await openBrowser();
  const page = await browser.newPage();
  await page.goto(`http://127.0.0.1:${port}/`);
  await page.getByLabel('secret', { exact: true }).fill(clientSecret);
  await page.keyboard.press('Enter');
  await shows(page, 'main', /voter, leader healthy .* all sessions \d/);
  expect(await ask(port, '/commands/monitor', as(`secret ${clientSecret}`))).toMatchObject({ status: 403 });
  expect(await askJson(port, '/api/overview', as('sasl bob:pass'))).toMatchObject({
    fleet: { state: 'not permitted', decisions: null },
    metrics: null,
  });
});

thorough(test.runIf(has('chromium')).each(THREAD_FIRST))(
  'both sides of a split say so without a logger (thread: %s)',
  async (thread) => {
    const warnings = printedLines();
    const ports = await freePortRanges(2, 3);
    const nodes: EnsembleNode[] = [];
    for (const port of ports) {
      const discover = () => (nodes.length < 2 ? [port] : ports).map((listed) => `127.0.0.1:${listed}`);
      nodes.push(...(await startFleet(1, { thread, voters: 1, host: '127.0.0.1', port, discover, logger: undefined })));
    }
    // A listener does not silence the warning.
    nodes[0].on('dataError', () => {});
    await using browser = await openBrowser();
    const page = await browser.newPage();
    for (const [own, other] of [nodes, nodes.toReversed()]) {
      const text = `ensemble ${other.ensembleId}, and this one to ${own.ensembleId}. Decide whose data to keep`;
      await page.goto(`http://127.0.0.1:${own.ports.admin}/`);
      await shows(page, '#summary', new RegExp(`^The fleet is split.*${text}`));
      expect(warnings.join()).toContain(text);
      expect((await ask(own.ports.prometheus!, '/metrics')).text).toMatch(/^foreign_refusals_count [1-9]/m);
      await eventually('the metric of the node', () => own.metrics().foreignRefusals > 0, WAIT);
    }
  },
);

describe.each(some([false], [true]))('thread: %s', (thread) => {
  test('an instance without a quorum has no metrics of queues', async () => {
    const [own, ...others] = await startFleet(3, { thread });
    await new Queue(own.session, '/mails', { codec: text }).put('a');
    const metrics = async () => (await ask(own.ports.prometheus!, '/metrics')).text;
    await eventually(
      "the queue's metric appears",
      passes(async () => expect(await metrics()).toContain('queue_depth{path="/mails"} 1')),
      WAIT,
    );
    await Promise.all(others.map((node) => node.stop()));
    await eventually(
      "the queue's metric disappears",
      passes(async () => expect(await metrics()).not.toContain('queue_depth')),
      WAIT,
    );
  });

  test('the Prometheus port answers probes without credentials, and offers no administration', async () => {
    const [node] = await startFleet(1, { thread, voters: 1, clientSecret });
    const probe = (path: string) => ask(node.ports.prometheus!, path, { headers: { host: '10.1.2.3:7000' } });
    expect(await probe('/readyz')).toMatchObject({ status: 200 });
    for (const path of ['/', '/api/overview', '/commands']) expect(await probe(path)).toMatchObject({ status: 404 });
    expect(await ask(node.ports.admin!, '/api/overview')).toMatchObject({ status: 401 });
    const { fleet } = await askJson(node.ports.admin!, '/api/overview', {
      headers: { authorization: `secret ${clientSecret}` },
    });
    expect(fleet).toMatchObject({ state: 'current', decisions: expect.any(Array) });

    const endJob = await new Promise<() => void>((running) => {
      new Lock(node.session, '/job').run(() => new Promise<void>(running)).catch(() => {});
    });
    void node.shutdown(WAIT);
    await eventually(
      'the node reports its shutdown',
      passes(async () =>
        expect(await probe('/readyz')).toMatchObject({
          status: 503,
          text: `shutting down: server ${node.id}, leading\n`,
        }),
      ),
      WAIT,
    );
    expect(await probe('/livez')).toMatchObject({ status: 200 });
    endJob();
  });
});

thorough(test.runIf(has('chromium')).each([false, true]))(
  'the page of an observer follows the fleet until it loses its quorum (thread: %s)',
  async (thread) => {
    const nodes = await startFleet(4, { thread });
    const own = await eventually('an observer', () => nodes.find(({ role }) => role === 'observing'), WAIT);
    const others = nodes.filter((node) => node !== own);
    await using browser = await openBrowser();
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${own.ports.admin}/`);
    await shows(
      page,
      '#summary',
      /^failures tolerated 1 can lose a machine no majority of votes in machine \S+ unhealthy 0 voters 3 observers 1 spares 1$/,
    );
    await shows(page, '#instances', /\(this\) observer, spare healthy 127\.0\.0\.1:\d+$/);
    expect(await askJson(own.ports.admin!, '/api/overview')).toMatchObject({
      members: Array(4).fill({ isUp: true }),
      tolerated: { least: 1, most: 1 },
    });

    await others[0].stop();
    await shows(page, '#decisions', new RegExp(`replacing voter ${others[0].id}, .* with server ${own.id}`));
    await shows(page, '#summary', /^failures tolerated 1 .* unhealthy 0 voters 3 observers 0 spares 0$/);
    await others[1].stop();
    await shows(page, '#instances', new RegExp(`${others[1].id} voter down`));
    await others[2].stop();
    await shows(
      page,
      '#summary',
      /has no quorum.* failures tolerated unknown can lose a machine unknown majority of votes unknown unhealthy unknown/,
    );
    expect(await page.textContent('#instances')).not.toMatch(/healthy|leader/);
  },
);

describe.each(THREAD_FIRST)('the embedding application (thread: %s)', (thread) => {
  thorough(test.runIf(has('chromium')))(
    'has its writes, sessions and watches on the page of each instance',
    async () => {
      const nodes = await startFleet(2, { thread, voters: 1 });
      await Promise.all(nodes.map(({ session }) => session.set('/a', '')));
      await using browser = await openBrowser();
      for (const [own, other] of [nodes, nodes.toReversed()]) {
        const metrics = async () => (await askJson(own.ports.admin!, '/api/overview?brief')).metrics;
        own.watch('/', () => {}, { recursive: true });
        await own.session.exists('/missing', { watch: () => {} });
        const before = await metrics();
        await Promise.all(
          Array.from({ length: 100 }, () => nodes.map(({ session }) => session.setData('/a', ''))).flat(),
        );
        await own.sync();
        const after = await metrics();
        expect(after.committed - before.committed).toBeGreaterThanOrEqual(200);
        expect(after).toMatchObject({ p50_commit_latency: expect.any(Number), cnt_updatelatency: 0 });
        expect((await ask(own.ports.prometheus!, '/metrics')).text).toMatch(/^watch_count 0/m);

        const page = await browser.newPage();
        await page.goto(`http://127.0.0.1:${own.ports.admin}/`);
        await shows(page, 'main', /all sessions 2 local sessions 1 network clients 0 local watches 2/);
        expect(await page.textContent('main')).not.toContain('Network requests');
        for (const chart of ['Writes per second', 'Commit latency over 5 to 10 min, ms']) await plots(page, chart, own);
        await page.getByRole('link', { name: 'Sessions' }).click();
        await shows(page, 'tr', new RegExp(`${formatZxid(own.session.id)} [\\d,]+ ms this process`));
        await shows(page, 'tr', new RegExp(`${formatZxid(other.session.id)} [\\d,]+ ms opened at server ${other.id}`));
        await page.getByRole('link', { name: 'Watches' }).click();
        await eventually(
          "the application's answer",
          async () => {
            await page.reload();
            return /^\d/.test((await page.locator('h2').first().textContent())!);
          },
          WAIT,
        );
        await shows(page, 'main', /2 watches in this process path kind \/ recursive \/missing data 0 paths/);
        await page.close();
      }
    },
  );

  test('is told apart from a network client, and does not reveal paths that an ACL hides', async () => {
    const [node] = await startFleet(1, { thread, voters: 1, clientPort: 0 });
    await using client = await connect(`127.0.0.1:${node.ports.client}`);
    await node.session.addAuth('digest', 'ann:password');
    await node.session.create('/private', '', { acl: CREATOR_ALL_ACL });
    for (const path of ['/public', '/private/name']) node.watch(path, () => {});
    await client.exists('/public', { watch: () => {} });
    const get = (name: string) => askJson(node.ports.admin!, `/api/${name}`);
    const check = async (): Promise<void> => {
      expect((await get('overview')).metrics).toMatchObject({ watch_count: 3, sessions_here: 2, clients: 1 });
      expect((await get('watches')).inProcess).toEqual({
        total: 2,
        watches: [{ path: '/public', kind: 'persistent' }],
      });
      const inProcess = (await get('sessions')).sessions.filter(({ isInProcess }) => isInProcess);
      expect(inProcess.map(({ id }) => id)).toEqual([formatZxid(node.session.id)]);
    };
    await eventually("the application's answers", passes(check), WAIT);
  });
});

thorough(test)('the overview responds while the application is blocked, and does not know its watches', async () => {
  const [node] = await startFleet(1, { thread: true, voters: 1 });
  node.watch('/a', () => {});
  const url = `http://127.0.0.1:${node.ports.admin}/api/overview`;
  const program = `fetch('${url}').then((response) => response.text()).then(console.log)`;
  const { metrics } = JSON.parse(runChildSync(process.execPath, ['-e', program]).stdout);
  expect(metrics).toMatchObject({ watch_count: null, clients: 0 });
  const count = async () => (await askJson(node.ports.admin!, '/api/overview')).metrics.watch_count;
  await eventually('the watch is counted', async () => (await count()) === 1, WAIT);
});
