import { promisify } from 'node:util';
import express, { type Request } from 'express';
import session, { MemoryStore, type SessionOptions, type Store } from 'express-session';
import { expect, test } from 'vitest';
import { MapStore } from '../../../examples/express/session-store.ts';
import { sample } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';
import { advance, allPairs, DAY, listen, MINUTE, startNode } from './rig.ts';

/* The example's store and the package's MemoryStore get the same requests and calls. */

const MAX_AGE = 15 * MINUTE;

const call = (target: object, method: string, ...values: unknown[]) =>
  promisify(Reflect.get(target, method)).call(target, ...values);

const ACTIONS: Record<string, (request: Request) => unknown> = {
  read: () => {},
  change: ({ session }) => Object.assign(session, { changed: new Date() }),
  save: ({ session }) => call(session, 'save'),
  reload: ({ session }) => call(session, 'reload').catch(String),
  regenerate: ({ session }) => call(session, 'regenerate'),
  touch: ({ session }) => session.touch(),
  destroy: ({ session }) => call(session, 'destroy'),
  longer: ({ session }) => (session.cookie.maxAge = 2 * MAX_AGE),
  expire: ({ session }) => (session.cookie.maxAge = 0),
};

/** A client that keeps sending its cookie after the expiry, so that only the store ends a session. */
async function clientOf(store: Store, options: Partial<SessionOptions>) {
  let [ids, cookie] = [0, ''];
  const app = express().use(session({ store, secret: 'test', genid: () => `${ids++}`, ...options }));
  app.get('/:action', async (request, response) => {
    const result = await ACTIONS[request.params.action](request);
    response.json({ result, id: request.sessionID, session: request.session });
  });
  const url = await listen(app);
  return async (action: string) => {
    const response = await fetch(`${url}/${action}`, { headers: { cookie } });
    const header = response.headers.get('set-cookie');
    cookie = header?.split(';')[0] ?? cookie;
    return { header, body: await response.json(), stored: await call(store, 'all') };
  };
}

async function openStores() {
  const [ours, theirs] = [await MapStore.open(await startNode()), new MemoryStore()];
  const both = async (method: string, ...values: unknown[]) => {
    const result = await call(ours, method, ...values);
    expect(result, method).toEqual(await call(theirs, method, ...values));
    return result;
  };
  return { ours, theirs, both };
}

const plain = (ms: number, data = {}) => ({
  cookie: { originalMaxAge: MAX_AGE, expires: new Date(Date.now() + ms).toISOString() },
  ...data,
});

const SETTINGS = [false, true].flatMap((rolling) =>
  [false, true].flatMap((resave) =>
    [MAX_AGE, undefined].map((maxAge) => ({
      rolling,
      resave,
      saveUninitialized: rolling !== resave,
      cookie: { maxAge },
    })),
  ),
);

test.each(sample(SETTINGS, 3))('requests have the same results with %j', async (options) => {
  const { ours, theirs } = await openStores();
  const [actual, expected] = [await clientOf(ours, options), await clientOf(theirs, options)];
  const active = ['change', ...Array(5).fill('read'), 'save', 'read'];
  for (const [i, step] of [...active, ...allPairs([...Object.keys(ACTIONS), 'idle'])].entries()) {
    advance(step === 'idle' ? MAX_AGE : 4 * MINUTE);
    if (step !== 'idle') expect(await actual(step), `step ${i}: ${step}`).toEqual(await expected(step));
  }
});

test.each(['set', 'touch'])('%s keeps the deadline of a session that is plain JSON', async (method) => {
  const { both } = await openStores();
  await both('set', 'a', plain(MAX_AGE));
  advance(MINUTE);
  await both(method, 'a', await both('get', 'a'));
  advance(MAX_AGE - MINUTE - 1);
  expect(await both('get', 'a')).toBeDefined();
  advance(1);
  expect([await both('get', 'a'), await both('length')]).toEqual([undefined, 0]);
});

test('direct calls have the same results', async () => {
  const { both } = await openStores();
  const steps = [
    () => both('set', 'a', plain(MAX_AGE, { date: new Date(), set: new Set([1]), none: undefined })),
    () => both('set', 'a', plain(-1)),
    () => both('set', 'a', { without: 'cookie' }),
    () => both('touch', 'a', plain(2 * MAX_AGE, { ignored: true })),
    () => both('touch', 'a', plain(0)),
    () => both('destroy', 'a'),
    () => both('clear'),
    () => Promise.all(['', '..', 'a/b', '__proto__', '\0😀'].map((id) => both('set', id, plain(MAX_AGE)))),
    () => advance(MAX_AGE),
  ];
  for (const step of allPairs<() => unknown>(steps)) {
    await step();
    await Promise.all([both('get', 'a'), both('all'), both('length')]);
  }
});

test('calls without a callback store what they were given, in their order', async () => {
  const { ours, theirs, both } = await openStores();
  for (const store of [ours, theirs]) {
    const given = JSON.parse(JSON.stringify(plain(MAX_AGE)));
    store.destroy('a');
    store.set('a', given);
    store.touch('a', given);
    given.cookie.path = '/later';
  }
  await eventually('the writes', () => ours.sessions.has('a'));
  expect(await both('get', 'a')).toEqual(plain(MAX_AGE));
});

test('unlike in memory, a session without an expiry ends after an idle day, and ids and sizes are limited', async () => {
  const { ours, theirs, both } = await openStores();
  const endless = { cookie: { originalMaxAge: null, expires: null } };
  for (const method of ['set', 'touch']) {
    await both(method, 'a', endless);
    advance(DAY - 1);
    await both('get', 'a');
  }
  advance(1);
  expect([await call(ours, 'get', 'a'), await call(theirs, 'get', 'a')]).toEqual([undefined, endless]);
  const refusal = { code: 'BAD_ARGUMENTS' };
  await expect(call(ours, 'set', 'x'.repeat(1025), endless)).rejects.toMatchObject(refusal);
  await expect(call(ours, 'set', 'a', { ...endless, text: 'x'.repeat(2 ** 21) })).rejects.toMatchObject(refusal);
});
