import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { bundle } from '../../support/bundle.ts';
import { runChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';

const APP = fileURLToPath(await bundle(new URL('cluster-app.ts', import.meta.url)));

test('a cluster worker shares no port with the primary, and keeps its ports after disconnect()', async () => {
  const dataDir = temporaryDirectory('cluster');
  const args = [APP, dataDir, ...(await freePorts(5)).map(String)];
  const { stdout } = await runChild(process.execPath, args, { timeout: 60_000 });
  expect(stdout).toBe('disconnected, readyz 200\n');
});
