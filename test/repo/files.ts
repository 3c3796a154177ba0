import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runChildSync } from '../support/children.ts';
import { has } from '../support/prerequisites.ts';

export const root = join(import.meta.dirname, '../..');

const GENERATED = /^(?:\.git|node_modules|dist|coverage|tmp|docs\/api)$|\.tgz$/;

const walk = (directory: string): string[] =>
  readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = directory + entry.name;
    if (GENERATED.test(path)) return [];
    return entry.isDirectory() ? walk(`${path}/`) : [path];
  });

/** Tracked files and new ones that git does not ignore. Without git, all files that no command generates. */
export function listFiles(): string[] {
  if (!has('git') || !existsSync(join(root, '.git'))) return walk('');
  const listed = runChildSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
    cwd: root,
  }).stdout;
  return listed.split('\0').filter((path) => path !== '' && existsSync(join(root, path)));
}

/** The text of a file, with LF line endings whatever the checkout has. */
export const readText = (path: string): string => readFileSync(join(root, path), 'utf8').replaceAll('\r\n', '\n');
