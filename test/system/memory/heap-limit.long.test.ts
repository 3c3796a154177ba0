import { totalmem } from 'node:os';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { bundle } from '../../support/bundle.ts';
import { runChild } from '../../support/children.ts';

/* Each way to size the heap, in a real process. Sizes are in MiB. */

const program = fileURLToPath(await bundle(new URL('heap-limit-program.ts', import.meta.url)));

async function limitWith(flags: string, env: NodeJS.ProcessEnv = {}): Promise<number> {
  const args = [...flags.split(' ').filter(Boolean), program];
  return Number((await runChild(process.execPath, args, { env: { ...process.env, NODE_OPTIONS: '', ...env } })).stdout);
}

const worker = (options: object): NodeJS.ProcessEnv => ({ WORKER: JSON.stringify(options) });
const SMALL = { resourceLimits: { maxOldGenerationSizeMb: 120 } };

test.each<[string, NodeJS.ProcessEnv]>([
  ['--max-old-space-size=120', {}],
  ['--max_old_space_size=120', {}],
  ['-max-old-space-size=120', {}],
  ['', { NODE_OPTIONS: '--max-old-space-size="120"' }],
  ['--max-old-space-size=120', { NODE_OPTIONS: '--max-old-space-size=500' }],
  ['--max-old-space-size=120 --max-semi-space-size=50', {}],
  ['--max-old-space-size=120 --max-heap-size=300', {}],
  ['--max-heap-size=216 --max-semi-space-size=32', {}],
  ['', worker(SMALL)],
  ['--max-semi-space-size=128', worker(SMALL)],
  ['--max-old-space-size=120', worker({ resourceLimits: { maxOldGenerationSizeMb: 500 } })],
  ['--max-old-space-size=120', worker({ execArgv: [] })],
  ['--max-old-space-size=120', worker({ execArgv: [], resourceLimits: { maxYoungGenerationSizeMb: 10 } })],
])('the old generation has 120 MiB with "%s" and %j', async (flags, env) => {
  expect(await limitWith(flags, env)).toBe(120);
});

test('a percentage overrides a size, where Node.js has that flag', async () => {
  const flag = '--max-old-space-size-percentage';
  const memory = Math.min(totalmem(), process.constrainedMemory() || Infinity) / 2 ** 20;
  const hasFlag = process.allowedNodeEnvironmentFlags.has(flag);
  for (const separator of ['=', ' ']) {
    const percentage = hasFlag ? `${flag}${separator}${(100 * 120.5) / memory}` : '';
    expect(await limitWith('--max-old-space-size=500', { NODE_OPTIONS: percentage })).toBe(hasFlag ? 120 : 500);
  }
});

test.each<[string, NodeJS.ProcessEnv, number, number]>([
  ['--max-heap-size=200', {}, 170, 197],
  ['--max-heap-size=200', worker({}), 170, 197],
  ['', { NODE_OPTIONS: '--max-old-space-size=400', FORGET: '1' }, 200, 400],
])('the estimate errs on the safe side with "%s" and %j', async (flags, env, least, most) => {
  const limit = await limitWith(flags, env);
  expect(limit).toBeGreaterThanOrEqual(least);
  expect(limit).toBeLessThanOrEqual(most);
});
