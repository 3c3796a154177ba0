import type { Caller } from '../caller.ts';
import { peek } from './maps.ts';

/** Holds the lock for a moment, and offers the hold as a fence. In the history a hold is a key that its release sets. */
export async function lock(caller: Caller): Promise<void> {
  const { stage } = caller;
  const hold = await caller.lock.tryAcquire();
  if (!hold) return;
  const on = caller.unique('lock');
  stage.lockFence = { hold, step: { op: 'has', on, result: false } };
  await caller.pause();
  await caller.call('lock.release', async () => {
    await hold.release();
    return [{ op: 'set', on, value: 'ended' }];
  });
  // A fenced write that this read does not see must never be applied.
  await peek(caller);
  if (stage.lockFence?.hold === hold) stage.lockFence = undefined;
}
