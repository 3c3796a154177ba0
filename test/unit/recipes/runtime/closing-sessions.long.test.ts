import { describe, expect, it, onTestFinished } from 'vitest';
import type { Session } from 'zab-ensemble';
import {
  Election,
  holdZnode,
  type KeptSession,
  keepSession,
  Lock,
  MultiLock,
  Partitioner,
  Queue,
  ReadWriteLock,
  Schedule,
  Semaphore,
  text,
} from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { sample } from '../../../support/thorough.ts';
import { aborted } from '../support/activities.ts';

async function started(isRemote: boolean) {
  const sim = createSimulation({ seed: 6 });
  onTestFinished(() => sim.close());
  await sim.start();
  const follower = sim.servers.find((id) => id !== sim.leader)!;
  const open = (): Promise<Session> => (isRemote ? sim.connect() : sim.openSession(follower));
  const sleep = (ms: number) => new Promise<void>((resolve) => void sim.clock.setTimer(ms, resolve));
  return { sim, open, sleep };
}

async function delivery(session: Session, path: string) {
  const queue = new Queue(session, path, { codec: text });
  await queue.put('job');
  return queue.take();
}

const HOLDS = Object.entries<(session: Session, path: string) => Promise<{ release(): Promise<void> }>>({
  'a free lock': (session, path) => new Lock(session, path).acquire(),
  'a lock that was handed over': async (session, path) => {
    const first = await new Lock(session, path).acquire();
    const second = new Lock(session, path).acquire();
    while ((await new Lock(session, path).contenders()).length < 2) await session.sync(path);
    await first.release();
    return second;
  },
  'a read lock': (session, path) => new ReadWriteLock(session, path).read.acquire(),
  'a MultiLock': (session, path) => new MultiLock(session, [`${path}/a`, `${path}/b`]).acquire(),
  'a lease': (session, path) => new Semaphore(session, path, 2).acquire(),
  'a held znode': async (session, path) => {
    await session.create(path, '', { mode: 'ephemeral' });
    return holdZnode(session, path);
  },
  'a delivery': delivery,
  'a delivery, with a delay': async (session, path) => {
    const job = await delivery(session, path);
    return { release: () => job.release({ delay: 1000 }) };
  },
});

/** Each loop calls `work` whenever it is this process's turn. */
const LOOPS = Object.entries<
  (kept: KeptSession, work: (term: { signal: AbortSignal }) => Promise<void>) => Promise<unknown>
>({
  'Election.lead': (kept, work) =>
    new Election(kept, '/lead').lead((term) => work(term).then(() => aborted(term.signal))),
  'Schedule.run': (kept, work) => new Schedule(kept, '/schedule', { every: 50 }).on('interrupted', () => {}).run(work),
  'Partitioner.run': (kept, work) =>
    new Partitioner(kept, '/parts', ['a']).run((_, term) => work(term).then(() => aborted(term.signal))),
  'Queue.work': (kept, work) => {
    const queue = new Queue(kept, '/jobs', { codec: text }).on('failed', () => {});
    return queue.putAll(Array(200).fill('job')).then(() => queue.work(work, { attempts: 100, backoff: () => 0 }));
  },
});

describe.each([
  ['in process', false],
  ['over the network', true],
])('%s', (_, isRemote) => {
  it.each(HOLDS)('the release of %s resolves if its session closes meanwhile', async (_, acquire) => {
    const { sim, open, sleep } = await started(isRemote);
    // A negative lead closes the session first.
    for (const [i, lead] of [-1, -0.01, 0, 0.01, 1, 2, 4, 8].entries()) {
      const session = await sim.run(open());
      const hold = await sim.run(acquire(session, `/hold-${i}`));
      const [first, second] =
        lead < 0 ? [() => session.close(), () => hold.release()] : [() => hold.release(), () => session.close()];
      const results = await sim.run(
        Promise.allSettled([first(), lead === 0 ? second() : sleep(Math.abs(lead)).then(second)]),
      );
      expect(results, `lead ${lead}`).toEqual(Array(2).fill({ status: 'fulfilled', value: undefined }));
    }
  });

  it.each(LOOPS)('%s continues in the next session when the current one is closed', async (_, loop) => {
    const { sim, open, sleep } = await started(isRemote);
    const kept = keepSession(open, { clock: sim.clock });
    let [turns, ending] = [0, 'none'];
    loop(kept, () => sleep(10).then(() => void turns++)).then(
      () => (ending = 'resolved'),
      (error) => (ending = `${error}`),
    );
    // The closes meet the loop in each phase of its start, of its work and of its wait.
    for (const delay of sample(
      Array.from({ length: 40 }, (_, i) => 2 * i),
      4,
    )) {
      const before = turns;
      await sim.until(() => turns > before || ending !== 'none');
      await sim.run((await sim.run(kept.ready())).close());
      const session = await sim.run(kept.ready());
      await sim.advance(delay);
      await sim.run(session.close());
      expect(ending, `delay ${delay}`).toBe('none');
    }
  });
});
