import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { has } from '../../../support/prerequisites.ts';

const PROGRAM = fileURLToPath(new URL('small-volume-process.ts', import.meta.url));

test.runIf(has('permission to mount a tmpfs'))(
  'instances with and without thread write ten times their volumes, with restarts and a full disk',
  async () => {
    const root = await mkdtemp(join(tmpdir(), 'zab-volumes-'));
    onTestFinished(() => rm(root, { recursive: true }));
    const command = [process.execPath, '--import', 'tsx', PROGRAM, root, '1'];
    const { stdout } = await promisify(execFile)('unshare', ['--map-root-user', '--mount', ...command], {
      timeout: 140_000,
    });
    expect(stdout).toMatch(/^peak: /);
  },
);
