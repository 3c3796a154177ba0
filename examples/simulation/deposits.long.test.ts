import { expect, test } from 'vitest';
import { ExplorationFailed, explore, replay } from 'zab-ensemble/testing';
import { deposits } from './scenario.ts';

/* An exploration as part of a project's tests. Run with `npx vitest run examples`. */

test('no deposit is lost', async () => {
  await explore({ ...deposits(true), seeds: 5 });
});

test('the exploration finds the bug in the unfenced lock, and replays it', async () => {
  const lines: string[] = [];
  const failed = await explore({
    ...deposits(false),
    seeds: 50,
    shrinkRuns: 20,
    print: (line) => lines.push(line),
  }).catch((error: unknown) => error);
  if (!(failed instanceof ExplorationFailed)) throw new Error('nothing was found');
  const { result } = failed;
  expect(result.failure).toMatchObject({ name: 'Violation', rule: 'NoDepositIsLost' });
  // Only a process that is paused for too long writes too late.
  expect(result.faults.map(({ kind }) => kind)).toContain('pause');
  expect(lines.join('\n')).toMatch(/: pause \d for \d+ ms[\s\S]*FAILED: NoDepositIsLost/);

  const again = await replay(result.seed, { ...deposits(false), faults: result.faults });
  expect(again.digest).toBe(result.digest);
});
