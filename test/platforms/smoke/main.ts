import { spawnSync } from 'node:child_process';
import { closeSync, cpSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { build } from 'tsup';

/*
 * Runs checks.ts against the built package: with this Node.js, or with `--wine <node.exe>` with the Windows build
 * under Wine. The checks are bundled first, because neither tsx nor Vitest runs under Wine.
 */

const { wine } = parseArgs({ options: { wine: { type: 'string' } } }).values;
const project = mkdtempSync(join(tmpdir(), 'zab-smoke-'));

function installPackage(): void {
  const modules = join(project, 'node_modules');
  const copy = (from: string, to: string): void => cpSync(from, to, { recursive: true, dereference: true });
  for (const name of ['package.json', 'dist']) copy(name, join(modules, 'zab-ensemble', name));
  for (const name of Object.keys(JSON.parse(readFileSync('package.json', 'utf8')).dependencies))
    copy(join('node_modules', name), join(modules, name));
}

const bundleChecks = (): Promise<void> =>
  build({
    config: false,
    entry: { checks: 'test/platforms/smoke/checks.ts' },
    outDir: project,
    outExtension: () => ({ js: '.mjs' }),
    format: 'esm',
    target: 'node20',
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
  const { status, error } = spawnSync(command, [...args, '--test-reporter=spec', 'checks.mjs'], {
    cwd: project,
    stdio: ['ignore', output, output],
    env: { WINEDEBUG: '-all', ...process.env },
    timeout: 600_000,
  });
  closeSync(output);
  process.stdout.write(readFileSync(report));
  if (error !== undefined) throw error;
  return status ?? 1;
}

try {
  installPackage();
  await bundleChecks();
  process.exitCode = runChecks();
} finally {
  rmSync(project, { recursive: true, maxRetries: 5 });
}
