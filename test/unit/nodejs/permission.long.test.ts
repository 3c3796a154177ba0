import { expect, test } from 'vitest';
import { bundle } from '../../support/bundle.ts';
import { runChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';

test('a start under the permission model says why it fails', async () => {
  const library = await bundle(new URL('../../../src/index.ts', import.meta.url));
  const program = `import(${JSON.stringify(library)})
    .then(({ createEnsembleNode }) => createEnsembleNode({ dataDir: process.argv[1] }))
    .then((node) => node.stop(), ({ name, code, message }) => console.log(name, code, message))`;
  const flags = ['--permission', '--allow-net', '--allow-fs-read=*', '--allow-fs-write=*'];
  const { stdout } = await runChild(process.execPath, [...flags, '-e', program, temporaryDirectory('permission')]);
  expect(stdout).toMatch(/^ZabError ERR_ACCESS_DENIED .*Node.js disables fsync under --permission.* without that flag/);
});
