import { type Delivery, type Hold, Lock, Queue, text } from '../../../../src/recipes/index.ts';
import type { ElementDelivery } from '../../../../src/recipes/queues/delivery.ts';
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

const guardOf = ({ instance, stage }: Caller): Lock => new Lock(instance.session, `${stage.root}/guard`);

/** Reads a key from the local copy and replaces it. The model requires the read to be still true at the write. */
function replace(caller: Caller, value: string, fence: Fence, job?: Delivery<string>): Promise<unknown> {
  const [[map], on] = [caller.maps, 'm0/guarded'];
  const steps: Step[] = [
    { op: 'get', on, value: seen(map.get('guarded')) },
    { op: 'set', on, value },
    { op: 'set', on: `m0/${value}`, value },
  ];
  return caller.write(
    job ? 'completion under a lock' : 'write under a lock',
    undefined,
    async ({ options, might }) => {
      might(steps);
      await map.transaction(
        (tx) => void [tx.set('guarded', value), tx.set(value, value), job && tx.done(job)],
        options,
      );
      return steps;
    },
    fence,
  );
}

/** The second key shows whether a write with an unknown outcome has happened, even if the next holder has replaced it. */
async function reveal(caller: Caller, value: string): Promise<void> {
  const [map] = caller.maps;
  await caller.call('map.sync', async () => {
    await map.sync();
    return [{ op: 'peek', on: `m0/${value}`, value: seen(map.get(value)) }];
  });
}

/** Replaces a key under a lock that all callers share. The holder can release the lock before its write has ended. */
export async function underLock(caller: Caller): Promise<void> {
  const value = caller.unique();
  const hold = await guardOf(caller).acquire();
  const fence = fenceOf(caller, hold);
  const writing = replace(caller, value, fence);
  await (caller.chance.chance(0.5) ? writing : Promise.race([writing, caller.pause()]));
  await Promise.all([release(caller, hold, fence), writing]);
  await reveal(caller, value);
}

/**
 * Like {@link underLock}, in a job to which the lock is tied. Only its `tx.done` fences the write, and the job can time
 * out meanwhile. Its queue is not part of the model.
 */
export async function inJob(caller: Caller): Promise<void> {
  const { instance, stage, chance } = caller;
  const value = caller.unique();
  const queue = new Queue(instance.session, `${stage.root}/jobs-${instance.name}`, { codec: text });
  await queue.put(value).catch((error) => stage.mix.endsSessions || Promise.reject(error));
  await using job = (await queue.tryTake()) as ElementDelivery<string> | undefined;
  if (job === undefined) return;
  // The wait for a tied lock ends with the signal of its job, as when a network session is suspended.
  const hold = await guardOf(caller)
    .acquire({ fence: job })
    .catch((error) => (job.signal.aborted ? undefined : Promise.reject(error)));
  if (hold === undefined) return;
  const fence = { ...fenceOf(caller, hold), hold: undefined };
  const limit = new AbortController();
  if (chance.chance(0.5)) void caller.pause().then(() => limit.abort('the job has timed out'));
  let writing: Promise<unknown> | undefined;
  await job
    .perform(() => (writing = replace(caller, value, fence, job)), limit.signal)
    .catch((error) => limit.signal.aborted || Promise.reject(error));
  await Promise.all([release(caller, hold, fence), writing]);
  await reveal(caller, value);
}
