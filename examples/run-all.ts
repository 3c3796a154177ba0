import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { bold, green, red } from './support/print.ts';

/* `npm run examples`: runs every example in turn, and fails if one does. */

const EXAMPLES = [
  'ensemble.ts',
  'config-watcher.ts',
  'leader-election.ts',
  'lock.ts',
  'service-discovery.ts',
  'read-model/main.ts',
  'rooms/main.ts',
  'fleet/replace-all.ts',
  'custom-transport/main.ts',
];
const root = join(import.meta.dirname, '..');
/** An example that hangs is ended after this many ms. */
const LIMIT = 600_000;

function run(name: string, command: readonly string[]): boolean {
  console.log(`\n${bold(name)}`);
  const begin = performance.now();
  const { status, signal } = spawnSync(process.execPath, command, { cwd: root, stdio: 'inherit', timeout: LIMIT });
  const seconds = ((performance.now() - begin) / 1000).toFixed(1);
  console.log(
    status === 0 ? green(`ok, ${seconds} s`) : red(`failed (${signal ?? `exit code ${status}`}), ${seconds} s`),
  );
  return status === 0;
}

const results = [
  ...EXAMPLES.map((name) => run(`examples/${name}`, [`examples/${name}`])),
  run('the examples that are tests', [
    'node_modules/vitest/vitest.mjs',
    'run',
    '--config',
    'test/vitest.config.ts',
    'examples/express',
    'examples/orders',
    'examples/sqlite-storage',
  ]),
];
const failed = results.filter((good) => !good).length;
console.log(`\n${results.length - failed} examples passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
