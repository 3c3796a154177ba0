import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { bundle } from '../../support/bundle.ts';
import { runChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';

let library: URL;
beforeAll(async () => {
  library = await bundle(new URL('../../../src/index.ts', import.meta.url));
});

/** Starts a node in a process that has rights for the data directory, but not for its parent. */
async function start({ dataDir = temporaryDirectory('permission'), ...options }, ...more: string[]): Promise<string> {
  const program = `import(${JSON.stringify(library)})
    .then(({ createEnsembleNode }) => createEnsembleNode(${JSON.stringify({ dataDir, ...options })}))
    .then((node) => node.session.set('/a', 'b').then(() => node.shutdown()))
    .then(() => console.log('started'), ({ name, code, message }) => console.log(name, code, message))`;
  const readable = [join(import.meta.dirname, '../../..'), dataDir].map((path) => `--allow-fs-read=${path}`);
  const flags = ['--permission', '--allow-net', ...readable, `--allow-fs-write=${dataDir}`, ...more];
  return (await runChild(process.execPath, [...flags, '-e', program])).stdout;
}

test('a start that may not use a thread says why it needs one', async () => {
  expect(await start({})).toMatch(/^ZabError ERR_ACCESS_DENIED .*disables fsync under --permission.*--allow-worker/);
});

test('a start on a missing directory says that it must exist', async () => {
  const dataDir = join(temporaryDirectory('permission'), 'missing');
  expect(await start({ dataDir }, '--allow-worker')).toMatch(/ERR_ACCESS_DENIED .*missing .*must exist/);
});

test('a fleet starts with --allow-worker', async () => {
  const [port] = await freePortRanges(1, 3);
  const fleet = { name: 'shop', discover: `127.0.0.1:${port}`, port, voters: 1, thread: true };
  expect(await start(fleet, '--allow-worker')).toBe('started\n');
});
