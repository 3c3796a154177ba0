import { once } from 'node:events';
import { describe, expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import type { Delivery, Queue } from 'zab-ensemble/recipes';
import { PATH, QueueBed } from '../support/queue-bed.ts';

type Work = (delivery: Delivery<string>) => Promise<unknown>;

const bed = new QueueBed(3);
const { run, queueOf } = bed;
const EMPTY = { entries: 0, taken: 0, delayed: 0, setAside: 0 };

/** A queue with one element, for a consumer at server 1, which follows. */
async function filled(): Promise<{ queue: Queue<string>; session: Session }> {
  expect(bed.sim.leader).toBe(3);
  const session = await bed.sim.openSession(1, { timeout: 8000 });
  const queue = queueOf(session);
  await run(queue.put('job'));
  return { queue, session };
}

const CAUSES: Record<string, (session: Session, id: string) => unknown> = {
  'its server is cut off': () => bed.sim.isolate(1),
  'the leader does not confirm the session': () => bed.sim.network.slow(1, 3, { bytesPerMs: 0.001 }),
  'the session is closed': (session) => session.close(),
  'its claim is deleted': (session, id) => session.delete(`${PATH}/taken/${id}`),
  'the shutdown of its node times out': () => bed.sim.node(1).shutdown({ timeout: 1000 }),
};

/** Each consumes once, and resolves to the errors that it reported. */
const CONSUMERS: Record<string, (queue: Queue<string>, work: Work) => Promise<unknown[]>> = {
  run: (queue, work) =>
    queue.run(work).then(
      () => [],
      (error) => [error],
    ),
  async work(queue, work) {
    const errors: unknown[] = [];
    const stop = new AbortController();
    queue.on('failed', (error) => errors.push(error));
    const handler: Work = (delivery) => {
      stop.abort();
      return work(delivery);
    };
    await queue.work(handler, { signal: stop.signal });
    return errors;
  },
};

describe.each(Object.entries(CAUSES))('work that gives up because %s', (_cause, interrupt) => {
  async function giveUp(session: Session, { signal, id }: Delivery<string>): Promise<void> {
    const aborted = once(signal, 'abort');
    void interrupt(session, id);
    await aborted;
    bed.sim.heal();
  }

  async function expectRedelivery(): Promise<void> {
    await bed.sim.advance(15_000);
    const other = queueOf(await bed.sim.openSession(2));
    expect(await run(other.run(({ value }) => value, { timeout: 30_000 }))).toBe('job');
    expect(await run(other.counts())).toEqual(EMPTY);
  }

  it.each(Object.entries(CONSUMERS))('is reported by %s, and redelivered', async (_name, consume) => {
    const { queue, session } = await filled();
    expect(await run(consume(queue, (delivery) => giveUp(session, delivery)))).toMatchObject([{ outcome: 'not-done' }]);
    await expectRedelivery();
  });

  it('is redelivered after a take', async () => {
    const { queue, session } = await filled();
    await bed.sim.run(async () => {
      await using delivery = await queue.take();
      await giveUp(session, delivery);
    });
    await expectRedelivery();
  });
});

/** It outlasts the lease, but not the session. */
async function outage(): Promise<void> {
  bed.sim.isolate(1);
  await bed.sim.advance(4100);
  bed.sim.heal();
}

describe.each(Object.entries(CONSUMERS))('%s completes work that outlasts an outage', (_name, consume) => {
  it.each<[string, Work]>([
    ['never accessed its signal', outage],
    ['watches only whether it is lost', ({ lost }) => outage().then(() => lost.throwIfAborted())],
    [
      'calls done',
      async ({ signal, done }) => {
        await outage();
        expect(signal.aborted).toBe(true);
        await done();
      },
    ],
  ])('if it %s', async (_what, work) => {
    const { queue } = await filled();
    expect(await run(consume(queue, work))).toEqual([]);
    expect(await run(queue.counts())).toEqual(EMPTY);
  });
});

it('an interrupted last attempt leaves a dead letter that names the cause', async () => {
  const { queue } = await filled();
  const stop = new AbortController();
  queue.on('deadLetter', (letter) => stop.abort(letter));
  await run(queue.work(({ signal }) => outage().then(() => signal.aborted), { attempts: 1, signal: stop.signal }));
  expect(stop.signal.reason.error).toMatch(
    /not confirmed the session for \d+ ms; the work returned after its signal was aborted/,
  );
  expect(await run(queue.counts())).toEqual({ ...EMPTY, setAside: 1 });
});

it('the release of a delivery resolves after its node has stopped, and the element returns', async () => {
  const { queue } = await filled();
  const delivery = await run(queue.take());
  await run(bed.sim.node(1).stop());
  await run(delivery.release());
  expect((await run(queueOf(await bed.sim.openSession(2), { clock: bed.sim.clock }).take())).value).toBe('job');
});
