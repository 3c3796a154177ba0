import { describe, expect, it, vi } from 'vitest';
import { digestId, Perms } from 'zab-ensemble';
import { bytes, type Codec, int, json, Lock, SharedMap, text } from 'zab-ensemble/recipes';
import { Contents } from '../../../../src/recipes/map/contents.ts';
import { numbered, QueueBed } from '../support/queue-bed.ts';

const bed = new QueueBed(3);
const { run } = bed;
const ABORTED = { code: 'ABORTED', outcome: 'not-done' };

const SOURCES = [
  ['a node', async () => bed.sim.node(1)],
  ['a network session', () => bed.sim.connect()],
] as const;

const store = (key: string, data: string) => run(bed.sim.node(2).session.set(`/map/${key}`, data));
const schema = { '~standard': { version: 1, validate: (value: unknown) => ({ value }) } } as const;

describe.each(SOURCES)('the opens of one path on %s', (_name, connect) => {
  it.each<[string, () => Codec<unknown>, number]>([
    ['json()', () => json(), 1],
    ['json with one schema', () => json(schema), 1],
    ['json with a check of its own', () => json((value) => value), 120],
  ])('all succeed in a burst, each with %s', async (_, codec, copies) => {
    const source = await connect();
    using loads = vi.spyOn(Contents.prototype, 'load');
    const request = async (key: string): Promise<void> => {
      await using map = await SharedMap.open(source, '/map', { codec: codec() });
      await map.set(key, 1);
    };
    await run(Promise.all(numbered(120).map(request)));
    expect(loads).toHaveBeenCalledTimes(copies);
    expect((await run(SharedMap.open(source, '/map', { codec: text }))).size).toBe(120);
  });

  it('keep their own codecs and options', async () => {
    const source = await connect();
    await store('a', '1');
    const options = [{ codec: json() }, { codec: json(), ordered: true }, { codec: text }, { codec: json(String) }];
    const maps = await run(Promise.all(options.map((own) => SharedMap.open<unknown>(source, '/map', own))));
    expect(maps.map((map) => map.get('a'))).toEqual([1, 1, '1', '1']);
    expect(maps[1].list()).toEqual([['a', 1]]);
    expect(() => maps[0].list()).toThrow('ordered: true');
  });

  it('show what was committed before them, although the shared copy lags', async () => {
    const source = await connect();
    await run(SharedMap.open(source, '/map', { codec: text }));
    for (const id of bed.sim.servers)
      for (const value of numbered(5)) {
        await run(bed.sim.node(id).session.set('/map/a', value));
        expect((await run(SharedMap.open(source, '/map', { codec: text }))).get('a')).toBe(value);
      }
  });

  it.each([0, 1])('go on if the open number %i is aborted or times out during the load', async (failing) => {
    const source = await connect();
    await store('a', 'stored');
    for (const limit of ['signal', 'timeout']) {
      const abort = new AbortController();
      const own = limit === 'signal' ? { signal: abort.signal } : { timeout: 0.001 };
      const opens = [0, 1].map((i) => SharedMap.open(source, '/map', { codec: text, ...(i === failing && own) }));
      abort.abort();
      const code = limit === 'signal' ? 'ABORTED' : 'OPERATION_TIMEOUT';
      await expect(run(opens[failing])).rejects.toMatchObject({ code });
      const map = await run(opens[1 - failing]);
      expect([map.get('a'), map.isCurrent]).toEqual(['stored', true]);
      await run(map.close());
    }
  });

  it('leave nothing open if all are aborted, even while they wait to load', async () => {
    const source = await connect();
    const abort = new AbortController();
    const open = () => SharedMap.open(source, '/map', { codec: json((value) => value), signal: abort.signal });
    const opens = Promise.allSettled(numbered(20).map(open));
    abort.abort();
    expect(new Set((await run(opens)).map(({ reason }) => reason?.code))).toEqual(new Set(['ABORTED']));
    // A lock is refused inside an open map.
    await run(new Lock('tree' in source ? source.session : source, '/map/lock').run(() => {}));
  });
});

describe.each(SOURCES)('maps that share a copy on %s', (_name, connect) => {
  const openTwo = async <T>(codec: Codec<T>): Promise<SharedMap<T>[]> => {
    const source = await connect();
    return run(Promise.all([0, 1].map(() => SharedMap.open(source, '/map', { codec }))));
  };

  it('are closed separately', async () => {
    const [closed, open] = await openTwo(int);
    const events: string[] = [];
    for (const [name, map] of Object.entries({ closed, open }))
      map.on('change', ({ key }) => events.push(`${name} ${key}`)).on('current', (is) => events.push(`${name} ${is}`));
    const cancelled = expect(closed.set('a', 1)).rejects.toMatchObject(ABORTED);
    const written = open.increment('a', 2);
    await run(Promise.all([closed.close(), closed.close(), cancelled]));
    expect([await run(written), closed.isCurrent, open.isCurrent]).toEqual([2, false, true]);
    for (const call of [() => closed.set('b', 1), () => closed.sync(), () => open.transaction((tx) => tx.in(closed))])
      await expect(run<unknown>(call())).rejects.toMatchObject(ABORTED);
    await run(open.close());
    await store('late', '1234');
    await bed.sim.advance(100);
    expect([events, [...open]]).toEqual([['closed false', 'open a', 'open false'], [['a', 2]]]);
  });

  it('get their own binary data in a change', async () => {
    const maps = await openTwo(bytes);
    const seen: number[] = [];
    for (const map of maps) map.once('change', ({ value }) => seen.push(value![0]++));
    await run(maps[0].set('a', Uint8Array.of(7)));
    expect(seen).toEqual([7, 7]);
  });

  it('delete expired keys after the first has been closed', async () => {
    const [first, second] = await openTwo(text);
    await run(first.set('a', '', { ttl: 1000 }).then(() => first.close()));
    await bed.sim.until(() => bed.sim.node(1).tree.exists('/map/a') === undefined);
    expect(second.size).toBe(0);
  });
});

it('an open reads again what the session was not permitted to read before', async () => {
  const acl = [{ perms: Perms.ALL, scheme: 'digest', id: digestId('shop:pw') }];
  await store('open', '');
  await run(bed.sim.node(2).session.create('/map/secret', 'found', { acl }));
  const session = await bed.sim.connect();
  const open = () => run(SharedMap.open(session, '/map', { codec: text }));
  expect([...(await open()).unreadable.keys()]).toEqual(['secret']);
  await run(session.addAuth('digest', 'shop:pw'));
  expect((await open()).get('secret')).toBe('found');
});
