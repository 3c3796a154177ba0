import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { createEnsembleNode, type EnsembleNode } from '../../../src/index.ts';
import { SESSION_FILE } from '../../../src/io/storage/layout.ts';
import { bundle } from '../../support/bundle.ts';
import { RunningChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';

/* What a restarted server does with the `node.session` of its killed predecessor. */

const PROGRAM = fileURLToPath(await bundle(new URL('children/crashing.ts', import.meta.url)));
/** No session expires during a test. */
const OPTIONS = { tickTime: 60_000 };

async function crash(how = '') {
  const root = temporaryDirectory('abandoned');
  const dataDir = join(root, 'data');
  const child = new RunningChild(process.execPath, [PROGRAM, JSON.stringify({ ...OPTIONS, dataDir }), how]);
  const [line] = await child.says(/^.*\n/, 'stdout', 150_000);
  await child.stop();
  return { dataDir, saved: JSON.parse(line) };
}

/** Resolves once a close at the start would have been applied: that takes two requests. */
async function restart(dataDir: string): Promise<EnsembleNode> {
  const node = await createEnsembleNode({ ...OPTIONS, dataDir });
  onTestFinished(() => node.stop());
  for (let i = 0; i < 3; i++) await node.session.set('/other', '');
  return node;
}

test.each(['', 'logged'])('it is closed (%s)', async (how) => {
  const node = await restart((await crash(how)).dataDir);
  expect(node.tree.exists('/held')).toBeUndefined();
});

test.each(['saved', 'current'])('one whose password was read can be resumed (%s)', async (how) => {
  const { dataDir, saved } = await crash(how);
  const session = await (await restart(dataDir)).openSession({ resume: saved });
  expect(await session.getEphemerals()).toEqual(['/held']);
});

test.each(['detached', 'stopped'])('it stays open if it was %s', async (how) => {
  const node = await restart((await crash(how)).dataDir);
  expect(node.tree.exists('/held')).toBeDefined();
});

test('a copy of the directory leaves it open', async () => {
  const { dataDir } = await crash();
  cpSync(dataDir, `${dataDir}-copy`, { recursive: true, filter: (path) => !path.endsWith('.socket') });
  expect((await restart(`${dataDir}-copy`)).tree.exists('/held')).toBeDefined();
});

test.each<[string, (text: string) => string]>([
  ['of another boot', (text) => `0${text}`],
  ['that is incomplete', (text) => text.slice(0, -1)],
  ['that is corrupt', (text) => text.replace(/\n.*/, '\n\0\0')],
])('a record %s is ignored', async (_name, change) => {
  const { dataDir } = await crash();
  const file = join(dataDir, SESSION_FILE);
  writeFileSync(file, change(readFileSync(file, 'utf8')));
  expect((await restart(dataDir)).tree.exists('/held')).toBeDefined();
});
