import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { bundle } from '../../support/bundle.ts';
import { sendRequests } from '../../support/busy-application.mjs';
import { temporaryDirectory } from '../../support/directories.ts';
import { some, thorough } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';
import { InstanceProcess } from '../../unit/operations/fleet/instance-process.ts';
import type { Commands } from './instance.ts';

/* A single server beside a busy application. The container's limit is only reported, so that no root is needed. */

const program = fileURLToPath(await bundle(new URL('instance.ts', import.meta.url)));

/** Sizes are in MiB. */
function start(container: number, heapLimit: number, options: object = {}, flags: string[] = []) {
  const limit = `--import=data:text/javascript,process.constrainedMemory=()=>${container * 2 ** 20}`;
  const command = [process.execPath, limit, `--max-old-space-size=${heapLimit}`, ...flags, program];
  return new InstanceProcess<Commands>(command, { dataDir: temporaryDirectory('guest'), ...options });
}

test.each(some([[{}, true]], [[{ manageGc: false }, false]]))(
  'with %j, uploads force no collection, and large writes do: %s',
  async (options, collects) => {
    const instance = start(128, 128, { heap: 60, ...options });
    const port = await instance.call('serve');
    const [, outcomes] = await Promise.all([sendRequests(port, 'uploads', 200), instance.call('smallWrites', 50)]);
    expect([outcomes, (await instance.call('collector')).forced]).toEqual([{ done: 50 }, 0]);
    await instance.call('overwrite', 20);
    expect((await instance.call('collector')).forced > 0).toBe(collects);
  },
);

test.each(some([true], [false]))('a flag of V8 is changed only under load (manageGc: %s)', async (manageGc) => {
  const instance = start(512, 2048, { manageGc });
  await sendRequests(await instance.call('serve'), 'reports', 200);
  const idle = await instance.call('collector');
  expect(idle.flags).toEqual([]);
  expect(idle.young).toBeGreaterThan(16 << 20);
  await instance.call('overwrite', 10);
  if (!manageGc) return expect((await instance.call('collector')).flags).toEqual([]);
  const flags = async () => (await instance.call('collector')).flags;
  expect(await flags()).toContain('--semi-space-growth-factor=1');
  await eventually('the default', async () => (await flags()).at(-1) === '--semi-space-growth-factor=2');
});

thorough(test)("the application's heap refuses no small write", async () => {
  // V8 chooses these sizes in such a container.
  const instance = start(512, 256, { heap: 217 }, ['--max-semi-space-size=1', '--expose-gc']);
  // The budget learns of the heap from a full collection.
  await instance.call('collect');
  expect(await instance.call('storeResults', 20)).toEqual({ done: 20 });
  expect(await instance.call('smallWrites', 10_000)).toEqual({ done: 10_000 });
});
