import { afterEach, describe, expect, test } from 'vitest';
import { Perms } from '../../../../src/index.ts';
import type { ElementView, Page, QueueView } from '../../../../src/operations/admin/recipes/views.ts';
import { Queue, text } from '../../../../src/recipes/index.ts';
import { eventually } from '../../../support/waiting.ts';
import { ask, askJson, startServer, stopServers } from './http.ts';

/* The lists of a queue's elements and the search for one, in the page's API. */

afterEach(stopServers);

const HOUR = 3_600_000;
const ROUTE = '/api/recipe?kind=queue&path=/q';
const CLOSED = [{ scheme: 'digest', id: 'ann:2DgKvNE1TEqF9kVbIVpfK2v3Fs0=', perms: Perms.ALL }];

const valuesOf = ({ items }: Page<ElementView>) => items.map(({ data }) => data?.text);
const numbers = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => `${from + i}`);

async function start() {
  const { node, port } = await startServer();
  const queue = new Queue(node.session, '/q', { codec: text });
  const view = (query: Record<string, string> = {}): Promise<QueueView> =>
    askJson(port, `${ROUTE}&${new URLSearchParams(query)}`);
  const find = async (id: string) => (await view({ find: id })).found!;
  const failOnce = async (id: string, attempts: number) => {
    const stop = new AbortController();
    await queue.put(id, { id });
    await queue
      .once('failed', () => stop.abort())
      .work(() => Promise.reject(new Error('no')), { attempts, backoff: () => HOUR, signal: stop.signal });
  };
  return { session: node.session, port, queue, view, find, failOnce };
}

describe('the lists', () => {
  test('have each element once, in the order in which they run', async () => {
    const { queue, view, failOnce } = await start();
    await failOnce('again', 2);
    await queue.put('running');
    await queue.take();
    await queue.put('later', { delay: 2 * HOUR, priority: 1 });
    await queue.put('sooner', { delay: HOUR, id: 's' });
    await queue.put('low', { priority: 200 });
    await queue.put('due', { delay: 1 });
    await queue.putAll(['a', 'b']);
    await queue.put('high', { priority: 5 });
    await eventually('an element is due', async () => (await view()).waiting === 5);
    const { lists, delayed, found } = await view();
    expect([delayed, found]).toEqual([3, null]);
    expect(lists.retrying.items).toMatchObject([{ callerId: 'again', attempts: 1, due: expect.any(Number) }]);
    expect(lists.delayed.items).toMatchObject([{ callerId: 's', attempts: 0, priority: 100 }, { priority: 1 }]);
    expect(valuesOf(lists.waiting)).toEqual(['high', 'a', 'b', 'due', 'low']);
    for (const value of valuesOf(lists.waiting)) expect((await queue.take()).value).toBe(value);
  });

  test('show the ordering key of an element apart from its value', async () => {
    const { queue, view } = await start();
    await queue.putAll(['dead', 'postponed', 'waiting'], { orderingKey: '<b>👍' });
    await queue.on('deadLetter', () => {}).run((job) => job.setAside('gone'));
    await queue.run((job) => job.release({ delay: HOUR }));
    const { lists, letters, waiting, delayed } = await view();
    expect([waiting, delayed, letters.items[0].error]).toEqual([1, 1, 'gone']);
    expect([letters, lists.delayed, lists.waiting].map(({ items }) => items)).toMatchObject(
      ['dead', 'postponed', 'waiting'].map((value) => [
        { orderingKey: '<b>👍', data: { text: value, bytes: value.length } },
      ]),
    );
  });

  test.each([
    ['waiting', 0],
    ['delayed', HOUR],
  ] as const)('reach every %s element in both directions', async (name, delay) => {
    const { queue, view } = await start();
    await queue.putAll(numbers(0, 1250), { delay });
    const read = async (cursor: string, offset: number) => {
      const page = (await view({ [name]: cursor })).lists[name];
      expect([page.total, page.offset, valuesOf(page)]).toEqual([1250, offset, numbers(offset, 1250).slice(0, 100)]);
      return page.items;
    };
    let cursor = 'first';
    for (let at = 0; at < 1250; at += 100) cursor = `after:${(await read(cursor, at)).at(-1)!.id}`;
    await read(cursor, 1250);
    cursor = 'last';
    for (let at = 1150; at > -100; at -= 100) cursor = `before:${(await read(cursor, Math.max(0, at)))[0].id}`;
  });

  test('skip nothing when the previous page has been consumed', async () => {
    const { session, queue, view } = await start();
    await queue.putAll(numbers(0, 250));
    const { items } = (await view()).lists.waiting;
    await Promise.all(items.map(({ path }) => session.delete(path)));
    expect(valuesOf((await view({ waiting: `after:${items[99].id}` })).lists.waiting)).toEqual(numbers(100, 200));
  });

  test('refuse a bad cursor', async () => {
    const { port } = await start();
    for (const query of ['waiting=5', 'delayed=after:', 'retrying=before:../x', 'waiting=at:entry-100-0000000001'])
      expect(await ask(port, `${ROUTE}&${query}`)).toMatchObject({
        status: 400,
        text: expect.stringContaining(`The parameter ${query.split('=')[0]} must be`),
      });
  });
});

describe('the search', () => {
  test('tells the state of an element, by its id and by its name', async () => {
    const { queue, find, failOnce } = await start();
    await failOnce('dead letter', 1);
    await failOnce('retrying', 2);
    await queue.put('running', { id: 'running' });
    await queue.take();
    await queue.put('waiting', { id: 'waiting', keepId: HOUR });
    await queue.put('delayed', { id: 'delayed', delay: HOUR });
    for (const state of ['dead letter', 'retrying', 'running', 'waiting', 'delayed']) {
      const found = await find(state);
      expect(found).toMatchObject([{ state, element: { callerId: state, data: { text: state } } }]);
      expect(await find(found[0].element!.id)).toEqual(found);
    }
  });

  test('takes any id, also the name of another element', async () => {
    const { queue, find } = await start();
    for (const id of ['../a/b', ' ?&#%+ ', '\0😀', 'x'.repeat(5000)]) {
      expect(await find(id)).toEqual([]);
      await queue.put('odd', { id });
      expect(await find(id)).toMatchObject([{ state: 'waiting' }]);
    }
    const { id } = (await find('../a/b'))[0].element!;
    await queue.put('namesake', { id });
    expect((await find(id)).map(({ element }) => element?.callerId)).toEqual([id, '../a/b']);
  });

  test('knows a completed element only while its id is kept', async () => {
    const { session, queue, find } = await start();
    for (const [id, keepId] of Object.entries({ kept: HOUR, brief: 1, plain: 0 })) {
      await queue.put(id, { id, keepId });
      await queue.run(() => {});
    }
    const { ctime } = (await session.exists('/q/marks/ids/id-kept'))!;
    expect(await find('kept')).toEqual([{ state: 'completed', element: null, keptUntil: ctime + HOUR }]);
    expect(await find('plain')).toEqual([]);
    await eventually('the id is free', async () => (await find('brief')).length === 0);
  });

  test('follows no stale or corrupt link', async () => {
    const { session, queue, find } = await start();
    await queue.put('old', { id: 'a' });
    const { path, id } = (await find('a'))[0].element!;
    await session.delete(path);
    expect(await find('a')).toEqual([]);
    await session.create(path, 'new');
    expect([await find('a'), await find(id)]).toMatchObject([[], [{ element: { callerId: null } }]]);
    await session.setData('/q/marks/ids/id-a', '{');
    expect(await find('a')).toEqual([]);
  });

  test.each([
    ['entries', []],
    ['entries/NAME', [{ data: null, callerId: null }]],
    ['marks', [{ data: { text: 'value' } }]],
    ['marks/ids/id-a', [{ data: { text: 'value' } }]],
  ])('finds no id if %s is closed, and by name only what the list shows', async (closed, shown) => {
    const { session, queue, view, find } = await start();
    await queue.put('value', { id: 'a', keepId: HOUR });
    const { id } = (await find('a'))[0].element!;
    await session.setAcl(`/q/${closed.replace('NAME', id)}`, CLOSED);
    expect(await find('a')).toEqual([]);
    expect((await find(id)).map(({ element }) => element)).toMatchObject(shown);
    expect((await view()).lists.waiting.items).toMatchObject(shown);
  });
});
