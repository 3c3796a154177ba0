import { beforeAll, describe, expect, test } from 'vitest';
import { seedCount, some, thorough } from '../../support/thorough.ts';
import { blocksOf } from './blocks.ts';
import { HAS_TOOLS, Project } from './project.ts';
import { Runner } from './runner.ts';

const PAGE = 'docs/guides/own-service.md';

const runner = new Runner();
beforeAll(() => runner.build());

describe.runIf(HAS_TOOLS)('the broker of the guide', { timeout: 900_000 }, () => {
  test('passes its test and its exploration', async () => {
    const project = await Project.of(runner.directory(), [PAGE]);
    const seeds = seedCount(1, 3);
    project.edit('broker.explore.mjs', 'seeds: 20', `seeds: ${seeds}`);
    const { output } = await project.run(blocksOf(PAGE, 'sh').join(''));
    expect(Number(new RegExp(`${seeds} runs passed, with (\\d+) faults`).exec(output)![1])).toBeGreaterThan(10 * seeds);
  });

  thorough(
    test.for(
      some<[string, string, RegExp]>(
        [['token < newest', 'broker.explore.mjs', /FAILED: two jobs share/]],
        [["error.reason !== 'BUSY'", 'broker.mjs', /FAILED: not within/]],
      ),
    ),
  )('fails its exploration without %s', async ([condition, file, failure]) => {
    const project = await Project.of(runner.directory(), [PAGE]);
    project.edit(file, condition, 'false');
    project.edit('broker.explore.mjs', 'seeds: 20', 'seeds: 20, shrinkRuns: 0, player: false');
    await expect(project.run('node broker.explore.mjs')).rejects.toThrow(failure);
  });
});
