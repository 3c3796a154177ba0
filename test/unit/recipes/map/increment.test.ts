import { describe, expect, it } from 'vitest';
import { CREATOR_ALL_ACL, digestId, Perms, ZabError } from 'zab-ensemble';
import { Counter, decimal, int, json, Lock, long, SharedMap, SharedValue } from 'zab-ensemble/recipes';
import { replaced } from '../support/old-server.ts';
import { numbered, QueueBed } from '../support/queue-bed.ts';

const bed = new QueueBed(3);
const { run } = bed;
const open = (source, codec = int) => run(SharedMap.open(source, '/map', { codec }));
const lose = () => Promise.reject(new ZabError('CONNECTION_LOSS', 'CONNECTION_LOSS', 'unknown'));
const times = (count, call) => Promise.all(Array.from({ length: count }, (_, i) => call(i)));
const upTo = (count) => Array.from({ length: count }, (_, i) => i + 1);

/**
 * A session that notes whether each of its multis has increments. Each function in `next` replaces one multi, and gets a
 * function that sends it. A leader that `lacks` increments does not know the manifest.
 */
function observed(real) {
  const seen = { real, sent: [], next: [], lacks: false };
  const multi = ([first, ...rest], options) => {
    seen.sent.push(rest.some(({ data }) => `${data}`.startsWith('zab-ensemble increments')) ? 'increments' : 'other');
    const send = () => real.multi([seen.lacks ? { ...first, data: null } : first, ...rest], options);
    return seen.next.shift()?.(send) ?? send();
  };
  return Object.assign(seen, { session: replaced(real, { multi }) });
}

describe.each([
  ['in process', () => bed.open()],
  ['over the network', () => bed.sim.connect()],
])('%s', (_name, connect) => {
  it.each([
    ['int', int, -(2 ** 31)],
    ['long', long, -(2 ** 40) - 1],
    ['decimal', decimal, 0.1],
  ])('the increments of one tick share a transaction with the codec %s', async (_codec, codec, by) => {
    const { session, sent } = observed(await connect());
    const map = await open(session, codec);
    const shown = (key, amount?) => map.increment(key, amount).then((sum) => [sum, map.get(key)]);
    expect(await run(Promise.all([shown('a/é'), shown('b', by), shown('a/é', -5), shown('b', 2)]))).toEqual([
      [1, -4],
      [by, by + 2],
      [-4, -4],
      [by + 2, by + 2],
    ]);
    expect(await run(map.increment('b', 0))).toBe(by + 2);
    expect(sent).toEqual(['increments', 'increments']);
  });

  it.each([
    ['after it was applied', (send) => send().then(lose)],
    ['before it was sent', lose],
  ])('an increment is applied once, with its own result, if the connection is lost %s', async (_when, fail) => {
    const { session, next } = observed(await connect());
    const [map, rival] = [await open(session), await open(bed.sim.node(2))];
    next.push(fail, (send) => rival.increment('a', 100).then(send));
    const results = await run(times(2, () => map.increment('a')));
    expect([results, map.get('a')]).toEqual([fail === lose ? [101, 102] : [1, 2], 102]);
  });

  it('a leader that lacks increments is asked once, and its successor is asked again', async () => {
    const seen = observed(await connect());
    const [map, counter] = [await open(seen.session), new Counter(seen.session, '/counter')];
    seen.lacks = true;
    expect(await run(times(3, () => map.increment('a', 1, { ttl: 60_000 })))).toEqual([1, 2, 3]);
    expect([await run(counter.add(7)), await run(map.increment('a')), map.ttlOf('a') <= 60_000]).toEqual([7, 4, true]);
    expect(seen.sent.splice(0)).toEqual(['increments', 'other', 'other', 'other']);
    seen.lacks = false;
    const { leader } = bed.sim;
    bed.sim.isolate(leader);
    await bed.sim.until(() => bed.sim.servers.some((id) => id !== leader && bed.sim.serves(id, id)));
    bed.sim.heal();
    await run(map.set('b', 0));
    seen.sent.length = 0;
    expect([await run(counter.add()), await run(map.increment('a'))]).toEqual([8, 5]);
    expect(seen.sent).toEqual(['increments', 'increments']);
  });
});

it('instances that count the same things send one transaction for each batch', async () => {
  const all = await Promise.all([1, 2, 3].map(async (id) => observed(await bed.sim.openSession(id))));
  const [ofMap, ofCounter] = [[], []];
  const count = async ({ session }) => {
    const [map, counter] = [await SharedMap.open(session, '/map', { codec: int }), new Counter(session, '/counter')];
    for (let i = 0; i < 20; i++) {
      ofMap.push(...(await times(5, () => map.increment('hot'))));
      ofCounter.push(...(await times(5, () => counter.add())));
    }
  };
  await run(Promise.all(all.map(count)));
  for (const results of [ofMap, ofCounter]) expect(results.sort((a, b) => a - b)).toEqual(upTo(300));
  for (const { sent } of all) expect(sent).toEqual(Array(40).fill('increments'));
});

it('keeps, sets and removes a deadline as update does', async () => {
  const map = await open(bed.sim.node(1));
  const [ttl, keepTtl] = [10_000, true];
  const steps = [
    { ttl, keepTtl },
    {},
    { ttl, keepTtl },
    { ttl: 20_000 },
    { keepTtl: false },
    { ttl, keepTtl },
    { ttl },
  ];
  const seconds = (key) => Math.round(map.ttlOf(key) / 1000);
  const seen = [];
  for (const options of [...steps, { ttl: Infinity }]) {
    await run(Promise.all([map.increment('a', 1, options), map.update('b', (n = 0) => n + 1, options)]));
    expect(seconds('a')).toBe(seconds('b'));
    seen.push(seconds('a'));
    await bed.sim.advance(1000);
  }
  expect(seen).toEqual([10, 9, 8, 20, Infinity, 10, 10, Infinity]);
  expect(bed.sim.node(1).tree.exists('/map/.map/expires-a')).toBeUndefined();
  for (const [i, first] of steps.entries())
    for (const [j, second] of steps.entries()) {
      await run(Promise.all([first, second].map((options) => map.increment(`a${i}${j}`, 1, options))));
      for (const options of [first, second]) await run(map.increment(`b${i}${j}`, 1, options));
      expect(seconds(`a${i}${j}`)).toBe(seconds(`b${i}${j}`));
    }
});

it.each([
  ['a new deadline', { ttl: 60_000, keepTtl: true }, 60],
  ['none', {}, Infinity],
])('a key that has expired but is not deleted yet starts at 0, with %s', async (_what, options, seconds) => {
  const { session, next } = observed(await bed.open());
  const map = await open(session);
  await run(map.increment('a', 5, { ttl: 500 }));
  // The increment is in flight at the deadline, and the deletion waits for it.
  const later = (ms) => new Promise((resolve) => bed.sim.clock.setTimer(ms, resolve));
  next.push(
    (send) => later(1000).then(send),
    (send) => later(5000).then(send),
  );
  expect([await run(map.increment('a', 1, options)), Math.round(map.ttlOf('a') / 1000)]).toEqual([1, seconds]);
  await bed.sim.advance(10_000);
  expect(map.get('a')).toBe(1);
});

it('ignores the deadline of a value that a plain write has replaced', async () => {
  const { session } = bed.sim.node(1);
  const map = await open(session, decimal);
  await run(map.set('a', 1, { ttl: 60_000 }).then(() => session.setData('/map/a', '41')));
  expect([await run(map.increment('a')), map.ttlOf('a')]).toEqual([42, Infinity]);
});

it.each([
  ['int', int, 2 ** 31 - 1],
  ['long', long, Number.MAX_SAFE_INTEGER],
  ['decimal', decimal, Number.MAX_SAFE_INTEGER],
])('only the call that overflows %s fails', async (_name, codec, most) => {
  const map = await open(bed.sim.node(1), codec);
  await run(map.set('a', most - 1));
  const calls = [map.increment('a'), map.increment('a'), map.increment('a', -3), map.increment('b')];
  expect(await run(Promise.allSettled(calls))).toMatchObject([
    { value: most },
    { reason: { code: 'BAD_ARGUMENTS', outcome: 'not-done', path: '/map/a' } },
    { value: most - 3 },
    { value: 1 },
  ]);
});

it('names the cause of a refusal', async () => {
  const { session } = bed.sim.node(1);
  const map = await open(session);
  map.on('unreadable', () => {});
  await run(session.set('/map/text', 'seven'));
  await expect(run(map.increment('text'))).rejects.toMatchObject({ code: 'MARSHALLING_ERROR', path: '/map/text' });
  for (const by of [0.5, Number.NaN, '1', null, 1n, { ttl: 1 }])
    await expect(map.increment('a', by)).rejects.toThrow(/BAD_ARGUMENTS.* the amount must be a 32-bit integer/);
  await expect(map.increment('a', 1, { ttl: 0 })).rejects.toThrow('the ttl must be a positive number');
  await expect((await open(session, json())).increment('a')).rejects.toThrow('the codec int, long or decimal');
  expect(map.has('a')).toBe(false);
});

it('a fence that ends while the increment is in flight fails only that call', async () => {
  const { session, next } = observed(await bed.open());
  const map = await open(session);
  const hold = await run(new Lock(await bed.open(), '/lock').acquire());
  expect(await run(map.increment('a', 1, { fence: hold }))).toBe(1);
  next.push((send) => hold.release().then(send));
  expect(await run(Promise.allSettled([map.increment('a', 10, { fence: hold }), map.increment('a')]))).toMatchObject([
    { reason: { code: 'ENDED_HOLD', outcome: 'not-done' } },
    { value: 2 },
  ]);
});

it('keeps the order of the calls of a key, in few transactions', async () => {
  const { session, sent } = observed(await bed.open());
  const map = await open(session);
  const alternate = (key) => upTo(100).flatMap((n) => [map.increment(key), map.set(key, 10 * n)]);
  const sums = upTo(100).map((n) => 10 * n - 9);
  expect((await run(Promise.all(alternate('c')))).filter(Boolean)).toEqual(sums);
  expect(sent.splice(0)).toEqual(['increments', 'other']);
  const results = await run(Promise.all([...alternate('a'), map.update('a', (n) => 2 * n), map.increment('a')]));
  expect(results.filter(Boolean)).toEqual([...sums, 2000, 2001]);
  expect(sent.splice(0)).toEqual(['other']);
  expect(await run(Promise.all([map.set('b', 5), map.increment('b')]))).toEqual([undefined, 6]);
  expect(sent).toEqual(['other', 'increments']);
});

it('increments share the transaction of an update behind them', async () => {
  const { session, sent } = observed(await bed.open());
  const map = await open(session);
  const double = (n) => 2 * n;
  for (const first of [1, 5]) {
    const calls = [map.increment('a'), map.increment('a'), map.update('a', double)];
    expect(await run(Promise.all(calls))).toEqual([first, first + 1, 2 * first + 2]);
  }
  expect(sent).toEqual(['other', 'other']);
  const calls = [map.increment('b'), map.increment('a'), map.update('a', double), map.increment('c')];
  expect(await run(Promise.all(calls))).toEqual([1, 13, 26, 1]);
  expect(sent.slice(2)).toEqual(['increments', 'other']);
});

it('counters and a value at one path keep their order and their codecs', async () => {
  const session = await bed.open();
  const [counter, value] = [
    new Counter(session, '/n', { initial: 5 }),
    new SharedValue(session, '/n', { codec: decimal, initial: 5 }),
  ];
  const other = new Counter(session, '/n', { codec: int });
  const calls = [
    counter.add(),
    other.add(),
    value.set(20),
    counter.add(0.5),
    value.update((n) => 2 * n),
    counter.add(),
  ];
  expect((await run(Promise.allSettled(calls))).map(({ value, reason }) => reason?.code ?? value)).toEqual([
    6,
    'MARSHALLING_ERROR',
    undefined,
    20.5,
    41,
    42,
  ]);
  await run(session.create('/empty'));
  expect(await run(new Counter(session, '/empty', { initial: 5 }).add())).toBe(6);
});

it('counts below a chroot, also at its root', async () => {
  await run(bed.sim.node(1).session.multi(['/a', '/b'].map((path) => ({ type: 'create', path, data: '5' }))));
  const [a, b] = await Promise.all(['/a', '/b'].map(async (chroot) => observed(await bed.sim.connect({ chroot }))));
  const map = await run(SharedMap.open(a.session, '/', { codec: decimal }));
  expect([await run(map.increment('k', 2, { ttl: 60_000 })), await run(new Counter(b.session, '/').add())]).toEqual([
    2, 6,
  ]);
  expect([bed.sim.node(bed.sim.leader).tree.getData('/a/k').text(), map.ttlOf('k') <= 60_000]).toEqual(['2', true]);
  expect([...a.sent, ...b.sent]).toEqual(['increments', 'increments']);
});

it('callers that count the same keys in a loop keep sharing one transaction', async () => {
  const { session, sent } = observed(await bed.open());
  const map = await open(session);
  const count = async (caller) => {
    for (let i = 0; i < 10; i++) await map.increment(`${(caller + 3 * i) % 12}`);
  };
  await run(times(8, count));
  expect(sent).toHaveLength(10);
});

describe('beside instances that increment without a pause', () => {
  const KEYS = numbered(12);

  it.each([
    ['an update', (map) => map.update('0', (n = 0) => -n)],
    ['an update that reads another key', (map) => map.update('copy', () => map.get('0') ?? 0)],
    ['expire', (map) => map.expire('0', 60_000)],
    ['a transaction on many keys', (map) => map.transaction((tx) => KEYS.map((key) => tx.get(key) && tx.set(key, 0)))],
    [
      'an update of a counter',
      (_map, session) => new SharedValue(session, '/n', { codec: decimal, initial: 0 }).update(() => 0),
    ],
  ])('%s from afar succeeds, and then they send only increments again', async (_what, write) => {
    const near = await Promise.all([1, 2, 3].map(async (id) => observed(await bed.sim.openSession(id))));
    let isOver = false;
    const loops = near.map(async ({ session }) => {
      const [map, counter] = [await SharedMap.open(session, '/map', { codec: int }), new Counter(session, '/n')];
      const loop = async (call) => {
        while (!isOver) await call();
      };
      await Promise.all([loop(() => counter.add()), ...KEYS.map((key) => loop(() => map.increment(key)))]);
    });
    const far = observed(await bed.sim.connect());
    const slowly = (send) => new Promise((resolve) => bed.sim.clock.setTimer(20, resolve)).then(send);
    far.next.push(...Array(15).fill(slowly), () => Promise.reject(new Error('the write has starved')));
    await run(write(await open(far.session), far.session));
    await bed.sim.advance(50);
    isOver = true;
    await run(Promise.all(loops));
    expect(new Set(near.flatMap(({ sent }) => sent))).toEqual(new Set(['increments']));
  });
});

describe('permissions', () => {
  const SHOP = { perms: Perms.ALL, scheme: 'digest', id: digestId('shop:pw') };
  const connect = async (options) => {
    const session = await bed.sim.connect(options);
    await run(session.addAuth('digest', 'shop:pw'));
    return observed(session);
  };

  it('a new key and its deadline get the default ACL', async () => {
    const { session, sent } = await connect({ defaultAcl: CREATOR_ALL_ACL });
    const map = await open(session);
    for (const sum of [1, 2]) expect(await run(map.increment('a', 1, { ttl: 60_000 }))).toBe(sum);
    for (const path of ['/map/a', '/map/.map/expires-a']) expect((await run(session.getAcl(path))).acl).toEqual([SHOP]);
    expect(sent).toEqual(['increments', 'increments']);
  });

  it('a marker that anyone can read never has a value that is protected', async () => {
    const { session } = await connect({});
    const map = await open(session, decimal);
    await run(map.set('a', 987_654).then(() => session.setAcl('/map/a', [SHOP])));
    expect(await run(map.increment('a'))).toBe(987_655);
    const internal = [...bed.sim.node(bed.sim.leader).tree.walk('/map/.map')];
    expect(internal.map(([, znode]) => znode.text()).join()).not.toContain('98765');
  });

  it.each([Perms.READ, Perms.WRITE])('the permission %d alone is not enough', async (perms) => {
    const { session } = await connect({ defaultAcl: CREATOR_ALL_ACL });
    const map = (await open(session, decimal)).on('unreadable', () => {});
    await run(session.create('/map', null).then(() => session.create('/map/a', '5', { acl: [{ ...SHOP, perms }] })));
    await expect(run(map.increment('a'))).rejects.toMatchObject({ code: 'NO_AUTH', outcome: 'not-done' });
    expect(bed.sim.node(bed.sim.leader).tree.getData('/map/a').text()).toBe('5');
  });
});
