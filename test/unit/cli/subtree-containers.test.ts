import { afterAll, expect, it } from 'vitest';
import { run } from './in-process.ts';
import { closeAll, fileWith, server } from './subtree-fixture.ts';

afterAll(closeAll);

it('exports a written container as persistent, and finds no difference when it imports that', async () => {
  const { session, address } = await server();
  for (const path of ['/t', '/t/created', '/t/written']) await session.create(path, 'first', { mode: 'container' });
  await session.setData('/t/written', 'second');
  const { stdout } = await run('export', address, '/t');
  const modes = JSON.parse(stdout).znodes.map(({ mode = 'persistent' }) => mode);
  expect(modes).toEqual(['container', 'container', 'persistent']);
  const imported = await run('import', address, fileWith(stdout));
  expect(imported.stdout + imported.stderr).not.toContain('/t/written');
});
