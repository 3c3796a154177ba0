import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryDirectory } from '../../support/directories.ts';
import { IS_THOROUGH } from '../../support/thorough.ts';
import { install, root, run, runFirstExample } from './project.ts';

/* A git URL in place of a version: npm clones the repository, installs what the build needs, builds and packs. */

const folder = temporaryDirectory('package');

/** Lets the build in npm's clone use the tools that are installed here, instead of installing them again. */
function shareTools(repository: string): void {
  const file = join(repository, 'package.json');
  const { devDependencies, ...manifest } = JSON.parse(readFileSync(file, 'utf8'));
  const link = `rm -rf node_modules && ln -s '${join(root, 'node_modules')}' node_modules`;
  manifest.scripts.postprepare = `${link} && ${manifest.scripts.postprepare}`;
  writeFileSync(file, JSON.stringify(manifest));
  rmSync(join(repository, 'package-lock.json'));
}

test('an install from a git URL builds the package, and the first example of the manual runs', async () => {
  const repository = join(folder, 'repository');
  // Files as they are here, committed or not.
  const files = run(root, 'git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard').split('\0');
  for (const file of files.filter((name) => name !== '')) cpSync(join(root, file), join(repository, file));
  if (!IS_THOROUGH) shareTools(repository);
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
