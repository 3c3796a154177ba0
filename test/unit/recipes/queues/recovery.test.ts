import { describe, expect, it } from 'vitest';
import { type Session, ZabError } from 'zab-ensemble';
import { keepSession, Lock, Queue, text } from 'zab-ensemble/recipes';
import { replaced } from '../support/old-server.ts';
import { PATH, QueueBed } from '../support/queue-bed.ts';

const bed = new QueueBed(3);
const { run, open, queueOf, namesIn } = bed;

describe('when an operator deletes', () => {
  it.each(['entries', 'taken'])('the znode in %s, the delivery is lost and no claim stays', async (directory) => {
    const [queue, operator] = [queueOf(await open()), await open()];
    await run(queue.put('a'));
    const delivery = await run(queue.take());
    await run(operator.delete(`${PATH}/${directory}/${delivery.id}`));
    await bed.sim.until(() => delivery.signal.aborted && delivery.lost.aborted && namesIn('taken').length === 0);
    await expect(run(delivery.done())).rejects.toMatchObject({ code: 'NO_NODE', outcome: 'not-done' });
    await run(delivery.release());
  });

  it.each([PATH, `${PATH}/entries`])('%s, a done in flight spares a new element of the same name', async (path) => {
    const [session, operator] = [await open(), await open()];
    const [queue, other] = [queueOf(session), queueOf(operator)];
    await run(queue.putAll(['old', 'second']));
    const [delivery, second] = await run(queue.takeAll(2));
    await run(second.done());
    const { multi } = session;
    session.multi = async (...args) => {
      session.multi = multi;
      await operator.deleteTree(path);
      await other.put('new');
      await other.tryTake();
      return multi.apply(session, args);
    };
    await expect(run(delivery.done())).rejects.toMatchObject({ code: 'NO_NODE', outcome: 'not-done' });
    await bed.sim.advance(100);
    expect([namesIn('entries'), namesIn('taken').length]).toEqual([[delivery.id], path === PATH ? 1 : 0]);
  });

  it('the claim, a release in flight spares the claim of the next consumer', async () => {
    const [session, operator] = [await open(), await open()];
    await run(queueOf(session).put('a'));
    const delivery = await run(queueOf(session).take());
    const [{ sync, exists }, replaced] = [
      session,
      operator.delete(`${PATH}/taken/${delivery.id}`).then(() => queueOf(operator).take()),
    ];
    session.sync = (...args) => replaced.then(() => sync.apply(session, args));
    session.exists = (...args) => replaced.then(() => exists.apply(session, args));
    await run(delivery.release());
    await bed.sim.advance(100);
    expect((await replaced).signal.aborted).toBe(false);
  });

  it('the marks, a delivery can still be done', async () => {
    const [queue, operator] = [queueOf(await open()), await open()];
    await run(queue.putAll(['a', 'b']));
    await run(queue.run(() => {}));
    await run(queue.run(() => operator.deleteTree(`${PATH}/marks`)));
    expect(namesIn('entries')).toEqual([]);
  });

  it('the whole queue, waiting consumers continue', async () => {
    const operator = await open();
    const waits = [queueOf(await open()).take(), queueOf(await open()).take(), queueOf(await open()).take()];
    await bed.sim.until(() => namesIn('consumers').length === 3);
    await run(operator.deleteTree(PATH));
    await run(queueOf(operator).putAll(['a', 'b', 'c']));
    expect((await run(Promise.all(waits))).map(({ value }) => value).sort()).toEqual(['a', 'b', 'c']);
  });
});

it('a sequence counter that gives a name in use is named in the error, and consumers continue', async () => {
  const session = await open();
  const queue = queueOf(session);
  // The next number is 1, and stays 1 while creates fail: as at the ceiling.
  await run(session.createPath(`${PATH}/entries/entry-100-0000000001`, 'last'));
  await run(queue.put('due', { delay: 1 }));
  const message = expect.stringMatching(/\/queue\/entries: its sequence counter.*2147483647.*delete it/);
  await expect(run(queue.put('a'))).rejects.toMatchObject({ code: 'NODE_EXISTS', outcome: 'not-done', message });
  expect(await run(queue.run(({ value }) => value))).toBe('last');
  expect(await run(queue.run(({ value }) => value))).toBe('due');
});

it('a delivery is lost with its closed session, and reports it', async () => {
  const session = await open();
  await run(queueOf(session).put('a'));
  const delivery = await run(queueOf(session).take());
  await run(session.close());
  await expect(delivery.done()).rejects.toMatchObject({ code: 'SESSION_EXPIRED', outcome: 'not-done' });
});

it('a queue works with a lock below its path', async () => {
  const session = await open();
  await run(new Lock(session, `${PATH}/lock`, { clock: bed.sim.machine(1).clock }).acquire());
  await run(queueOf(session).put('a'));
  expect(namesIn('entries')).toHaveLength(1);
});

it('the signal of a delivery is aborted before its element is redelivered', async () => {
  const queue = queueOf(await open());
  await run(queue.putAll(['a', 'b', 'c']));
  const all = await run(queue.takeAll(3));
  const ends = [all[0].release(), all[1].release({ delay: 1 }), all[2].setAside()];
  expect(all.map(({ signal }) => signal.aborted)).toEqual([true, true, true]);
  await run(Promise.all(ends));
});

describe.each(['in process', 'over the wire'])('without a quorum, %s', (where) => {
  it('every way to end a delivery settles', async () => {
    const { sim } = bed;
    const session = where === 'in process' ? await open() : await run(sim.connect());
    const queue = queueOf(session);
    await run(queue.putAll(['a', 'b', 'c', 'd', 'e', 'f', 'g']));
    const [early, late, aside, released, delayed] = await run(queue.takeAll(5));
    const stop = new AbortController();
    const stopped = new Promise((resolve) => stop.signal.addEventListener('abort', resolve));
    const calls = [
      queue.run(() => stopped, { signal: stop.signal }),
      queue.work(() => stopped, { signal: stop.signal }),
    ];
    await sim.until(() => namesIn('taken').length === 7);
    await sim.advance(100);
    for (const id of [2, 3]) sim.crash(id);
    const sent = early.done();
    sent.catch(() => {});
    await sim.until(() => session.state === 'suspended');
    stop.abort();
    const ends = [
      sent,
      late.done(),
      aside.setAside(),
      released[Symbol.asyncDispose](),
      delayed.release({ delay: 5 }),
      ...calls,
    ];
    const code = expect.stringMatching(/^(CONNECTION_LOSS|SESSION_EXPIRED)$/);
    const [notDone, fulfilled] = [{ reason: { code, outcome: 'not-done' } }, { status: 'fulfilled' }];
    expect(await run(Promise.allSettled(ends))).toMatchObject([
      { reason: { code, outcome: expect.stringMatching(where === 'in process' ? /unknown/ : /unknown|not-done/) } },
      notDone,
      notDone,
      fulfilled,
      fulfilled,
      notDone,
      fulfilled,
    ]);
    for (const id of [2, 3]) sim.restart(id);
    await sim.settled();
    await sim.until(() => namesIn('taken').length === 0);
    expect(namesIn('entries')).toEqual(expect.arrayContaining([late.id, aside.id, released.id]));
  });
});

it.each<[string, (queue: Queue<string>) => Promise<unknown>]>([
  ['take', async (queue) => (await queue.take()).value],
  ['work', (queue) => new Promise((resolve, reject) => queue.work(({ value }) => resolve(value)).catch(reject))],
])('%s continues in the next session if the last one ends while it moves a due element', async (_call, consume) => {
  await run(queueOf(await open()).put('late', { delay: 10 }));
  await bed.sim.advance(100);
  let sessions = 0;
  const kept = keepSession(
    async () => {
      const session = await open();
      const multi: Session['multi'] = async (operations) => {
        const isMove = operations.some(({ type, path }) => type === 'delete' && path.includes('/due-'));
        const results = await session.multi(operations);
        if (!isMove) return results;
        await session.close();
        throw new ZabError('CONNECTION_LOSS', 'the reply was lost', 'unknown');
      };
      return sessions++ === 0 ? replaced(session, { multi }) : session;
    },
    { clock: bed.sim.machine(1).clock },
  );
  expect([await run(consume(new Queue(kept, PATH, { codec: text }))), sessions]).toEqual(['late', 2]);
});
