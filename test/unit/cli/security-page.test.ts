import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { has } from '../../support/prerequisites.ts';
import { COMMAND } from './server-process.ts';

/* The commands of docs/operations/security.md do what the page says, on ports that are free. */

const fromRoot = (path: string): string => fileURLToPath(new URL(`../../../${path}`, import.meta.url));
const page = readFileSync(fromRoot('docs/operations/security.md'), 'utf8');
const chapter = /^## Three servers over TLS$([\s\S]+?)^## /m.exec(page)![1];
const commands = [...chapter.matchAll(/^```sh\n([\s\S]+?)^```$/gm)].map(([, command]) => command);

const folder = mkdtempSync(join(tmpdir(), 'zab-page-'));
let servers: ChildProcess | undefined;

beforeAll(() => {
  // As npm installs the command.
  const bin = join(folder, 'node_modules/.bin');
  mkdirSync(bin, { recursive: true });
  writeFileSync(join(bin, 'zab-ensemble'), `#!/bin/sh\nexec '${process.execPath}' '${COMMAND}' "$@"\n`);
  chmodSync(join(bin, 'zab-ensemble'), 0o755);
});
afterAll(async () => {
  if (servers?.pid !== undefined && servers.exitCode === null) {
    const gone = once(servers, 'close');
    // The shell and the servers that it has started.
    process.kill(-servers.pid, 'SIGKILL');
    await gone;
  }
  rmSync(folder, { recursive: true, force: true });
});

/** Prefixes of ports that end in 1, 2 and 3 and are free. */
async function freeTens(count: number): Promise<string[]> {
  const free = new Set(await freePorts(20 * count));
  const tens = new Set([...free].map((port) => Math.floor(port / 10)));
  return [...tens].filter((ten) => [1, 2, 3].every((last) => free.has(10 * ten + last))).map(String);
}

function start(command: string): { child: ChildProcess; output: () => string } {
  const child = spawn('bash', ['-ec', command], { cwd: folder, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
  let said = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => void (said += chunk));
  return { child, output: () => said };
}

async function run(command: string): Promise<string> {
  const { child, output } = start(command);
  const [code] = await once(child, 'close');
  expect(code, output()).toBe(0);
  return output();
}

test.runIf(has('bash', 'openssl'))(
  'certificates, three servers and a client',
  async () => {
    const [clients, quorum, election] = await freeTens(3);
    const tens = { 228: clients, 288: quorum, 388: election };
    // In one pass: a free port may contain the digits of another port of the page.
    const [certificates, serve, connect] = commands.map((command) =>
      command.replace(/228|288|388/g, (digits) => tens[digits]),
    );
    expect(commands).toHaveLength(3);
    await run(certificates);
    const started = start(`${serve}\nwait`);
    servers = started.child;
    await expect.poll(started.output, { timeout: 120_000, interval: 100 }).toMatch(/serving: leading/);
    // npm may print warnings before it.
    expect(await run(connect)).toMatch(/^\[zookeeper\]$/m);
  },
  240_000,
);
