import { describe, expect, it } from 'vitest';
import { countCalls, numbered, PATH, QueueBed } from '../support/queue-bed.ts';

/* Consumers claim, count and complete their elements in shared transactions. */

const bed = new QueueBed(3);
const { run, open, queueOf, namesIn } = bed;
const transactions = (): number => bed.sim.node(1).tree.lastZxid.low;

describe('busy workers with a concurrency of 16', () => {
  it.each([
    [1, 'no time', () => 0, 0.3],
    [3, 'no time', () => 0, 0.5],
    [3, 'the same time', () => 20, 1],
    [3, 'different times', (value: string) => (Number(value) * 7919) % 10, 1],
  ])('%i of them, with jobs that take %s', async (count, _what, duration, most) => {
    const { sim } = bed;
    const sessions = await Promise.all(sim.servers.slice(0, count).map((id) => sim.openSession(id)));
    await run(queueOf(sessions[0]).putAll(numbered(1000)));
    const [before, stop] = [transactions(), new AbortController()];
    const done: string[] = [];
    const shares = sessions.map(() => 0);
    const work = (session: (typeof sessions)[0], i: number) => {
      let running = 0;
      const handle = async ({ value }: { value: string }) => {
        expect(++running).toBeLessThanOrEqual(16);
        if (duration(value) > 0)
          await new Promise((end) => sim.machine(1).clock.setTimer(duration(value), () => end(0)));
        running--;
        shares[i]++;
        if (done.push(value) === 1000) stop.abort();
      };
      return queueOf(session).work(handle, { concurrency: 16, signal: stop.signal, attempts: 1 });
    };
    await run(Promise.all(sessions.map(work)));
    expect(done.toSorted()).toEqual(numbered(1000).toSorted());
    expect((transactions() - before) / 1000).toBeLessThanOrEqual(most);
    expect(Math.min(...shares)).toBeGreaterThan(100);
  });
});

describe('a shared transaction', () => {
  async function taken(count: number) {
    const session = await open();
    const queue = queueOf(session);
    await run(queue.putAll(numbered(count + 1)));
    await run(queue.run(() => {}));
    return { session, deliveries: await run(queue.takeAll(count)) };
  }

  it('completes the deliveries that end together', async () => {
    const { session, deliveries } = await taken(10);
    const multis = countCalls(session, 'multi');
    await run(Promise.all(deliveries.map((delivery) => delivery.done())));
    expect([multis(), namesIn('entries'), namesIn('taken')]).toEqual([1, [], []]);
  });

  it('fails only for the element that is at fault', async () => {
    const { session, deliveries } = await taken(3);
    void session.delete(`${PATH}/entries/${deliveries[1].id}`);
    const results = await run(Promise.allSettled(deliveries.map((delivery) => delivery.done())));
    expect(results).toMatchObject([
      { status: 'fulfilled' },
      { reason: { code: 'NO_NODE', outcome: 'not-done' } },
      { status: 'fulfilled' },
    ]);
  });

  it('is not shared with the operations of a caller', async () => {
    const { deliveries } = await taken(3);
    const failing = [{ type: 'delete', path: '/missing' }] as const;
    const results = await run(Promise.allSettled(deliveries.map((one, i) => one.done(i === 0 ? failing : []))));
    expect(results.map(({ status }) => status)).toEqual(['rejected', 'fulfilled', 'fulfilled']);
    expect(namesIn('taken')).toEqual([deliveries[0].id]);
  });
});

it('competing consumers skip no element for one of a lower priority', async () => {
  const { sim } = bed;
  const queues = await Promise.all(sim.servers.map(async (id) => queueOf(await sim.openSession(id))));
  await run(queues[0].putAll(numbered(100), { priority: 200 }));
  await run(queues[0].putAll(Array(30).fill('urgent'), { priority: 1 }));
  const take = async (queue: (typeof queues)[0]) => {
    const values: string[] = [];
    for (let i = 0; i < 10; i++) values.push((await queue.take()).value);
    return values;
  };
  expect((await run(Promise.all(queues.map(take)))).flat()).toEqual(Array(30).fill('urgent'));
});

it('elements that were claimed together become separate dead letters, in their order', async () => {
  const queue = queueOf(await open());
  const stop = new AbortController();
  let left = 20;
  queue.on('deadLetter', () => --left === 0 && stop.abort());
  await run(queue.putAll(numbered(20)));
  await run(
    queue.work(({ value }) => Promise.reject(new Error(value)), { concurrency: 20, attempts: 1, signal: stop.signal }),
  );
  const errors: unknown[] = [];
  const read = async () => {
    for await (const { error } of queue.deadLetters()) errors.push(error);
  };
  await run(read());
  expect(errors).toEqual(numbered(20));
});
