import { describe, expect, it } from 'vitest';
import { ZabError } from 'zab-ensemble';
import { int, Lock, SharedMap } from 'zab-ensemble/recipes';
import { replaced } from '../support/old-server.ts';
import { countCalls, numbered, QueueBed } from '../support/queue-bed.ts';

/* What the calls of a shared transaction see when one of them meets a conflict. */

const bed = new QueueBed();
const { run } = bed;
const open = (source) => run(SharedMap.open(source, '/map', { codec: int }));
const lose = () => Promise.reject(new ZabError('CONNECTION_LOSS', 'CONNECTION_LOSS', 'unknown'));

/** A map with the keys a to d. Each function in `next` replaces one multi, and gets a function that sends it. */
async function setUp(own?, hasSections = true) {
  const real = own ?? (await bed.open());
  const next = [];
  const multi = ([first, ...rest], options) => {
    const send = () => real.multi([hasSections ? first : { ...first, data: null }, ...rest], options);
    return next.shift()?.(send) ?? send();
  };
  const session = replaced(real, { multi });
  const [map, rival] = [await open(session), await open(bed.sim.node(1))];
  for (const _ of [0, 1]) await run(Promise.all([...'abcd'].map((key) => map.update(key, () => 0))));
  const runs = {};
  const increment = (key, options?) =>
    map.update(
      key,
      (n = 0) => {
        runs[key] = (runs[key] ?? 0) + 1;
        return n + 1;
      },
      options,
    );
  const conflict = (send) => rival.set('b', 10).then(send);
  return { real, session, map, rival, next, runs, increment, conflict };
}

describe.each([
  ['in process', () => bed.open()],
  ['over the network', () => bed.sim.connect()],
])('%s', (_name, connect) => {
  it.each([
    ['arrives', (reply) => reply],
    ['is lost', lose],
  ])('only the update with a conflict runs again if the reply %s', async (_how, deliver) => {
    const { real, next, runs, increment, conflict } = await setUp(await connect());
    const multis = countCalls(real, 'multi');
    next.push((send) => conflict(send).then(deliver));
    expect(await run(Promise.all([...'abcb'].map((key) => increment(key))))).toEqual([1, 11, 1, 12]);
    expect([runs, multis()]).toEqual([{ a: 1, b: 4, c: 1 }, deliver === lose ? 3 : 2]);
  });
});

it('the batch is split under a leader that has no sections', async () => {
  const { next, runs, increment, conflict } = await setUp(undefined, false);
  next.push(conflict);
  expect(await run(Promise.all([...'abc'].map((key) => increment(key))))).toEqual([1, 11, 1]);
  expect(runs).toEqual({ a: 2, b: 2, c: 2 });
});

it('a call fails together with the one whose write it has read', async () => {
  const { map, next, runs, increment, conflict } = await setUp();
  next.push(conflict);
  const copy = () => map.transaction((tx) => tx.set('c', tx.get('b')));
  await run(Promise.all([increment('a'), increment('b'), copy()]));
  expect([runs.a, map.get('b'), map.get('c')]).toEqual([1, 11, expect.toBeOneOf([10, 11])]);
});

it('transactions that only read the same key fail separately', async () => {
  const { map, next, conflict } = await setUp();
  const ran = [];
  next.push(conflict);
  const add = (key) => map.transaction((tx) => [ran.push(key), tx.set(key, tx.get(key) + tx.get('d') + 1)]);
  await run(Promise.all([...'abc'].map(add)));
  expect([ran.join(''), Object.fromEntries(map)]).toEqual(['abcb', { a: 1, b: 11, c: 1, d: 0 }]);
});

it('deletions that share a counter do not refuse each other', async () => {
  const { real, map } = await setUp();
  await run(Promise.all(numbered(100).map((key) => map.set(key, 1))));
  const multis = countCalls(real, 'multi');
  await run(
    Promise.all(numbered(100).map((key) => map.transaction((tx) => tx.get(key) !== undefined && tx.delete(key)))),
  );
  expect([multis(), map.size]).toEqual([1, 4]);
});

it('a refused transaction keeps its delivery, and puts its element once', async () => {
  const { session, map, next, conflict } = await setUp();
  const queue = bed.queueOf(session);
  await run(queue.putAll([...'-abc']).then(() => queue.run(() => {})));
  const jobs = await run(queue.takeAll(3));
  next.push(conflict);
  const complete = (job) => map.transaction((tx) => [tx.done(job), tx.put(queue, `${job.value}${tx.get(job.value)}`)]);
  await run(Promise.all(jobs.map(complete)));
  expect((await run(queue.takeAll(9))).map(({ value }) => value)).toEqual(['a0', 'c0', 'b10']);
});

it('a lost race for one element leaves the other claims of its transaction', async () => {
  const { real, session, next } = await setUp();
  const [queue, rival] = [bed.queueOf(session), bed.queueOf(await bed.open())];
  await run(queue.putAll([...'abc']));
  const multis = countCalls(real, 'multi');
  next.push((send) => rival.take().then(send));
  expect([(await run(queue.takeAll(3))).map(({ value }) => value), multis()]).toEqual([['b', 'c'], 1]);
});

it('the outcome is unknown if the verdict is gone', async () => {
  const { real, next, increment, conflict } = await setUp();
  next.push(async (send) => {
    const reply = await conflict(send);
    await real.close();
    return reply;
  });
  const results = await run(Promise.allSettled([increment('a'), increment('b')]));
  expect(results).toMatchObject(Array(2).fill({ reason: { outcome: 'unknown' } }));
});

it('a fenced write does not succeed because the reply to its withdrawal was lost too', async () => {
  const { map, next, increment } = await setUp();
  const hold = await run(new Lock(await bed.open(), '/lock').acquire());
  next.push(
    () => hold.release().then(lose),
    (send) => send().then(lose),
  );
  await expect(run(increment('a', { fence: hold }))).rejects.toMatchObject({ code: 'ENDED_HOLD', outcome: 'not-done' });
  expect(map.get('a')).toBe(0);
});
