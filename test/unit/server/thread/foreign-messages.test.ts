import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { runChild } from '../../../support/children.ts';
import { scratch } from '../../operations/archive/server.ts';

test('messages that the runtime or a preloaded module posts from our threads are ignored', async () => {
  const folder = scratch();
  const preload = folder('preload.cjs');
  // The first is what Node.js posts under --watch.
  writeFileSync(
    preload,
    `for (const message of [{ 'watch:import': ['node:fs'] }, null, 'text', [1]]) require('node:worker_threads').parentPort?.postMessage(message);`,
  );
  const program = folder('main.mjs');
  writeFileSync(
    program,
    `import { createEnsembleNode } from ${JSON.stringify(new URL('../../../../dist/index.js', import.meta.url))};
    const node = await createEnsembleNode({ dataDir: ${JSON.stringify(folder('data'))}, thread: true });
    console.log((await node.session.create('/a')).path);
    await node.shutdown();`,
  );
  const { stdout } = await runChild(process.execPath, ['--require', preload, program]);
  expect(stdout).toBe('/a\n');
});
