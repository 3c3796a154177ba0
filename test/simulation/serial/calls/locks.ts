import { type Hold, Lock } from '../../../../src/recipes/index.ts';
import { type Caller, type Fence, seen } from '../caller.ts';
import type { Step } from '../history.ts';
import { peek } from './maps.ts';

/** In the history a hold is a key that its release sets. */
const fenceOf = (caller: Caller, hold: Hold): Fence => ({
  hold,
  step: { op: 'has', on: caller.unique('lock'), result: false },
});

async function release(caller: Caller, hold: Hold, { step }: Fence): Promise<void> {
  await caller.call('lock.release', async () => {
    await hold.release();
    // A session that is closed without a connection keeps its znodes until it expires.
    await caller.stage.endings.over(caller.instance);
    return [{ op: 'set', on: step.on!, value: 'ended' }];
  });
}

/** Holds the lock for a moment, and offers the hold as a fence. */
export async function lock(caller: Caller): Promise<void> {
  const { stage } = caller;
  const hold = await caller.lock.tryAcquire();
  if (!hold) return;
  const fence = (stage.lockFence = fenceOf(caller, hold));
  await caller.pause();
  await release(caller, hold, fence);
  // A fenced write that this read does not see must never be applied.
  await peek(caller);
  if (stage.lockFence === fence) stage.lockFence = undefined;
}

/**
 * Reads a key from the local copy and replaces it, under a lock that all callers share. The model requires the read to
 * be still true at the write. Like a job that times out, a holder can release the lock before its write has ended.
 */
export async function underLock(caller: Caller): Promise<void> {
  const { instance, stage, chance } = caller;
  const [[map], on, value] = [caller.maps, 'm0/guarded', caller.unique()];
  const hold = await new Lock(instance.session, `${stage.root}/guard`).acquire();
  const fence = fenceOf(caller, hold);
  if (caller.copies.has(map)) await map.sync();
  const steps: Step[] = [
    { op: 'get', on, value: seen(map.get('guarded')) },
    { op: 'set', on, value },
    { op: 'set', on: `m0/${value}`, value },
  ];
  const writing = caller.write(
    'write under a lock',
    undefined,
    async ({ options, might }) => {
      might(steps);
      await map.transaction((tx) => void [tx.set('guarded', value), tx.set(value, value)], options);
      return steps;
    },
    fence,
  );
  await (chance.chance(0.5) ? writing : Promise.race([writing, caller.pause()]));
  await Promise.all([release(caller, hold, fence), writing]);
  // The second key shows whether a write with an unknown outcome has happened, even if the next holder has replaced it.
  await caller.call('map.sync', async () => {
    await map.sync();
    return [{ op: 'peek', on: `m0/${value}`, value: seen(map.get(value)) }];
  });
}
