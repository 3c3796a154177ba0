import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { temporaryDirectory } from '../../support/directories.ts';
import { install, root, run, runFirstExample } from './project.ts';

/* A git URL in place of a version: npm clones the repository, installs what the build needs, builds and packs. */

vi.setConfig({ testTimeout: 600_000 });

const folder = temporaryDirectory('package');

test('an install from a git URL builds the package, and the first example of the manual runs', async () => {
  const repository = join(folder, 'repository');
  // Files as they are here, committed or not.
  const files = run(root, 'git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard').split('\0');
  for (const file of files.filter((name) => name !== '')) cpSync(join(root, file), join(repository, file));
  run(repository, 'git', 'init', '--quiet');
  run(repository, 'git', 'add', '--all');
  run(
    repository,
    'git',
    '-c',
    'user.name=test',
    '-c',
    'user.email=test@localhost',
    'commit',
    '--quiet',
    '--message',
    'Test',
  );

  const project = join(folder, 'project');
  const { installed } = install(project, `git+file://${repository}`);
  for (const generated of ['docs/api/zab-ensemble.md', 'dist/THIRD-PARTY-NOTICES.txt'])
    expect(readFileSync(join(installed, generated), 'utf8')).toBe(readFileSync(join(root, generated), 'utf8'));
  expect(await runFirstExample(project, installed)).toBe('world\n');
});
