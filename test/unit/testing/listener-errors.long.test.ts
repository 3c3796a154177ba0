import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createTestEnsemble } from 'zab-ensemble/testing';
import { bundle } from '../../support/bundle.ts';
import { runChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { some, thorough } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';
import { afterFailure, KINDS } from './listener-program.ts';

const VITEST = [join(import.meta.dirname, '../../../node_modules/vitest/vitest.mjs'), 'run'];
const NODE_TEST = ['--test-reporter=tap', 'a.test.mjs'];

/** Runs a test for each kind of listener. `ending` is its last statement. */
async function run(runner: string, args: readonly string[], ending: string): Promise<[number | null, string]> {
  const cwd = temporaryDirectory('listeners');
  const program = await bundle(new URL('./listener-program.ts', import.meta.url));
  writeFileSync(
    join(cwd, 'a.test.mjs'),
    `import { test } from '${runner}';
    import { afterFailure, KINDS } from '${program}';
    for (const kind of KINDS) test(kind, async () => { const ensemble = await afterFailure(kind); ${ending} });`,
  );
  const { code, stdout, stderr } = await runChild(process.execPath, args, {
    cwd,
    env: { NO_COLOR: '1' },
    mayFail: true,
  });
  return [code, stdout + stderr];
}

thorough(
  test.for(
    some(
      [
        ['vitest', 'leaves it open', VITEST, '', /Errors {2}4 errors/],
        ['node:test', 'closes its ensemble', NODE_TEST, 'await ensemble.close();', /# pass 0\n# fail 4\n/],
      ],
      [['vitest', 'closes its ensemble', VITEST, 'await ensemble.close();', /Tests {2}4 failed \(4\)/]],
    ),
  ),
)('the error of a listener fails a test of %s that %s', async ([runner, , args, ending, summary]) => {
  const [code, output] = await run(runner, args, ending);
  expect(output).toMatch(summary);
  for (const kind of KINDS) expect(output).toContain(`broken ${kind} listener`);
  expect(code).toBe(1);
});

test.for(KINDS)('the error of a %s listener fails nothing if listenerError has a listener', async (kind) => {
  const errors: unknown[] = [];
  await (await afterFailure(kind, (error) => errors.push(error))).close();
  expect(errors).toContainEqual(new RangeError(`broken ${kind} listener`));
});

test('a listener that is writing when its node stops does not fail the test', async () => {
  const lines: string[] = [];
  const ensemble = await createTestEnsemble({ logger: (level, line) => level === 'error' && lines.push(line) });
  const { session } = ensemble.node(1);
  ensemble.node(1).watch('/a', async () => {
    for (;;) await session.set('/audit', '');
  });
  await session.create('/a');
  await ensemble.close();
  await eventually('the error in the log', () => lines.length > 0);
});
