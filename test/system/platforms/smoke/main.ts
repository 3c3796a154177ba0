import { closeSync, cpSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { build } from 'tsup';
import { runtimePackages } from '../../../compatibility/package/project.ts';
import { runChildSync } from '../../../support/children.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { checkFleet } from './fleet.ts';
import { provideRuntime } from './runtimes.ts';

/*
 * Runs checks.ts against the built package: with this Node.js, or with `--wine <node.exe>` with the Windows build
 * under Wine. The checks are bundled first, because neither tsx nor Vitest runs under Wine. Without Wine, fleet.ts
 * follows. With runtimes as arguments (runtimes.ts), only that runs: on each of them, and on a mix with this Node.js.
 */

const { values, positionals } = parseArgs({ options: { wine: { type: 'string' } }, allowPositionals: true });
const { wine } = values;
const project = temporaryDirectory('smoke');

function installPackage(): void {
  const modules = join(project, 'node_modules');
  const copy = (from: string, to: string): void => cpSync(from, to, { recursive: true, dereference: true });
  for (const name of ['package.json', 'dist']) copy(name, join(modules, 'zab-ensemble', name));
  for (const name of runtimePackages()) copy(join('node_modules', name), join(modules, name));
  // Without it, Deno ignores the directory.
  writeFileSync(join(project, 'package.json'), '{}');
}

const bundleChecks = (): Promise<void> =>
  build({
    config: false,
    entry: {
      checks: 'test/system/platforms/smoke/checks.ts',
      instance: 'test/unit/operations/fleet/instance-program.ts',
    },
    outDir: project,
    outExtension: () => ({ js: '.mjs' }),
    format: 'esm',
    target: 'node26',
    removeNodeProtocol: false,
    silent: true,
    esbuildPlugins: [
      {
        name: 'installed package',
        setup: (bundler) => bundler.onResolve({ filter: /^zab-ensemble$/ }, ({ path }) => ({ path, external: true })),
      },
    ],
  });

function runChecks(): number {
  const [command, ...args] = wine === undefined ? [process.execPath] : ['wine', resolve(wine)];
  // Under Wine, Node.js cannot write to a Unix pipe.
  const report = join(project, 'report.txt');
  const output = openSync(report, 'w');
  const { code, error } = runChildSync(command, [...args, '--test-reporter=spec', 'checks.mjs'], {
    cwd: project,
    stdio: ['ignore', output, output],
    env: { WINEDEBUG: '-all', ...process.env },
    timeout: 600_000,
    mayFail: true,
  });
  closeSync(output);
  process.stdout.write(readFileSync(report));
  if (error !== undefined) throw error;
  return code ?? 1;
}

async function runFleets(): Promise<void> {
  Object.assign(process.env, { DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1' });
  const provide = (given: string) => provideRuntime(given, join(project, 'runtimes'));
  const [own, ...others] = await Promise.all([process.execPath, ...positionals].map(provide));
  // Four instances are members at some time, so each mix has up to three other runtimes.
  const mixes = others.flatMap((_, i) => (i % 3 === 0 ? [[...others.slice(i, i + 3), own]] : []));
  for (const runtimes of others.length === 0 ? [[own]] : [...others.map((runtime) => [runtime]), ...mixes]) {
    const begin = Date.now();
    console.log(`a fleet on ${runtimes.map(({ name }) => name).join(', ')}`);
    await checkFleet(runtimes, join(project, 'instance.mjs'));
    console.log(`  passed in ${Math.round((Date.now() - begin) / 1000)} s`);
  }
}

installPackage();
await bundleChecks();
if (positionals.length === 0) process.exitCode = runChecks();
if (wine === undefined) await runFleets();
