import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { keepShape } from '../../../../src/base/util/keep-shape.ts';

setFlagsFromString('--expose-gc');
const gc: () => void = runInNewContext('gc');

it("keeps an owner's last sample, and only for as long as the owner lives", async () => {
  const owners = [{}];
  const samples = [1, 2].map(() => new WeakRef(keepShape(owners[0], { owner: owners[0] })));
  const survivors = async (): Promise<boolean[]> => {
    // A WeakRef keeps its target until the turn has ended.
    await setImmediate();
    gc();
    return samples.map((sample) => sample.deref() !== undefined);
  };
  expect(await survivors()).toEqual([false, true]);
  owners.pop();
  expect(await survivors()).toEqual([false, false]);
});
