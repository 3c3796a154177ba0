import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { bundle } from '../../support/bundle.ts';
import { CASES } from './cases.ts';
import { Server } from './server.ts';
import { Stage } from './stage.ts';

/* The gate does not run the bench, so this keeps its cases working. */

test('each case has a name of its own', () => {
  expect(new Set(CASES.map(({ name }) => name)).size).toBe(CASES.length);
});

test.each([...new Set(CASES.flatMap(({ through }) => through))])('every case runs through %s', async (through) => {
  const command = fileURLToPath(await bundle(new URL('../../../src/cli.ts', import.meta.url)));
  const server = await new Server(through).start();
  try {
    for (const chosen of CASES.filter((other) => other.through.includes(through) && !other.isMissing))
      await expect(Stage.play(chosen, 3, server, { pass: 0, command }), chosen.name).resolves.toBeTypeOf('number');
  } finally {
    await server.close();
  }
});
