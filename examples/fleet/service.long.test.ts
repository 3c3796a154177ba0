import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { expect, type TestContext, test } from 'vitest';
import { freePortRanges, freePorts } from '../support/ports.ts';

const BODY = '{"percent":1}';

/** The service runs as in its container, so it needs the built package. */
function startService({ onTestFinished }: TestContext, settings: NodeJS.ProcessEnv) {
  const root = mkdtempSync(join(tmpdir(), 'zab-service-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true, maxRetries: 5 }));
  const env = { ...process.env, ...settings, DATA_DIR: join(root, 'data') };
  const instance = spawn(process.execPath, [join(import.meta.dirname, 'service.ts')], {
    env,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  onTestFinished(() => void instance.kill('SIGKILL'));
  return instance;
}

test.concurrent('the service stores concurrent first writes, and survives bad requests', async (context) => {
  const [port, metricsPort] = await freePorts(2);
  startService(context, {
    SINGLE: '1',
    HOST: '127.0.0.1',
    PORT: `${port}`,
    METRICS_PORT: `${metricsPort}`,
  }).stderr.resume();
  const url = `http://127.0.0.1:${port}`;
  await context.expect.poll(() => fetch(`${url}/flags`).then(({ status }) => status), { timeout: 30_000 }).toBe(200);
  expect((await fetch(`http://127.0.0.1:${metricsPort}/readyz`)).status).toBe(200);
  const flag = `${url}/flags/${encodeURIComponent('dark mode/eu')}`;
  const put = async (to: string, body: string) => (await fetch(to, { method: 'PUT', body })).status;
  const statuses = await Promise.all(Array.from({ length: 60 }, () => put(flag, '{"percent":10}')));
  expect(new Set(statuses)).toEqual(new Set([200]));

  for (const body of ['', 'null', '{"percent":101}']) expect(await put(flag, body)).toBe(400);
  for (const key of ['%', 'x'.repeat(2000)]) expect(await put(`${url}/flags/${key}`, '{"percent":1}')).toBe(400);
  // The answer comes before the body.
  for (const [headers, statusCode] of [
    [{ 'content-length': 2 ** 31 }, 413],
    [{ 'transfer-encoding': 'chunked' }, 411],
  ] as const) {
    const large = request(flag, { method: 'PUT', headers }).on('error', () => {});
    large.write('{');
    expect((await once(large, 'response'))[0]).toMatchObject({ statusCode });
    large.destroy();
  }

  expect(await (await fetch(`${url}/flags`)).json()).toEqual({ 'dark mode/eu': { percent: 10 } });
  expect((await fetch(flag, { method: 'DELETE' })).status).toBe(200);
  expect((await fetch(flag)).status).toBe(404);
});

test.concurrent('without DISCOVER the service does not start', async (context) => {
  const instance = startService(context, { HOST: '127.0.0.1', PORT: '0' });
  const [log, exit] = await Promise.all([text(instance.stderr), once(instance, 'exit')]);
  expect([log, exit]).toEqual([expect.stringContaining('option discover: is undefined'), [1, null]]);
});

test.concurrent('with ENSEMBLE_ID an empty instance waits for that ensemble', async (context) => {
  const DISCOVER = (await freePortRanges(3, 3)).map((port) => `127.0.0.1:${port}`).join();
  const { stderr } = startService(context, { DISCOVER, SECRET: 'example', ENSEMBLE_ID: '0123456789abcdef' });
  let log = '';
  stderr.on('data', (chunk) => (log += chunk));
  await context.expect.poll(() => log, { timeout: 60_000 }).toContain('no instance of ensemble 0123456789abcdef');
});

test.concurrent('with BACKUP_DIR and an empty ENSEMBLE_ID, as in Compose, a fleet starts and takes a backup', async (context) => {
  const BACKUP_DIR = mkdtempSync(join(tmpdir(), 'zab-backups-'));
  context.onTestFinished(() => rmSync(BACKUP_DIR, { recursive: true, force: true, maxRetries: 5 }));
  const DISCOVER = (await freePortRanges(3, 3)).map((port) => `127.0.0.1:${port}`).join();
  const settings = { DISCOVER, SECRET: 'example', HOST: '127.0.0.1', PORT: '0', BACKUP_DIR, ENSEMBLE_ID: '' };
  for (let i = 0; i < 3; i++) startService(context, settings).stderr.resume();
  await context.expect.poll(() => readdirSync(BACKUP_DIR).join(), { timeout: 60_000 }).toContain('backup.flags.');
});

/* Process 1 of a container ignores a signal without a handler. Any other process is killed by it, and has no code. */

test
  .skipIf(process.platform === 'win32')
  .concurrent('the service handles SIGTERM while it waits for the others', async (context) => {
    const DISCOVER = (await freePortRanges(3, 3)).map((port) => `127.0.0.1:${port}`).join();
    const instance = startService(context, { DISCOVER, SECRET: 'example' });
    const exited = once(instance, 'exit');
    for await (const line of createInterface({ input: instance.stderr })) if (line.includes('waiting')) break;
    instance.kill('SIGTERM');
    expect(await exited).toEqual([0, null]);
  });

/** Resolves once the service is handling the request, whose body is still to be sent. */
async function beginPut(port: number) {
  const headers = { expect: '100-continue', 'content-length': BODY.length };
  const put = request(`http://127.0.0.1:${port}/flags/a`, { method: 'PUT', headers });
  const status = once(put, 'response').then(
    ([response]) => response.resume().statusCode,
    () => 'no response',
  );
  await once(put, 'continue');
  return { status, finish: () => put.end(BODY) };
}

const serves = (port: number): Promise<boolean> =>
  fetch(`http://127.0.0.1:${port}/flags`, { method: 'HEAD' }).then(Boolean, () => false);

test
  .skipIf(process.platform === 'win32')
  .concurrent('a doubled SIGTERM ends it despite unused and stalled connections', async (context) => {
    const [port] = await freePorts(1);
    const instance = startService(context, { SINGLE: '1', HOST: '127.0.0.1', PORT: `${port}` });
    instance.stderr.resume();
    await context.expect.poll(() => serves(port), { timeout: 60_000 }).toBe(true);
    await once(
      connect(port, '127.0.0.1').on('error', () => {}),
      'connect',
    );
    const [stalled, inFlight] = [await beginPut(port), await beginPut(port)];
    const exited = once(instance, 'exit');
    instance.kill('SIGTERM');
    await context.expect.poll(() => serves(port), { timeout: 60_000 }).toBe(false);
    instance.kill('SIGTERM');
    inFlight.finish();
    expect(await Promise.all([inFlight.status, stalled.status, exited])).toEqual([200, 'no response', [0, null]]);
  });

test
  .skipIf(process.platform === 'win32')
  .concurrent('a write without a quorum gets a response before the exit', async (context) => {
    const DISCOVER = (await freePortRanges(3, 3)).map((port) => `127.0.0.1:${port}`).join();
    const ports = await freePorts(3);
    const start = (port: number) =>
      startService(context, { DISCOVER, SECRET: 'example', HOST: '127.0.0.1', PORT: `${port}` });
    const [instance, ...others] = await Promise.all(ports.map(start));
    for (const { stderr } of [instance, ...others]) stderr.resume();
    await context.expect.poll(() => serves(ports[0]), { timeout: 60_000 }).toBe(true);
    await Promise.all(others.map((other) => other.kill('SIGKILL') && once(other, 'exit')));
    const { status, finish } = await beginPut(ports[0]);
    finish();
    instance.kill('SIGTERM');
    expect(await Promise.all([status, once(instance, 'exit')])).toEqual([503, [0, null]]);
  });
