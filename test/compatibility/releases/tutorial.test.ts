import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually, passes } from '../../support/waiting.ts';
import { blocksOf } from '../../system/manual/blocks.ts';
import { HAS_TOOLS, Project } from '../../system/manual/project.ts';
import { root } from '../package/project.ts';
import { PREVIOUS } from './releases.ts';
import { TUTORIAL_PAGES } from './tutorial.ts';

/* What readers copied from the tutorial of the previous release works with the built package of this version. */

const fileOf = (page: string): string => `test/compatibility/releases/${PREVIOUS.commit}/tutorial/${page}.txt`;

function newProject(pages: readonly string[] = TUTORIAL_PAGES): Promise<Project> {
  const directory = temporaryDirectory('tutorial');
  mkdirSync(join(directory, 'node_modules'));
  symlinkSync(root, join(directory, 'node_modules', 'zab-ensemble'));
  return Project.of(directory, pages.map(fileOf), { node: process.execPath, command: join(root, 'dist/cli.js') });
}

describe.runIf(HAS_TOOLS)(`the tutorial of ${PREVIOUS.version}`, () => {
  test.for(['first-server', 'service', 'test', 'production'])('the commands of %s succeed', async (page) => {
    const commands = blocksOf(fileOf(page), 'sh').join('');
    expect(commands).toContain('node ');
    await (await newProject()).run(commands);
  });

  test('three instances find each other', async () => {
    const project = await newProject();
    for (const instance of ['a', 'b', 'c'].map((label) => project.start(`exec node instance.mjs ${label}`)))
      await eventually(
        'all instances are online',
        passes(() => expect(instance.output).toContain('online: a b c\n')),
      );
  });

  test('the broker passes its test and its exploration', { timeout: 900_000 }, async () => {
    const project = await newProject(['own-service']);
    const seeds = Number(process.env.SEEDS ?? 1);
    project.edit('broker.explore.mjs', 'seeds: 20', `seeds: ${seeds}`);
    const { output } = await project.run(blocksOf(fileOf('own-service'), 'sh').join(''));
    expect(output).toContain(`${seeds} runs passed`);
  });
});
