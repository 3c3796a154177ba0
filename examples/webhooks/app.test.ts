import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { Registry, type RegistryContentType, register } from 'prom-client';
import { expect, onTestFinished, test } from 'vitest';
import { createTestEnsemble } from 'zab-ensemble/testing';
import { createApp } from './app.ts';

async function listen(handler: RequestListener): Promise<string> {
  const server = createServer(handler).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close().closeAllConnections());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test('three instances deliver the events of a tenant in order, through a retry and a refusal', async () => {
  const ensemble = await createTestEnsemble({ fleet: true });
  onTestFinished(() => ensemble.close());
  const apps = await Promise.all(ensemble.nodes.map((node) => createApp(node).then(listen)));
  let turn = 0;
  const call = (method: string, path: string, body?: string) => fetch(apps[turn++ % 3] + path, { method, body });

  const received: string[] = [];
  const statuses: Record<string, number[]> = { flaky: [503], wrong: [410] };
  const receiver = await listen(async (request, response) => {
    const body = await text(request);
    received.push(body);
    response.writeHead(statuses[body]?.shift() ?? 200).end();
  });
  for (const tenant of ['zeta', 'acme']) await call('PUT', `/tenants/${tenant}`, receiver);
  expect(await (await call('GET', '/tenants?after=acme')).json()).toEqual([['zeta', receiver]]);
  expect((await call('PUT', '/tenants/nobody/events/1')).status).toBe(404);

  for (const id of ['flaky', 'wrong', 'wrong', 'good'])
    expect((await call('PUT', `/tenants/acme/events/${id}`, id)).status).toBe(202);
  await expect.poll(() => received, { timeout: 30_000 }).toEqual(['flaky', 'flaky', 'wrong', 'good']);
  const metrics = async () => (await call('GET', '/metrics')).text();
  await expect.poll(metrics, { timeout: 30_000 }).toMatch(/^queue_dead_letters{path="\/events"} 1/m);
  expect((await call('POST', '/tenants/acme/events/wrong/resend')).status).toBe(202);
  await expect.poll(() => received.slice(4), { timeout: 30_000 }).toEqual(['wrong']);

  expect((await fetch(`${apps[0]}/readyz`)).status).toBe(200);
  await ensemble.nodes[0].shutdown();
  expect((await fetch(`${apps[0]}/readyz`)).status).toBe(503);
});

test('the metrics end as OpenMetrics requires, if the registry uses that format', async () => {
  const openMetrics = register as Registry<RegistryContentType>;
  openMetrics.setContentType(Registry.OPENMETRICS_CONTENT_TYPE);
  onTestFinished(() => openMetrics.setContentType(Registry.PROMETHEUS_CONTENT_TYPE));
  const ensemble = await createTestEnsemble({ size: 1 });
  onTestFinished(() => ensemble.close());
  const app = await listen(await createApp(ensemble.node(1)));
  expect(await (await fetch(`${app}/metrics`)).text()).toMatch(/znode_count.*# EOF\n$/s);
});
