import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { eventually, passes } from '../../support/waiting.ts';
import { blocksOf, HAS_TOOLS, Project } from '../../system/manual/project.ts';
import { Runner } from '../../system/manual/runner.ts';
import { releases } from './programs.ts';
import { TUTORIAL_PAGES } from './tutorial.ts';

/* The programs, the test and the commands that readers copied from a release's tutorial work with this version. */

const versions = readdirSync(releases).filter((name) => existsSync(join(releases, name, 'tutorial')));

const runner = new Runner();
beforeAll(() => runner.build());

test('includes the first release that had a tutorial', () => expect(versions).toContain('c07c989f'));

describe.runIf(HAS_TOOLS).each(versions)('the tutorial of %s', (version) => {
  const fileOf = (page: string): string => `test/compatibility/releases/${version}/tutorial/${page}.txt`;
  const newProject = (): Promise<Project> => Project.of(runner.directory(), TUTORIAL_PAGES.map(fileOf));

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
});

const withService = versions.filter((name) => existsSync(join(releases, name, 'tutorial/own-service.txt')));

test('includes the first release that had a guide to a service', () => expect(withService).toContain('8f3415c9'));

test.runIf(HAS_TOOLS).for(withService)(
  'the broker of %s passes its test and its exploration',
  { timeout: 900_000 },
  async (version) => {
    const page = `test/compatibility/releases/${version}/tutorial/own-service.txt`;
    const project = await Project.of(runner.directory(), [page]);
    const seeds = Number(process.env.SEEDS ?? 1);
    project.edit('broker.explore.mjs', 'seeds: 20', `seeds: ${seeds}`);
    expect((await project.run(blocksOf(page, 'sh').join(''))).output).toContain(`${seeds} runs passed`);
  },
);
