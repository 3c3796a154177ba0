import { existsSync, readdirSync, readFileSync } from 'node:fs';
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

const fileOf = (version: string, page: string): string => `test/compatibility/releases/${version}/tutorial/${page}.txt`;
const newProject = (version: string): Promise<Project> =>
  Project.of(
    runner.directory(),
    TUTORIAL_PAGES.map((page) => fileOf(version, page)),
  );

/** One release for each text that a page has had, together with the earlier pages, whose programs it can import. */
function versionsOf(page: string): string[] {
  const pages = TUTORIAL_PAGES.slice(0, TUTORIAL_PAGES.indexOf(page) + 1);
  const texts = versions.map((version) => pages.map((one) => readFileSync(fileOf(version, one), 'utf8')).join());
  return versions.filter((_, i) => texts.indexOf(texts[i]) === i);
}

describe.runIf(HAS_TOOLS)('the tutorial', () => {
  test.for(
    ['first-server', 'service', 'test', 'production'].flatMap((page) =>
      versionsOf(page).map((version) => [version, page]),
    ),
  )('of %s: the commands of %s succeed', async ([version, page]) => {
    const commands = blocksOf(fileOf(version, page), 'sh').join('');
    expect(commands).toContain('node ');
    await (await newProject(version)).run(commands);
  });

  test.for(versionsOf('three-instances'))('of %s: three instances find each other', async (version) => {
    const project = await newProject(version);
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
    const page = fileOf(version, 'own-service');
    const project = await Project.of(runner.directory(), [page]);
    const seeds = Number(process.env.SEEDS ?? 1);
    project.edit('broker.explore.mjs', 'seeds: 20', `seeds: ${seeds}`);
    expect((await project.run(blocksOf(page, 'sh').join(''))).output).toContain(`${seeds} runs passed`);
  },
);
