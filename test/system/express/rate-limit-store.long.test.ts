import express from 'express';
import { MemoryStore, type Options, rateLimit, type Store } from 'express-rate-limit';
import { expect, test, vi } from 'vitest';
import { openRateLimitStore } from '../../../examples/express/rate-limit-store.ts';
import { advance, allPairs, listen, MINUTE, startNode } from './rig.ts';

/* The example's store and the package's MemoryStore get the same requests and calls. */

const WINDOW = 15 * MINUTE;
const KEY = '127.0.0.1';

/** Each store has a limiter, with a longer window and a higher limit than the one before it. */
async function clientOf(stores: Store[], options: Partial<Options>) {
  const logged: string[] = [];
  const log = (error: unknown) => void logged.push(String(error));
  const logger = { warn: log, error: log };
  const decrements = stores.map((store) => vi.spyOn(store, 'decrement'));
  const limiters = stores.map((store, i) =>
    rateLimit({ store, windowMs: (i + 1) * WINDOW, limit: i + 2, logger, ...options }),
  );
  const app = express().use(limiters);
  const url = await listen(app.get('/:status', ({ params }, response) => response.sendStatus(Number(params.status))));
  return async (step: string) => {
    if (step === 'reset') return limiters[0].resetKey(KEY);
    const response = await fetch(`${url}/${step}`);
    const body = await response.text();
    // A limiter takes a hit back after it has responded.
    await Promise.all(decrements.flatMap(({ mock }) => mock.results.map(({ value }) => value)));
    const headers = [...response.headers].filter(([name]) => /ratelimit|retry-after/.test(name));
    const counts = await Promise.all(limiters.map((limiter) => limiter.getKey(KEY)));
    return { status: response.status, body, headers, counts, logged };
  };
}

test.each<[number, Partial<Options>]>([
  [1, { standardHeaders: 'draft-6' }],
  [1, { standardHeaders: 'draft-7', skipFailedRequests: true }],
  [1, { skipSuccessfulRequests: true }],
  [2, { standardHeaders: 'draft-8' }],
])('requests through %i limiters have the same results with %j', async (count, options) => {
  const node = await startNode();
  const paths = ['/hits/all', '/hits/login'].slice(0, count);
  const actual = await clientOf(await Promise.all(paths.map((path) => openRateLimitStore(node, path))), options);
  const expected = await clientOf(
    paths.map(() => new MemoryStore()),
    options,
  );
  const statuses = new Set<unknown>();
  for (const [i, step] of allPairs(['200', '500', '404', 'reset', WINDOW / 3, WINDOW - 1, 1]).entries()) {
    if (typeof step === 'number') advance(step);
    else {
      const result = await actual(step);
      expect(result, `step ${i}: ${step}`).toEqual(await expected(step));
      if (result) statuses.add(result.status);
    }
  }
  expect(statuses).toEqual(new Set([200, 404, 429, 500]));
});

async function openStores() {
  const node = await startNode();
  const [ours, theirs]: Store[] = [await openRateLimitStore(node, '/hits'), new MemoryStore()];
  for (const store of [ours, theirs]) store.init!({ windowMs: WINDOW } as Options);
  const both = async (method: 'increment' | 'decrement' | 'get' | 'resetKey' | 'resetAll', key: unknown = KEY) =>
    expect(await ours[method]!(key as string), method).toEqual(await theirs[method]!(key as string));
  return { node, ours, theirs, both };
}

test('direct calls have the same results', async () => {
  const { ours, theirs, both } = await openStores();
  for (const step of allPairs(['increment', 'decrement', 'resetKey', 'resetAll', WINDOW - 1, 1] as const)) {
    if (typeof step === 'number') advance(step);
    // Without a window ours must do nothing, whereas the MemoryStore can start one.
    else if (step === 'decrement' && !(await theirs.get!(KEY))) await ours.decrement(KEY);
    else await both(step);
    await both('get');
  }
});

test('odd and long keys are counted separately', async () => {
  const { both } = await openStores();
  const long = 'x'.repeat(5000);
  const keys = ['', '..', '.map', '2001:db8::/56', '\0', '\ud800', '\ud801', `${long}a`, `${long}b`, 7, '7', null];
  for (const method of ['increment', 'increment', 'decrement', 'get', 'resetKey', 'get'] as const)
    for (const key of keys) await both(method, key);
});

test('unlike in memory, the counts belong to the path and outlast a shutdown', async () => {
  const { node, ours, both } = await openStores();
  await both('increment');
  await ours.shutdown!();
  expect(await (await openRateLimitStore(node, '/hits')).get!(KEY)).toMatchObject({ totalHits: 1 });
});
