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
