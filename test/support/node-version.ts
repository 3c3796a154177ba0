import { chmodSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { provideRuntime } from '../system/platforms/smoke/runtimes.ts';
import { runChildSync } from './children.ts';
import { temporaryDirectory } from './directories.ts';
import { RUNTIME } from './projects.ts';

/*
 * `npm run test:node -- 26.1 [arguments]`: `npm test` on another version of Node.js, which micromamba installs. Processes
 * that the tests start run on it too. `--long` runs the long tests instead, and `--runtime` those that depend most
 * on Node.js.
 */

const [version, ...args] = process.argv.slice(2);
if (!/^\d+(?:\.\d+)*$/.test(version ?? '')) throw new Error('which version? For example: npm run test:node -- 26.1');
const script = args.includes('--long') ? 'test:long' : 'test';
const folder = temporaryDirectory('node');
// Some tests start processes of another user.
chmodSync(folder, 0o755);
const { name, command } = await provideRuntime(`node@${version}`, folder);
console.log(name);
const [node] = command;
const rest = args.filter((arg) => !['--long', '--runtime'].includes(arg));
if (args.includes('--runtime')) rest.push('--project=long', '--project=isolated', ...RUNTIME);
const cwd = join(import.meta.dirname, '../..');
process.exitCode =
  runChildSync('npm', ['run', script, '--', ...rest], {
    cwd,
    stdio: 'inherit',
    env: { ...process.env, PATH: dirname(node) + delimiter + process.env.PATH },
    mayFail: true,
  }).code ?? 1;
