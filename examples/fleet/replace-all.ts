import assert from 'node:assert/strict';
import { type ChildProcess, fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePortRanges, freePorts } from '../support/ports.ts';
import { count, say } from '../support/print.ts';

/*
 * Starts five instances of service.ts. Under load, it kills each with SIGKILL, deletes its disk and starts an
 * empty one. It fails if an acknowledged write is lost, or if the scheduled job runs twice for one due time.
 */

interface Instance {
  readonly child: ChildProcess;
  readonly url: string;
  readonly metricsUrl: string;
  readonly dataDir: string;
}

const root = mkdtempSync(join(tmpdir(), 'zab-fleet-'));
const DISCOVER = (await freePortRanges(5, 3)).map((port) => `127.0.0.1:${port}`).join();
const SECRET = randomBytes(32).toString('hex');
const running = new Set<Instance>();
const acknowledged: string[] = [];
const reports: string[] = [];
const log: string[] = [];
let isDone = false;

process.on('exit', (code) => {
  for (const { child } of running) child.kill('SIGKILL');
  rmSync(root, { recursive: true, force: true, maxRetries: 5 });
  if (code !== 0) console.error(log.slice(-100).join('\n'));
});

async function start(): Promise<Instance> {
  const [port, metricsPort] = await freePorts(2);
  const dataDir = join(root, `${port}`);
  const ports = { PORT: `${port}`, METRICS_PORT: `${metricsPort}` };
  const env = { ...process.env, DISCOVER, SECRET, DATA_DIR: dataDir, HOST: '127.0.0.1', ...ports };
  const child = fork(new URL('service.ts', import.meta.url), { env, silent: true });
  for (const input of [child.stdout!, child.stderr!]) {
    createInterface({ input }).on('line', (line) => {
      log.push(`${port}: ${line}`);
      if (line.startsWith('report ')) reports.push(line.split(': ')[0]);
      // At the end all instances stop at once, so the leader has nobody to pass their votes to.
      if (line.includes('autopilot: ') && !child.killed)
        say(`  ${line.slice(line.indexOf('autopilot: ')).replace(/ server=\d+$/, '')}`);
    });
  }
  const instance = { child, url: `http://127.0.0.1:${port}`, metricsUrl: `http://127.0.0.1:${metricsPort}`, dataDir };
  running.add(instance);
  return instance;
}

/** Null if the instance is down or has refused the request. */
const request = (url: string, init?: RequestInit): Promise<Record<string, unknown> | null> =>
  fetch(url, init)
    .then((response) => (response.ok ? (response.json() as Promise<Record<string, unknown>>) : null))
    .catch(() => null);

async function until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
  const deadline = performance.now() + 60_000;
  while (!(await condition())) {
    assert(performance.now() < deadline, `timed out waiting until ${what}`);
    await sleep(100);
  }
}

const everyInstance = (what: string, path: string, holds: (body: Record<string, unknown>) => boolean): Promise<void> =>
  until(`every instance ${what}`, async () => {
    const bodies = await Promise.all([...running].map(({ url }) => request(url + path)));
    return bodies.every((body) => body !== null && holds(body));
  });

async function isHealthy({ metricsUrl }: Instance): Promise<boolean> {
  const { ok } = await fetch(`${metricsUrl}/readyz`, { method: 'HEAD' });
  return ok && /^failures_tolerated 1/m.test(await (await fetch(`${metricsUrl}/metrics`)).text());
}

const healthy = (): Promise<void> =>
  until('every instance is ready, and a voter can fail', async () =>
    (await Promise.all([...running].map((instance) => isHealthy(instance).catch(() => false)))).every(Boolean),
  );

async function write(writer: number): Promise<void> {
  for (let i = 0; !isDone; i++) {
    const { url } = [...running][i % running.size];
    const name = `flag-${writer}-${i}`;
    if (await request(`${url}/flags/${name}`, { method: 'PUT', body: '{"percent":50}' })) acknowledged.push(name);
    await sleep(20);
  }
}

const originals = await Promise.all(Array.from({ length: 5 }, start));
await healthy();
say('five instances have formed one ensemble');
const writers = [0, 1, 2, 3].map(write);
await until('writes and the job run', () => acknowledged.length > 0 && reports.length > 0);

for (const [i, instance] of originals.entries()) {
  instance.child.kill('SIGKILL');
  await once(instance.child, 'exit');
  running.delete(instance);
  rmSync(instance.dataDir, { recursive: true });
  say(`killed instance ${i + 1} and deleted its disk, after ${count(acknowledged.length)} acknowledged writes`);
  await start();
  await healthy();
}

const earlierReports = reports.length;
isDone = true;
await Promise.all(writers);
await everyInstance('has every write', '/flags', (flags) => acknowledged.every((name) => name in flags));
await until('a replacement has run the job', () => reports.length > earlierReports);
assert.equal(new Set(reports).size, reports.length, 'the job ran twice for one due time');
say(`none of the first instances is left, and all five have the ${count(acknowledged.length)} acknowledged writes`);
say(`the job ran ${reports.length} times, never twice for one due time`);

for (const { child } of running) child.kill('SIGTERM');
const codes = await Promise.all([...running].map(async ({ child }) => (await once(child, 'exit'))[0]));
assert.deepEqual(codes, [0, 0, 0, 0, 0], 'an instance did not shut down cleanly');
