import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { bundle } from '../../../support/bundle.ts';
import { runChild } from '../../../support/children.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { has } from '../../../support/prerequisites.ts';

const PROGRAM = fileURLToPath(await bundle(new URL('small-volume-process.ts', import.meta.url)));

test.runIf(has('permission to mount a tmpfs'))(
  'instances with and without thread write ten times their volumes, with restarts and a full disk',
  async () => {
    const root = temporaryDirectory('volumes');
    const command = [process.execPath, PROGRAM, root, '1'];
    const { stdout } = await runChild('unshare', ['--map-root-user', '--mount', ...command], {
      timeout: 140_000,
    });
    expect(stdout).toMatch(/^peak: /);
  },
);
