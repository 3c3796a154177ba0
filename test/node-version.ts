import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/*
 * `npm run test:node -- 22 [files]`: the tests on another version of Node, which npm fetches. Processes that the tests
 * start run on it too. With `--package`, the tests of the built package run their programs on that version, which
 * can be older than vitest supports.
 */

const [version, ...args] = process.argv.slice(2);
const files = args.filter((arg) => arg !== '--package');
if (!/^\d+(?:\.\d+)*$/.test(version ?? ''))
  throw new Error('which version of Node? For example: npm run test:node -- 22');
const root = fileURLToPath(new URL('..', import.meta.url));
// npm keeps it where other users cannot run it, and some tests start processes of another user.
const folder = mkdtempSync(join(tmpdir(), 'zab-node-'));
const node = join(folder, 'node');
try {
  const fetched = execFileSync('npm', [
    'exec',
    '--yes',
    `--package=node@${version}`,
    '--',
    'node',
    '-p',
    'process.execPath',
  ]);
  copyFileSync(fetched.toString().trim(), node);
  chmodSync(folder, 0o755);
  console.log(`Node ${execFileSync(node, ['--version'])}`);
  const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--config', 'test/vitest.config.ts'];
  const [runner, project] = args.includes('--package') ? [process.execPath, 'package'] : [node, '!package'];
  const options = { cwd: root, stdio: 'inherit', env: { ...process.env, TESTED_NODE: node } } as const;
  process.exitCode = spawnSync(runner, [...vitest, `--project=${project}`, ...files], options).status ?? 1;
} finally {
  rmSync(folder, { recursive: true });
}
