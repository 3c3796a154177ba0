import { bytes, type Codec, decimal, int, json, Lock, long, SharedMap, SharedValue, text } from 'zab-ensemble/recipes';
import { BOTH, type Case, NODE, SESSIONS, timed } from './case.ts';
import {
  all,
  document,
  fill,
  inBatches,
  NOT_ASCII,
  nothing,
  openMap,
  queueOf,
  range,
  untilChildren,
  user,
} from './shapes.ts';
import type { Stage } from './stage.ts';

const HOUR = { ttl: 3_600_000 };

async function filledMap(stage: Stage, count: number): Promise<SharedMap<unknown>> {
  await fill(stage, count);
  return openMap(stage, json());
}

async function counts(stage: Stage, count: number): Promise<SharedMap<number>> {
  await fill(stage, count, () => '0');
  return openMap(stage, decimal);
}

/** Does what a schema library does: returns a copy, with the defaults for what is missing. */
const schema = (defaults: object): Codec<unknown> =>
  json((value): unknown => ({ ...defaults, ...structuredClone(value as object) }));

const settingOf = (what: string, codec: Codec<unknown>, make: (kilobytes: number) => unknown, through = BOTH): Case =>
  timed(`map.set of n KB, ${what}, per KB`, through, 20, async (stage, n) => {
    const [map, value] = [await openMap(stage, codec), make(n)];
    return stage.repeat(n, (turn) => map.set(`key-${turn % 20}`, value));
  });

const VALUES: Case[] = [
  settingOf('JSON', json(), document, SESSIONS),
  settingOf('JSON that is not ASCII', json(), (n) => document(n, NOT_ASCII)),
  settingOf('JSON with many keys', json(), (n) => Object.fromEntries(range(70 * n).map((i) => [`key-${i}`, i])), NODE),
  settingOf('a schema', schema({}), document, NODE),
  settingOf('a schema with a default', schema({ isActive: true }), document, NODE),
  settingOf('text', text, (n) => 'x'.repeat(1000 * n)),
  settingOf('bytes', bytes, (n) => new Uint8Array(1000 * n)),
  timed('map.set of JSON with n levels, each', NODE, 90, async (stage, n) => {
    const [map, value] = [await openMap(stage, json()), range(n).reduce<unknown>((inner) => ({ inner }), 0)];
    return stage.repeat(n, () => map.set('key', value));
  }),
  timed('map.set of n KB with a cycle, per KB', NODE, 20, async (stage, n) => {
    const [map, value] = [await openMap(stage, json()), { ...document(n), self: {} }];
    value.self = value;
    return stage.repeat(n, () => map.set('key', value).catch(nothing));
  }),
  timed('map.update of n KB, per KB', BOTH, 20, async (stage, n) => {
    const map = await openMap(stage, json<object>());
    await map.set('key', document(n));
    return stage.repeat(n, (turn) => map.update('key', (old) => ({ ...old, turn })));
  }),
  timed('map.get of n KB', NODE, 20, async (stage, n) => {
    const map = await openMap(stage, json());
    await map.set('key', document(n));
    return stage.read(() => map.get('key'));
  }),
  timed('map.expire of n KB', SESSIONS, 5, async (stage, n) => {
    const map = await openMap(stage, json());
    await all(20, (i) => map.set(`key-${i}`, document(n), HOUR));
    return stage.repeat(20, () => all(20, (i) => map.expire(`key-${i}`, HOUR.ttl)));
  }),
  timed('map.set, keys of n characters, not ASCII', BOTH, 100, async (stage, n) => {
    const map = await openMap(stage, int);
    return stage.repeat(100, () => all(100, (i) => map.set(`${i}`.padEnd(n, 'é/商'), i)));
  }),
];

const KEYS: Case[] = [
  timed('map.open with n keys, each', SESSIONS, 2000, async (stage, n) => {
    await fill(stage, n);
    return stage.once(n, () => openMap(stage, json()));
  }),
  timed('map.set of n new keys, each', SESSIONS, 1000, async (stage, n) => {
    const map = await openMap(stage, json());
    return stage.once(n, () => inBatches(n, (i) => map.set(`key-${i}`, user(i))));
  }),
  timed('map.delete of n keys, each', SESSIONS, 1000, async (stage, n) => {
    const map = await filledMap(stage, n);
    return stage.once(n, () => inBatches(n, (i) => map.delete(`key-${i}`)));
  }),
  timed('map.get among n keys', BOTH, 2000, async (stage, n) => {
    const map = await filledMap(stage, n);
    return stage.read((i) => map.get(`key-${(i * 7919) % n}`));
  }),
  timed('map iteration over n keys, each', NODE, 2000, async (stage, n) => {
    const map = await filledMap(stage, n);
    return stage.repeat(n, () => [...map]);
  }),
  timed('map.update among n keys', SESSIONS, 1000, async (stage, n) => {
    const map = await counts(stage, n);
    return stage.repeat(32, (turn) => all(32, (i) => map.update(`key-${(32 * turn + i) % n}`, (old = 0) => old + 1)));
  }),
  timed('map.trySet and sync among n keys', BOTH, 1000, async (stage, n) => {
    const map = await filledMap(stage, n);
    return stage.repeat(1, (turn) => map.trySet('key-0', turn, map.versionOf('key-0')).then(() => map.sync()));
  }),
  timed('map.when on n keys until each is set, each', SESSIONS, 1000, async (stage, n) => {
    const map = await openMap(stage, int);
    return stage.repeat(n, async (turn) => {
      const waits = all(n, (i) => map.when(`key-${i}`, (value) => value === turn, { timeout: 60_000 }));
      await map.sync();
      await Promise.all([waits, inBatches(n, (i) => map.set(`key-${i}`, turn))]);
    });
  }),
  timed('map.set beside n waits for other keys', NODE, 1000, async (stage, n) => {
    const [map, { signal }] = [await openMap(stage, int), stage];
    stage.background(all(n, (i) => map.when(`key-${i}`, () => false, { signal }).catch(nothing)));
    await map.sync();
    return stage.repeat(100, (turn) => all(100, (i) => map.set(`other-${i}`, turn)));
  }),
  timed('map.set with ttl among n such keys', SESSIONS, 1000, async (stage, n) => {
    const map = await openMap(stage, int);
    await inBatches(n, (i) => map.set(`key-${i}`, i, HOUR));
    return stage.repeat(32, (turn) => all(32, (i) => map.set(`key-${(32 * turn + i) % n}`, i, HOUR)));
  }),
  timed('map.size and ttlOf among n keys with ttl', NODE, 1000, async (stage, n) => {
    const map = await openMap(stage, int);
    await inBatches(n, (i) => map.set(`key-${i}`, i, HOUR));
    return stage.read(() => map.size && map.ttlOf('key-0'));
  }),
  timed('map, n keys are set and expire, each', BOTH, 500, async (stage, n) => {
    const map = await openMap(stage, int);
    return stage.once(n, async () => {
      await inBatches(n, (i) => map.set(`key-${i}`, i, { ttl: 50 + (i % 100) }));
      // The map keeps one child of its own.
      await untilChildren(stage, stage.path, 1);
    });
  }),
  timed('map.unreadable with n such keys', NODE, 100, async (stage, n) => {
    await fill(stage, n, () => 'no JSON');
    const map = await openMap(stage, json());
    return stage.read(() => map.unreadable.get('key-0'));
  }),
];

const openOrdered = async (stage: Stage): Promise<SharedMap<unknown>> =>
  stage.own(await SharedMap.open(stage.source, stage.path, { codec: json(), ordered: true }));

/** Lists 50 entries from a place that varies with `i`, and returns the first. */
const pageOf = (map: SharedMap<unknown>, i: number): unknown =>
  map.list({ prefix: 'key-', after: `key-1${i % 997}`, limit: 50 })[0];

const LISTS: Case[] = [
  timed('map.open with n keys, ordered, each', BOTH, 2000, async (stage, n) => {
    await fill(stage, n);
    return stage.once(n, () => openOrdered(stage));
  }),
  timed('map.set and delete of n keys, ordered, each', NODE, 1000, async (stage, n) => {
    const map = await openOrdered(stage);
    return stage.once(n, async () => {
      await inBatches(n, (i) => map.set(`key-${i}`, user(i)));
      await inBatches(n, (i) => map.delete(`key-${i}`));
    });
  }),
  timed('map.list of a page among n keys', NODE, 2000, async (stage, n) => {
    await fill(stage, n);
    const map = await openOrdered(stage);
    return stage.read((i) => pageOf(map, i));
  }),
  timed('map.set of a new key and list among n keys', BOTH, 2000, async (stage, n) => {
    await fill(stage, n);
    const map = await openOrdered(stage);
    return stage.repeat(1, (turn) => map.set(`key-${turn}-new`, turn).then(() => pageOf(map, turn)));
  }),
].map((given) => ({ ...given, isMissing: !('list' in SharedMap.prototype) }));

const TRANSACTIONS: Case[] = [
  timed('map.transaction on n keys, each', SESSIONS, 100, async (stage, n) => {
    const map = await counts(stage, n);
    return stage.repeat(n, () =>
      map.transaction((tx) => {
        for (const i of range(n)) tx.set(`key-${i}`, tx.get(`key-${i}`)! + 1);
      }),
    );
  }),
  timed('map.transaction, n at once on two keys, each', BOTH, 100, async (stage, n) => {
    const map = await counts(stage, 2);
    return stage.repeat(n, () => all(n, (i) => map.transaction((tx) => tx.set(`key-${i % 2}`, tx.get('key-0')! + 1))));
  }),
  timed('map.transaction, n at once that read 50 KB, each', BOTH, 100, async (stage, n) => {
    const map = await openMap(stage, json());
    await map.set('large', document(50));
    return stage.repeat(n, () =>
      all(n, (i) => map.transaction((tx) => tx.set(`key-${i}`, tx.get('large') !== undefined))),
    );
  }),
  timed('SharedValue.update, n at once of 50 KB, each', NODE, 20, async (stage, n) => {
    const value = new SharedValue(stage.session, stage.path, { codec: json<object>(), initial: document(50) });
    return stage.repeat(n, () => all(n, (turn) => value.update((old) => ({ ...old, turn }))));
  }),
  timed('map.update beside n sessions that set its key, each', BOTH, 2, async (stage, n) => {
    const map = await openMap(stage, int);
    // The sets end, so that a build in which they starve the update gets a figure too.
    const sets = async (other: SharedMap<number>, isOver: () => boolean): Promise<void> => {
      for (let i = 0; i < 200 && !isOver(); i++) await other.set('key', i);
    };
    const sessions = await stage.sessions(n);
    const others = await all(n, async (i) => stage.own(await SharedMap.open(sessions[i], stage.path, { codec: int })));
    return stage.repeat(n, async () => {
      let isOver = false;
      const setting = all(n, (i) => sets(others[i], () => isOver));
      await map.update('key', (old = 0) => old + 1);
      isOver = true;
      await setting;
    });
  }),
  timed('map.transaction on n maps, each', BOTH, 20, async (stage, n) => {
    const maps = await all(n, (i) => openMap(stage, int, `${stage.path}/${i}`));
    return stage.repeat(n, () =>
      maps[0].transaction((tx) => {
        for (const map of maps) tx.in(map).set('key', (tx.in(map).get('key') ?? 0) + 1);
      }),
    );
  }),
  timed('map.transaction with n puts, each', BOTH, 50, async (stage, n) => {
    const map = await openMap(stage, int);
    const queue = queueOf({ session: stage.session, path: `${stage.path}-queue` });
    return stage.repeat(n, (turn) =>
      map.transaction((tx) => {
        for (const i of range(n)) tx.put(queue, i, { id: `${turn}-${i}` });
      }),
    );
  }),
  timed('map.set, n at once with a fence, each', BOTH, 100, async (stage, n) => {
    const map = await openMap(stage, int);
    const lock = new Lock(stage.session, `${stage.path}-lock`);
    return lock.run((fence) => stage.repeat(n, () => all(n, (i) => map.set(`key-${i}`, i, { fence }))));
  }),
  timed('map.update of one key by n sessions, each', BOTH, 4, async (stage, n) => {
    const sessions = await stage.sessions(n);
    const maps = await all(n, async (i) => stage.own(await SharedMap.open(sessions[i], stage.path, { codec: int })));
    return stage.repeat(n, () => all(n, (i) => maps[i].update('key', (old = 0) => old + 1)));
  }),
];

const incrementOf = (name: string, codec: Codec<unknown>, options = {}, through = BOTH): Case =>
  timed(`map.increment of n keys, ${name}, each`, through, 100, async (stage, n) => {
    const map = (await openMap(stage, codec)) as SharedMap<number>;
    return stage.repeat(n, () => all(n, (i) => map.increment(`key-${i}`, undefined, options)));
  });

const INCREMENTS: Case[] = [
  incrementOf('int', int, {}, SESSIONS),
  incrementOf('long', long),
  incrementOf('decimal', decimal),
  incrementOf('ttl', int, HOUR, SESSIONS),
  incrementOf('ttl and keepTtl', int, { ...HOUR, keepTtl: true }),
  timed('map.increment of one key beside n', SESSIONS, 2000, async (stage, n) => {
    const map = await counts(stage, n);
    return stage.repeat(32, () => all(32, () => map.increment('key-0')));
  }),
  timed('map.increment, n at once with a fence, each', BOTH, 100, async (stage, n) => {
    const map = await openMap(stage, int);
    const lock = new Lock(stage.session, `${stage.path}-lock`);
    return lock.run((fence) => stage.repeat(n, () => all(n, () => map.increment('key', 2, { fence }))));
  }),
].map((given) => ({ ...given, isMissing: !('increment' in SharedMap.prototype) }));

const CROWDS: Case[] = [
  timed('map.open of n empty maps, each', BOTH, 30, (stage, n) =>
    stage.once(n, () => all(n, (i) => openMap(stage, int, `${stage.path}/${i}`))),
  ),
  timed('map.set on n maps in turn', SESSIONS, 30, async (stage, n) => {
    const maps = await all(n, (i) => openMap(stage, int, `${stage.path}/${i}`));
    await all(n, (i) => maps[i].set('key', 0));
    return stage.repeat(1, (turn) => maps[turn % n].set('key', turn));
  }),
  timed('map.set beside n unclosed opens of its path', BOTH, 5, async (stage, n) => {
    const map = await filledMap(stage, 100);
    // The library is free to refuse further opens.
    for (const _ of range(n)) await openMap(stage, json()).catch(nothing);
    return stage.repeat(32, () => all(32, (i) => map.set(`key-${i}`, user(i))));
  }),
  timed('map.open, update and close, n at once, each', BOTH, 50, async (stage, n) => {
    await fill(stage, 100);
    const request = async (): Promise<void> => {
      await using map = await SharedMap.open(stage.source, stage.path, { codec: json<number>() });
      await map.update('hits', (old = 0) => old + 1);
    };
    // An earlier release refuses some of them.
    return stage.repeat(n, () => all(n, () => request().catch(nothing)));
  }),
  timed('map.set with n listeners, each', NODE, 100, async (stage, n) => {
    const map = await openMap(stage, int);
    for (const _ of range(n)) map.on('change', () => {});
    return stage.repeat(32 * n, (turn) => all(32, (i) => map.set(`key-${i}`, turn)));
  }),
];

export const MAPS: readonly Case[] = [...VALUES, ...KEYS, ...LISTS, ...TRANSACTIONS, ...INCREMENTS, ...CROWDS];
