import { hostname } from 'node:os';
import { Cron } from 'croner';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { connect, type EnsembleNode, OPEN_ACL, Perms } from '../../../../src/index.ts';
import {
  Election,
  int,
  json,
  Lock,
  Queue,
  ReadWriteLock,
  Schedule,
  Semaphore,
  SharedMap,
  text,
} from '../../../../src/recipes/index.ts';
import { thorough } from '../../../support/thorough.ts';
import { eventually, passes } from '../../../support/waiting.ts';
import { as, ask, askJson, type ServerOptions, startServer, stopServers } from './http.ts';

/* The page's API and the metrics for recipes. test/unit/operations/admin/page-application.long.test.ts has the page. */

afterEach(stopServers);

const OWN = `${hostname()
  .toLowerCase()
  .replaceAll(/[^a-z\d.-]/g, '-')
  .slice(0, 63)}:${process.pid}`;
const clientSecret = '52a4d8e6613be90a44d17bc27c1f09be';

async function start(options: ServerOptions = {}) {
  const server = await startServer({ prometheus: { port: 0 }, ...options });
  const { node, port } = server;
  const recipe = (kind: string, path: string, more = '') =>
    askJson(port, `/api/recipe?kind=${kind}&path=${path}${more}`);
  const change = (body: object) =>
    ask(port, '/api/change', { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } });
  const metrics = async (header?: string) => (await ask(node.ports.prometheus!, '/metrics', as(header))).text;
  return { ...server, recipe, change, metrics, list: (query = '') => askJson(port, `/api/recipes${query}`) };
}

async function deadLetters(node: EnsembleNode, path: string, ids: string[]) {
  const queue = new Queue(node.session, path, { codec: text });
  const stop = new AbortController();
  let left = ids.length;
  queue.on('deadLetter', () => --left === 0 && stop.abort());
  for (const id of ids) await queue.put(`job ${id}`, { id });
  await queue.work(({ value }) => Promise.reject(new Error(`no ${value}`)), { attempts: 1, signal: stop.signal });
  return queue;
}

describe('locks', () => {
  test.each(['curator', 'kazoo'] as const)(
    'name their holders and waiters without a label, in the layout %s',
    async (layout) => {
      const { node, clients, recipe, list } = await start();
      await using client = await connect(clients);
      await new Lock(client, '/locks/a', { layout }).acquire();
      new Lock(node.session, '/locks/a', { layout, label: 'second' }).acquire().catch(() => {});
      await eventually(
        'both contenders',
        passes(async () =>
          expect((await recipe('lock', '/locks/a')).contenders.items).toMatchObject([
            {
              holds: true,
              process: OWN,
              label: '',
              session: `0x${client.id.toString(16)}`,
              requested: expect.any(Number),
            },
            { holds: false, process: OWN, label: 'second' },
          ]),
        ),
      );
      expect((await list()).locks.items).toMatchObject([{ kind: 'lock', path: '/locks/a', contenders: { total: 2 } }]);
    },
  );

  test('of every kind are found, but not free ones', async () => {
    const { node, list } = await start();
    const { session } = node;
    const { read } = new ReadWriteLock(session, '/rw');
    const semaphore = new Semaphore(session, '/pool', 1);
    await Promise.all([read.acquire(), read.acquire(), semaphore.acquire(), new Lock(session, '/free').run(() => {})]);
    semaphore.acquire().catch(() => {});
    await new Promise((leads) => new Election(session, '/leader').lead(() => new Promise(leads)).catch(() => {}));
    const held = { holds: true, process: OWN };
    await eventually(
      'all locks are listed',
      passes(async () =>
        expect((await list()).locks.items).toMatchObject([
          { kind: 'election', path: '/leader', contenders: { items: [held] } },
          { kind: 'semaphore', path: '/pool', contenders: { items: [held, { holds: false }] } },
          { kind: 'lock', path: '/rw', contenders: { items: [{ ...held, side: 'read' }, held] } },
        ]),
      ),
    );
    expect((await list('?text=POO')).locks.total).toBe(1);
  });
});

describe('a queue', () => {
  test('has its counts, its oldest element, its running jobs and its dead letters', async () => {
    const { node, recipe, metrics } = await start();
    const queue = await deadLetters(node, '/mails', ['a', 'b']);
    await queue.put('running', { id: 'r' });
    await queue.take();
    await queue.put('oldest', { priority: 200 });
    await queue.put('newer');
    await queue.put('tomorrow', { delay: 86_400_000 });
    expect(await recipe('queue', '/mails')).toMatchObject({
      waiting: 2,
      running: 1,
      delayed: 1,
      deadLetters: 2,
      oldestElement: { data: { text: 'oldest' } },
      jobs: { items: [{ callerId: 'r', consumer: OWN, data: { text: 'running' } }] },
      letters: { items: [{ callerId: 'b', error: 'no job b', attempts: 1 }, { callerId: 'a' }] },
      mayChange: false,
    });
    expect(await metrics()).toMatch(
      /^queue_depth{path="\/mails"} 2$.*^queue_oldest_age_seconds{path="\/mails"} [\d.]+$.*^queue_dead_letters{path="\/mails"} 2$/ms,
    );
  });

  test('has the error of an element that waits for a retry', async () => {
    const { node, recipe } = await start();
    const [queue, stopping] = [new Queue(node.session, '/retried', { codec: text }), new AbortController()];
    await queue.on('failed', () => {}).put('bad');
    const fail = () => Promise.reject(new Error('refused')).finally(() => stopping.abort());
    await queue.work(fail, { backoff: () => 3_600_000, signal: stopping.signal });
    expect(await recipe('queue', '/retried')).toMatchObject({
      lists: { retrying: { items: [{ attempts: 1, error: 'refused' }] } },
    });
  });

  test('takes the first of the same millisecond as its oldest element, whatever its priority', async () => {
    const { node, recipe } = await start();
    const queue = new Queue(node.session, '/ties', { codec: text });
    await queue.put('taken');
    await queue.take();
    await node.session.multi(
      [200, 100, 300].map((priority) => ({
        type: 'create',
        path: `/ties/entries/entry-${priority}-`,
        data: `${priority}`,
        mode: 'persistentSequential',
      })),
    );
    expect(await recipe('queue', '/ties')).toMatchObject({ waiting: 3, oldestElement: { data: { text: '200' } } });
  });

  test('counts elements that are due, although no consumer has moved them', async () => {
    const { node, list } = await start();
    await new Queue(node.session, '/later', { codec: text }).put('soon', { delay: 1 });
    await eventually(
      'the queue is listed',
      passes(async () => expect((await list()).queues.items).toMatchObject([{ waiting: 1, delayed: 0, oldest: {} }])),
    );
  });

  test('lets the page retry and discard a dead letter, once', async () => {
    const { node, recipe, change } = await start({ admin: { pageChanges: true } });
    const queue = await deadLetters(node, '/mails', ['a', 'b']);
    const [b, a] = (await recipe('queue', '/mails')).letters.items.map(({ id }) => ({ path: '/mails', id }));
    for (const [request, status] of [
      [{ kind: 'retry', ...a }, 200],
      [{ kind: 'retry', ...a }, 404],
      [{ kind: 'discard', ...b }, 200],
      [{ kind: 'discard', path: '/mails', id: '../entries' }, 404],
    ] as const)
      expect((await change(request)).status).toBe(status);
    expect(await queue.take()).toMatchObject({ value: 'job a', callerId: 'a' });
    expect([await queue.put('again', { id: 'b' }), node.tree.getChildren('/mails/marks/failures')]).toEqual([true, []]);
  });
});

test('a schedule has its next and its last runs', async () => {
  const { node, recipe, metrics } = await start();
  const stop = new AbortController();
  let runs = 0;
  const job = () => (++runs === 2 ? Promise.reject(new Error('no database')) : undefined);
  await new Schedule(node.session, '/jobs/report', { every: 50 })
    .on('missed', () => {})
    .on('failed', () => stop.abort())
    .run(job, { signal: stop.signal });
  const view = await recipe('schedule', '/jobs/report');
  expect(view).toMatchObject({ next: expect.any(Number), lastSuccess: expect.any(Number), candidates: { total: 0 } });
  expect(view.runs.items[0]).toMatchObject({ status: 'failed', error: 'no database' });
  const text = await metrics();
  expect(text).toContain(`schedule_last_success_timestamp_seconds{path="/jobs/report"} ${view.lastSuccess / 1000}\n`);
  expect(text).toContain('schedule_last_run_failed{path="/jobs/report"} 1\n');
  await eventually(
    'the schedule is overdue',
    passes(async () => expect(await metrics()).not.toContain('schedule_overdue_seconds{path="/jobs/report"} 0\n')),
  );
  await eventually('a later due time', async () => (await recipe('schedule', '/jobs/report')).next > view.next);
});

test('a cron expression is evaluated once for all scrapes and views', async () => {
  const { node, recipe, metrics, list } = await start();
  const stop = new AbortController();
  const running = new Schedule(node.session, '/jobs/leap', { cron: '0 0 29 2 *' }).run(() => {}, {
    signal: stop.signal,
  });
  await eventually('the first due time', () => Number(node.tree.getData('/jobs/leap/last')?.text()) > 0);
  stop.abort();
  await running;
  const { next } = await recipe('schedule', '/jobs/leap');
  expect(new Date(next).toISOString()).toContain('-02-29T00:00');
  using forward = vi.spyOn(Cron.prototype, 'nextRun');
  using backward = vi.spyOn(Cron.prototype, 'previousRuns');
  expect(await metrics()).toContain('schedule_overdue_seconds{path="/jobs/leap"} 0\n');
  await list();
  expect(await recipe('schedule', '/jobs/leap')).toMatchObject({ next });
  expect([forward.mock.calls, backward.mock.calls]).toEqual([[], []]);
});

test('a map has its keys, values and deadlines', async () => {
  const { node, recipe, list } = await start();
  const [map, counts] = [
    await SharedMap.open(node, '/map', { codec: json() }),
    await SharedMap.open(node, '/n', { codec: int }),
  ];
  await Promise.all([map.set('a/b', { n: 1 }, { ttl: 60_000 }), map.set('z', 'x'.repeat(1000)), counts.set('k', 1)]);
  const [first, second] = (await recipe('map', '/map')).entries.items;
  expect(first).toMatchObject({ key: 'a/b', data: { text: '{"n":1}' }, deadline: first.written + 60_000 });
  expect([second.deadline, second.data.text.length, second.data.bytes]).toEqual([null, 300, 1002]);
  expect((await recipe('map', '/n')).entries.items[0].data).toMatchObject({ isBinary: true, text: '00 00 00 01' });
  expect((await recipe('map', '/map', '&text=Z')).entries.total).toBe(1);
  expect((await list()).maps.items).toMatchObject([
    { path: '/map', size: 2 },
    { path: '/n', size: 1 },
  ]);
});

test('ACLs hide recipes, values and errors, and refuse changes', async () => {
  const { node, port, list, recipe, change, metrics } = await start({ admin: { pageChanges: true } });
  const closed = [{ scheme: 'digest', id: 'ann:2DgKvNE1TEqF9kVbIVpfK2v3Fs0=', perms: Perms.ALL }];
  for (const path of ['/SECRET/queue', '/open']) await deadLetters(node, path, ['SECRET']);
  const [{ id }] = (await recipe('queue', '/open')).letters.items;
  for (const path of [`set-aside/${id}`, `marks/failures/${id}`, `marks/tags/set-aside.${id}`])
    await node.session.setAcl(`/open/${path}`, closed);
  await node.session.setAcl('/open/set-aside', [{ ...OPEN_ACL[0], perms: Perms.READ }]);
  await node.session.setAcl('/SECRET', closed);
  expect(JSON.stringify([await list(), await recipe('queue', '/open')])).not.toContain('SECRET');
  expect((await ask(port, '/api/recipe?kind=queue&path=/SECRET/queue')).status).toBe(403);
  expect((await change({ kind: 'discard', path: '/open', id })).status).toBe(403);
  expect((await metrics()).match(/^queue_dead_letters.*/gm)).toEqual([
    'queue_dead_letters{path="other"} 1',
    'queue_dead_letters{path="/open"} 1',
  ]);
});

test('the client secret shows the sessions that own znodes, and gives the metrics their paths', async () => {
  const { node, port, metrics } = await start({ clientSecret, fourLetterWords: ['srvr', 'mntr'] });
  await using idle = await node.openSession();
  await new Lock(node.session, '/lock').acquire();
  await new Queue(node.session, '/mails', { codec: text }).put('a');
  const header = `secret ${clientSecret}`;
  const { sessions } = await askJson(port, '/api/sessions', as(header));
  expect(sessions).toMatchObject([{ process: OWN }]);
  expect(sessions[0].id).not.toContain(idle.id.toString(16));
  expect((await ask(port, '/api/watches', as(header))).status).toBe(200);
  for (const route of ['sessions', 'recipes']) expect((await ask(port, `/api/${route}`)).status).toBe(401);
  expect(await metrics(header)).toContain('queue_depth{path="/mails"} 1\n');
  expect(await metrics()).toContain('queue_depth{path="other"} 1\n');
});

test('the labels of the metrics are bounded', async () => {
  const { node, metrics } = await start();
  await Promise.all(
    Array.from({ length: 120 }, (_, i) => new Queue(node.session, `/q/${i}`, { codec: text }).put('a')),
  );
  const lines = (await metrics()).match(/^queue_depth.*/gm);
  expect([lines?.length, lines?.at(-1)]).toEqual([101, 'queue_depth{path="other"} 20']);
});

test('idle queues leave their labels to those with elements or dead letters', async () => {
  const { node, metrics } = await start();
  await deadLetters(node, '/z/dead', ['a']);
  await new Queue(node.session, '/z/long', { codec: text }).put('a');
  const idle = Array.from({ length: 120 }, (_, i) => new Queue(node.session, `/q/${i}`, { codec: text }));
  await Promise.all(idle.map((queue) => queue.put('a', { delay: 3_600_000 })));
  const lines = (await metrics()).split('\n');
  expect(lines).toContain('queue_dead_letters{path="/z/dead"} 1');
  expect(lines).toContain('queue_depth{path="/z/long"} 1');
});

thorough(test)('100,000 elements give a small response', async () => {
  const { node, port } = await start();
  const queue = new Queue(node.session, '/long', { codec: int });
  for (let i = 0; i < 20; i++) await queue.putAll(Array(5000).fill(i));
  // The elements are also the keys of a map.
  await node.session.create('/long/entries/.map');
  for (const query of ['kind=queue&path=/long', 'kind=map&path=/long/entries']) {
    const { text } = await ask(port, `/api/recipe?${query}`);
    expect(text).toContain('100000');
    expect(text.length).toBeLessThan(50_000);
  }
});

thorough(test)('a listing survives the deletion of the children that it has not reached', async () => {
  const { node, recipe } = await start();
  const map = await SharedMap.open(node, '/map', { codec: int });
  const keys = Array.from({ length: 20_000 }, (_, i) => `${i}`);
  await Promise.all(keys.map((key) => map.set(key, 1)));
  const [view] = await Promise.all([recipe('map', '/map'), ...keys.map((key) => map.delete(key))]);
  expect(view.entries.total).toBeLessThanOrEqual(20_000);
  expect((await recipe('map', '/map')).entries).toEqual({ total: 0, offset: 0, items: [] });
});
