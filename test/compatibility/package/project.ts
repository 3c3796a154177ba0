import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runChildSync } from '../../support/children.ts';

/** The repository. */
export const root = join(import.meta.dirname, '../../..');

/** Runs a command to its end and returns what it printed; an error when it fails. */
export function run(cwd: string, command: string, ...args: string[]): string {
  // Settings of the `npm run` above are not those of a user.
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !name.toLowerCase().startsWith('npm_')),
  );
  return runChildSync(command, args, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] }).stdout;
}

/**
 * An empty project in `folder` that has installed the package from `source`. Returns where the package is, and what npm
 * printed, scripts included.
 */
export function install(folder: string, source: string): { installed: string; printed: string } {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'package.json'), '{ "private": true, "type": "module" }');
  const printed = run(
    folder,
    'npm',
    'install',
    '--no-audit',
    '--no-fund',
    '--prefer-offline',
    '--foreground-scripts',
    source,
  );
  return { installed: join(folder, 'node_modules', 'zab-ensemble'), printed };
}

/** Runs the first example of the manual that came with the package. Returns what it prints. */
export async function runFirstExample(folder: string, installed: string): Promise<string> {
  const [, example] =
    readFileSync(join(installed, 'docs/getting-started/first-server.md'), 'utf8').match(/^```ts\n(.*?)^```$/ms) ?? [];
  writeFileSync(join(folder, 'example.js'), example);
  return run(folder, process.execPath, 'example.js');
}

export const withRequire = (code: string): string =>
  code.replace(/^import (.+) from ('.+');$/gm, 'const $1 = require($2);');

/** The numbers of failed and passed tests in a report of Jest or Vitest. */
export function countsOf(json: string): number[] {
  const { numFailedTests, numPassedTests } = JSON.parse(json);
  return [numFailedTests, numPassedTests];
}

/** Writes test files, by their names, to an empty directory, and runs them under Jest with these flags of Node.js. */
export function jest(directory: string, tests: Readonly<Record<string, string>>, ...flags: string[]): number[] {
  for (const [name, text] of Object.entries(tests)) writeFileSync(join(directory, name), text);
  const config = {
    transform: {},
    testRegex: '\\.[cm]js$',
    testTimeout: 300_000,
    cacheDirectory: join(directory, 'cache'),
  };
  const args = ['--json', '--runInBand', '--no-watchman', `--config=${JSON.stringify(config)}`];
  return countsOf(run(directory, process.execPath, ...flags, join(root, 'node_modules/jest/bin/jest.js'), ...args));
}

/** The packages that npm installs with this one. */
export function runtimePackages(): string[] {
  const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8'));
  return Object.entries<{ dev?: boolean; devOptional?: boolean }>(packages).flatMap(([path, { dev, devOptional }]) =>
    path === '' || dev || devOptional ? [] : path.replace('node_modules/', ''),
  );
}
