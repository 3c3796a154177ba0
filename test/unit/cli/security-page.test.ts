import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { RunningChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { has } from '../../support/prerequisites.ts';
import { COMMAND } from './server-process.ts';

/* The commands of docs/zookeeper/security.md do what the page says, on ports that are free. */

const fromRoot = (path: string): string => join(import.meta.dirname, `../../../${path}`);
const page = readFileSync(fromRoot('docs/zookeeper/security.md'), 'utf8');
const chapter = /^## Three servers over TLS$([\s\S]+?)^## /m.exec(page)![1];
const commands = [...chapter.matchAll(/^```sh\n([\s\S]+?)^```$/gm)].map(([, command]) => command);

const folder = temporaryDirectory('page');

beforeAll(() => {
  // As npm installs the command.
  const bin = join(folder, 'node_modules/.bin');
  mkdirSync(bin, { recursive: true });
  writeFileSync(join(bin, 'zab-ensemble'), `#!/bin/sh\nexec '${process.execPath}' '${COMMAND}' "$@"\n`);
  chmodSync(join(bin, 'zab-ensemble'), 0o755);
});

/** Prefixes of ports that end in 1, 2 and 3 and are free. */
async function freeTens(count: number): Promise<string[]> {
  const free = new Set(await freePorts(20 * count));
  const tens = new Set([...free].map((port) => Math.floor(port / 10)));
  return [...tens].filter((ten) => [1, 2, 3].every((last) => free.has(10 * ten + last))).map(String);
}

const start = (command: string) =>
  new RunningChild('bash', ['-ec', command], { cwd: folder, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });

async function run(command: string): Promise<string> {
  const child = start(command);
  const { code } = await child.closed;
  expect(code, child.output).toBe(0);
  return child.output;
}

test.runIf(has('bash', 'openssl'))('certificates, three servers and a client', async () => {
  const [clients, quorum, election] = await freeTens(3);
  const tens = { 228: clients, 288: quorum, 388: election };
  // In one pass: a free port may contain the digits of another port of the page.
  const [certificates, serve, connect] = commands.map((command) =>
    command.replace(/228|288|388/g, (digits) => tens[digits]),
  );
  expect(commands).toHaveLength(3);
  await run(certificates);
  await start(`${serve}\nwait`).says(/serving: leading/, 'output', 120_000);
  // npm may print warnings before it.
  expect(await run(connect)).toMatch(/^\[zookeeper\]$/m);
});
