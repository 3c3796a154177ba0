import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';

const APP = fileURLToPath(new URL('cluster-app.ts', import.meta.url));

test('a cluster worker shares no port with the primary, and keeps its ports after disconnect()', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'zab-cluster-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const args = ['--import', 'tsx', APP, dataDir, ...(await freePorts(5)).map(String)];
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 60_000 });
  expect(stdout).toBe('disconnected, readyz 200\n');
});
