import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { has } from '../../support/prerequisites.ts';
import { makeRelease } from './make.ts';
import { type Expected, FROM_OPTIONS, serverWith, treeOf } from './release.ts';
import { releases } from './releases.ts';

/*
 * Data directories that released versions have written open whole. Each is a file in this folder.
 */

const PACKED = '.tar.gz';
const versions = readdirSync(releases).filter((name) => name.endsWith(PACKED));

async function openWhole(file: string): Promise<void> {
  const folder = temporaryDirectory('release');
  runChildSync('tar', ['xzf', file, '-C', folder]);
  const expected = JSON.parse(readFileSync(join(folder, 'expected.json'), 'utf8')) as Expected;
  const { [FROM_OPTIONS]: _, ...tree } = expected.tree;
  const dataDir = join(folder, 'data');
  for (const dataLogDir of [dataDir, join(folder, 'log')]) {
    const node = serverWith({ dataDir, dataLogDir });
    await node.start();
    expect(treeOf(node)).toEqual(tree);
    expect(String(node.tree.lastZxid)).toBe(expected.lastZxid);
    expect(node.metrics().sessions).toBe(1);
    await node.stop();
  }
  expect(Object.values(tree).some(({ stat }) => stat.ephemeralOwner === expected.session)).toBe(true);
  const node = serverWith({ dataDir, dataLogDir: join(folder, 'log') });
  await node.start();
  const session = await node.openSession();
  await session.create('/later', 'x');
  expect(Object.keys(treeOf(node)).length).toBe(Object.keys(tree).length + 1);
  await node.stop();
}

it.runIf(has('tar')).each(versions)('%s opens intact, and accepts new writes', (name) =>
  openWhole(join(releases, name)),
);

it.runIf(has('tar'))('the first release is stored, and the current version can be packed in the same way', async () => {
  expect(versions).toContain(`12646c3${PACKED}`);
  const folder = temporaryDirectory('release');
  const file = join(folder, `this${PACKED}`);
  await makeRelease(file);
  await openWhole(file);
});
