import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { nodeFileSystem } from '../../../src/nodejs/disk/file-system.ts';
import { intercept } from './emulation.ts';

test('a volume is measured in its blocks, not in the size of transfers that a bind mount prefers', async () => {
  intercept(fs, 'statfs', () => (_, done) => done(null, { bsize: 1 << 20, frsize: 4096, blocks: 100, bavail: 10 }));
  expect(await promisify(nodeFileSystem().space)(tmpdir())).toMatchObject({ free: 40_960, total: 409_600 });
});

test('a volume has a size on a runtime that reports only one size of blocks', async () => {
  intercept(fs, 'statfs', () => (_, done) => done(null, { bsize: 4096, blocks: 100, bavail: 10 }));
  expect(await promisify(nodeFileSystem().space)(tmpdir())).toMatchObject({ free: 40_960, total: 409_600 });
});
