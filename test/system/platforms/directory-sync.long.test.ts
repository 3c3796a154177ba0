import fs from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import { backup, keepMembers, restore } from '../../../src/index.ts';
import { createEach, scratch, withServer } from '../../unit/operations/archive/server.ts';
import { intercept, systemError } from './emulation.ts';

function failDirectorySyncs(code: string): void {
  intercept(fs, 'fsync', (real) => (fd, done) => {
    return fs.fstatSync(fd).isDirectory() ? setImmediate(done, systemError(code)) : real(fd, done);
  });
}

function saveMembers(file: string): Promise<string | undefined> {
  fs.writeFileSync(file, 'server.1=localhost:1:2\n');
  return keepMembers(file, 0x2an, [{ id: 1, host: 'localhost', quorumPort: 1, electionPort: 2 }]);
}

it.each(['EINVAL', 'ENOTSUP'])(
  'everything works where syncing a directory fails with %s, with a warning',
  async (code) => {
    const at = scratch();
    const warn = vi.spyOn(console, 'error').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    failDirectorySyncs(code);
    await createEach({ dataDir: at('new/data'), dataLogDir: at('log') }, '/a');
    expect(warn.mock.calls).toEqual([[expect.stringContaining(`cannot sync directories (${code})`)]]);
    await restore((await backup(at('new/data'), at('backups'))).file, at('restored'));
    expect(await withServer({ dataDir: at('restored') }, (node) => node.tree.getData('/a')?.text())).toBe('data');
    expect(await saveMembers(at('zoo.cfg'))).toBe(at('zoo.cfg.dynamic.2a'));
  },
);

it.each(['EIO', 'ENOSPC', 'EROFS'])('%s from syncing a directory is fatal', async (code) => {
  const at = scratch();
  await createEach({ dataDir: at('data') }, '/a');
  failDirectorySyncs(code);
  await expect(createEach({ dataDir: at('data') }, '/b')).rejects.toMatchObject({ code });
  await expect(backup(at('data'), at('backups'))).rejects.toMatchObject({ code });
  await expect(saveMembers(at('zoo.cfg'))).rejects.toMatchObject({ code });
});
