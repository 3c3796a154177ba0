import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import express, { type Express } from 'express';
import { rateLimit } from 'express-rate-limit';
import session from 'express-session';
import { expect, onTestFinished, test } from 'vitest';
import type { EnsembleNode } from 'zab-ensemble';
import { createTestEnsemble } from 'zab-ensemble/testing';
import { openRateLimitStore } from './rate-limit-store.ts';
import { MapStore } from './session-store.ts';

declare module 'express-session' {
  interface SessionData {
    user?: string;
  }
}

/** Serves an application on each of three instances, and resolves to their URLs. */
async function serve(setUp: (app: Express, node: EnsembleNode) => Promise<void>) {
  const ensemble = await createTestEnsemble({ fleet: true });
  onTestFinished(() => ensemble.close());
  return Promise.all(
    ensemble.nodes.map(async (node) => {
      const app = express();
      await setUp(app, node);
      const server = app.listen(0, '127.0.0.1');
      onTestFinished(() => void server.close());
      await once(server, 'listening');
      return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    }),
  );
}

async function serveLogins(maxAge: number) {
  const stores: MapStore[] = [];
  const urls = await serve(async (app, node) => {
    const store = await MapStore.open(node);
    stores.push(store);
    app.use(
      session({ store, secret: 'test', resave: false, saveUninitialized: false, rolling: true, cookie: { maxAge } }),
    );
    app.get('/login', (request, response) => response.send((request.session.user = 'admin')));
    app.get('/logout', (request, response) => request.session.destroy(() => response.end()));
    app.get('/user', (request, response) => response.send(request.session.user ?? 'nobody'));
  });
  const login = await fetch(`${urls[0]}/login`);
  await login.text();
  const cookie = login.headers.get('set-cookie')!.split(';')[0];
  return {
    stores,
    ask: async (i: number, path: string) => (await fetch(urls[i] + path, { headers: { cookie } })).text(),
  };
}

test('a login and a logout count at every instance', async () => {
  const { ask } = await serveLogins(600_000);
  expect([await ask(1, '/user'), await ask(2, '/user')]).toEqual(['admin', 'admin']);
  await ask(1, '/logout');
  expect([await ask(0, '/user'), await ask(2, '/user')]).toEqual(['nobody', 'nobody']);
});

test('a request renews a session, and an idle one expires', async () => {
  const { stores, ask } = await serveLogins(600_000);
  const { sessions } = stores[0];
  await sessions.sync();
  const [id] = sessions.keys();
  await sessions.expire(id, 100_000);
  await ask(1, '/user');
  await sessions.sync();
  expect(sessions.ttlOf(id)).toBeGreaterThan(100_000);
  await sessions.expire(id, 1);
  await expect.poll(() => stores.map((store) => store.sessions.size)).toEqual([0, 0, 0]);
  expect(await ask(2, '/user')).toBe('nobody');
});

const serveLimited = (windowMs: number) =>
  serve(async (app, node) => {
    app.use(rateLimit({ store: await openRateLimitStore(node, '/hits'), windowMs, limit: 5 }));
    app.get('/', (_, response) => response.end());
  });
const statusAt = async (url: string) => (await fetch(url)).status;

test('three instances allow five of thirty requests', async () => {
  const urls = await serveLimited(600_000);
  const statuses = await Promise.all(Array.from({ length: 30 }, (_, i) => statusAt(urls[i % 3])));
  expect(statuses.sort()).toEqual([...Array(5).fill(200), ...Array(25).fill(429)]);
});

test('refused requests do not extend the window', async () => {
  const [url] = await serveLimited(2000);
  const statuses = () => Promise.all(Array.from({ length: 6 }, () => statusAt(url)));
  await expect.poll(statuses).toContain(429);
  await expect.poll(statuses).toContain(200);
});
