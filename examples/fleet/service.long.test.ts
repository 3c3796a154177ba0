import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import { freePortRanges } from '../support/ports.ts';

/* Process 1 of a container ignores a signal without a handler. Any other process is killed by it, and has no code. */

test.skipIf(process.platform === 'win32')('the service handles SIGTERM while it waits for the others', async () => {
  const root = mkdtempSync(join(tmpdir(), 'zab-service-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true, maxRetries: 5 }));
  const outfile = join(root, 'service.mjs');
  const entryPoints = [fileURLToPath(new URL('./service.ts', import.meta.url))];
  await build({ entryPoints, bundle: true, platform: 'node', format: 'esm', target: 'node20', outfile });
  const DISCOVER = (await freePortRanges(3, 3)).map((port) => `127.0.0.1:${port}`).join();
  const env = { ...process.env, DISCOVER, SECRET: 'example', DATA_DIR: join(root, 'data') };
  const copy = spawn(process.execPath, [outfile], { env, stdio: ['ignore', 'ignore', 'pipe'] });
  onTestFinished(() => void copy.kill('SIGKILL'));
  const exited = once(copy, 'exit');
  for await (const line of createInterface({ input: copy.stderr })) if (line.includes('waiting')) break;
  copy.kill('SIGTERM');
  expect(await exited).toEqual([0, null]);
});

test('every copy of the Compose file is discovered, and has a named volume of its own', () => {
  const compose = readFileSync(new URL('./compose.yaml', import.meta.url), 'utf8');
  const copies = [...compose.matchAll(/^ {2}(\w+): \{ <<: \*copy, volumes: \["(\w+):\/data"\] \}$/gm)];
  expect(compose).toContain(`DISCOVER: ${copies.map(([, service]) => service)}\n`);
  expect(new Set(copies.map(([, , volume]) => volume)).size).toBe(5);
});
