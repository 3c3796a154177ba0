import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { temporaryDirectory } from '../../support/directories.ts';
import { install, root, run, runFirstExample } from './project.ts';
import { testUsers } from './users.ts';

/* A git URL in place of a version: npm clones the repository, installs what the build needs, builds and packs. */

const folder = temporaryDirectory('package');
const project = join(folder, 'project');
let installed = '';

beforeAll(() => {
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
  ({ installed } = install(project, `git+file://${repository}`));
});

test('an install from a git URL builds the package, and the first example of the manual runs', async () => {
  for (const generated of ['docs/api/zab-ensemble.md', 'dist/THIRD-PARTY-NOTICES.txt'])
    expect(readFileSync(join(installed, generated), 'utf8')).toBe(readFileSync(join(root, generated), 'utf8'));
  expect(await runFirstExample(project, installed)).toBe('world\n');
});

testUsers(project);
