import { afterAll, describe, expect, it, vi } from 'vitest';
import { Ensemble } from '../../../src/cli/subtree/ensemble.ts';
import { OPEN_ACL, READ_ACL } from '../../../src/index.ts';
import { Counter, SharedMap, text } from '../../../src/recipes/index.ts';
import { thorough } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';
import { run } from './in-process.ts';
import { drained, HOUR, keysOf, queueAt } from './recipe-states.ts';
import { ANN, closeAll, exportOf, fileWith, many, server } from './subtree-fixture.ts';

afterAll(closeAll);

const { session, address, node } = await server();
const exported = async (path: string) => fileWith((await run('export', address, path)).stdout);
const mapAt = (path: string) => SharedMap.open(session, path, { codec: text });
const hasPassed = (time: number) => eventually('the time has passed', () => Date.now() > time, { interval: 5 });
const UNCHANGED = 'created 0 znodes, changed 0, deleted 0';
const PERMANENT = Number.POSITIVE_INFINITY;

it('markers are not exported, and keep no recipe from being deleted', async () => {
  await new Counter(session, '/marked/old').add();
  const file = await exported('/marked');
  await new Counter(session, '/marked/new').add();
  const { code, stdout, stderr } = await run('import', file, address, '--overwrite', '--delete');
  expect([code, `${stdout}${stderr}`.includes('ephemeral')]).toEqual([0, false]);
  expect(node.tree.getChildren('/marked')).toEqual(['old']);
  expect(node.tree.getChildren('/marked/old')).toHaveLength(1);
  expect(await new Counter(session, '/marked/new').add()).toBe(1);
});

describe('the keys of a map', () => {
  it('are not revived by a later import', async () => {
    await using map = await mapAt('/revived');
    await map.set('token', 'ada', { ttl: HOUR });
    await map.set('brief', 'bob', { ttl: 1000 });
    const deadline = Date.now() + 1000;
    await map.close();
    const file = await exported('/revived');
    await hasPassed(deadline);
    await using copy = await mapAt('/revived2');
    expect((await run('import', file, address, '/revived2', '--keep-existing')).code).toBe(0);
    await copy.sync();
    expect([copy.get('token'), copy.get('brief')]).toEqual(['ada', undefined]);
    expect(copy.ttlOf('token')).toBeLessThan(HOUR - 900);
  });

  /** Each key differs from its export in another way. */
  async function changedSinceExport(path: string) {
    await using map = await mapAt(path);
    for (const key of ['same', 'value', 'renewed', 'pinned', 'deleted']) await map.set(key, 'old', { ttl: HOUR });
    await map.set('permanent', 'old');
    const [file, before] = [await exported(path), await keysOf(session, path)];
    await map.update('value', () => 'new');
    await map.set('renewed', 'old', { ttl: 2 * HOUR });
    await map.set('pinned', 'old');
    await map.set('permanent', 'old', { ttl: HOUR });
    await session.delete(`${path}/deleted`);
    return { file, before };
  }

  it('are overwritten with their deadlines', async () => {
    const { file, before } = await changedSinceExport('/overwritten');
    expect((await run('import', file, address)).stderr).toContain('--overwrite or --keep-existing');
    expect((await run('import', file, address, '-n')).stdout).toContain('~ /overwritten/pinned is written again');
    expect((await run('import', file, address, '--overwrite')).code).toBe(0);
    expect(await keysOf(session, '/overwritten')).toEqual(before);
    expect((await run('import', file, address)).stdout).toContain(UNCHANGED);
  });

  it('are kept with their deadlines', async () => {
    const { file } = await changedSinceExport('/kept');
    const changed = await keysOf(session, '/kept');
    expect((await run('import', file, address, '--keep-existing')).stderr).toContain('skipped 4 znodes');
    expect(await keysOf(session, '/kept')).toEqual({ ...changed, deleted: ['old', 1] });
  });

  it('expire after the import of a file that has durations, which can be repeated', async () => {
    const entries = many('/durations');
    const expiries = entries
      .slice(1)
      .map(({ path }) => ({ path: path.replace('/n', '/.map/expires-n'), data: `+${HOUR}` }));
    const file = fileWith(
      exportOf('/durations', [
        ...entries,
        { path: '/durations/.map' },
        { path: '/durations/.map/deletions-0' },
        ...expiries,
      ]),
    );
    await run('import', file, address);
    expect(new Set(Object.values(await keysOf(session, '/durations')).map(([, hours]) => hours))).toEqual(new Set([1]));
    expect((await run('import', file, address)).stdout).toContain(UNCHANGED);
  });

  it('keep their deadlines when they change while they are read', async () => {
    await using map = await mapAt('/busy');
    for (const key of ['renewed', 'deleted']) await map.set(key, 'old', { ttl: HOUR });
    await map.set('permanent', 'old');
    const { walk } = Ensemble.prototype;
    using _ = vi.spyOn(Ensemble.prototype, 'walk').mockImplementationOnce(async function (root, options) {
      const entries = (await walk.call(this, root, options)).filter(({ path }) => !path.includes('/expires-'));
      await Promise.all([map.set('renewed', 'new', { ttl: 2 * HOUR }), map.delete('deleted')]);
      return [...entries, ...(await walk.call(this, `${root}/.map`, options)).slice(1)];
    });
    await run('copy', address, '/busy', '/busy2');
    expect(await keysOf(session, '/busy2')).toEqual({ renewed: ['new', 2], permanent: ['old', PERMANENT] });
  });
});

describe('the jobs of a queue', () => {
  const valuesOf = async (path: string) => (await drained(session, path)).map(({ value }) => value);

  it('keep an id only for the rest of its time', async () => {
    const queue = queueAt(session, '/ids');
    await queue.put('a', { id: 'brief', keepId: 500 });
    const until = Date.now() + 500;
    await queue.put('b', { id: 'long', keepId: HOUR });
    await drained(session, '/ids');
    const file = await exported('/ids');
    await hasPassed(until);
    await run('import', file, address, '/ids2');
    const copy = queueAt(session, '/ids2');
    const put = (id: string) => copy.put('again', { id });
    // These would get the names of the completed jobs if the numbers started again.
    expect(await Promise.all([...'abcdefgh'].map(put))).not.toContain(false);
    expect([await put('brief'), await put('long')]).toEqual([true, false]);
  });

  it('keep the error of a retry', async () => {
    const [queue, stopping] = [queueAt(session, '/retried'), new AbortController()];
    await queue.put('bad', { orderingKey: 'k' });
    const fail = () => Promise.reject(new Error('refused')).finally(() => stopping.abort());
    await queue.work(fail, { backoff: () => HOUR, signal: stopping.signal });
    await run('import', await exported('/retried'), address, '/retried2');
    const copied = await queueAt(session, '/retried2').inspect('k');
    expect(copied).toEqual(await queue.inspect('k'));
    expect(copied?.first.error).toBe('refused');
  });

  it('keep the order of their arrival, not of their numbers', async () => {
    await queueAt(session, '/order').put('first', { orderingKey: 'k' });
    const [name] = (await session.getChildren('/order/entries')).children;
    for (const [number, value] of [
      [9, 'second'],
      [5, 'third'],
      [7, 'fourth'],
    ])
      await session.create(`/order/entries/${name.slice(0, -1)}${number}`, `"k"\n${value}`);
    await run('import', await exported('/order'), address, '/order2');
    expect(await valuesOf('/order2')).toEqual(['first', 'second', 'third', 'fourth']);
  });
});

thorough(it)('copies every job once, with its id and its error, while workers move them', async () => {
  const queue = queueAt(node.session, '/moving');
  const ids = Array.from({ length: 1000 }, (_, n) => `${n}`);
  await Promise.all(ids.map((id) => queue.put(id, { id })));
  const stopping = new AbortController();
  const working = queue.work((job) => (job.value.endsWith('7') ? job.setAside('bad') : job.release({ delay: 1000 })), {
    signal: stopping.signal,
    concurrency: 4,
  });
  const copied = await run('copy', address, '/moving', '/moved');
  stopping.abort();
  await working;
  expect(copied).toMatchObject({ code: 0, stderr: expect.stringContaining('changed while the subtree was read') });
  const copy = queueAt(node.session, '/moved');
  const letters = await Array.fromAsync(copy.deadLetters());
  expect(letters.filter(({ error }) => error !== 'bad')).toEqual([]);
  const { entries, delayed } = await copy.counts();
  expect(entries + delayed + letters.length).toBe(ids.length);
  expect(await Promise.all(ids.map((id) => copy.put('again', { id })))).not.toContain(true);
  await copy.putAll(ids);
});

describe('jobs that meet those of the target', () => {
  async function movedSinceExport(path: string) {
    const queue = queueAt(session, path);
    await queue.put('moved', { id: 'moved' });
    await queue.put('completed', { id: 'completed', keepId: HOUR });
    await queue.put('removed', { id: 'removed' });
    await queue.put('same', { id: 'same' });
    const file = await exported(path);
    await (await queue.take()).setAside('bad');
    await (await queue.take()).done();
    await queue.remove('removed');
    return { file, queue };
  }

  it('are skipped if the target has their ids', async () => {
    const { file, queue } = await movedSinceExport('/skipped');
    expect((await run('import', file, address)).code).toBe(1);
    expect((await run('import', file, address, '--keep-existing')).stderr).toMatch(/skipped 2 .* a job with its id/);
    expect(await queue.retry('moved')).toBe(true);
    expect((await drained(session, '/skipped')).map(({ callerId }) => callerId)).toEqual(['removed', 'same', 'moved']);
  });

  it('take their ids back with --overwrite', async () => {
    const { file } = await movedSinceExport('/taken');
    expect((await run('import', file, address, '--overwrite', '--delete')).code).toBe(0);
    expect((await run('import', file, address, '--delete')).stdout).toContain(UNCHANGED);
    const ids = (await drained(session, '/taken')).map(({ callerId }) => callerId);
    expect(ids).toEqual(['moved', 'completed', 'removed', 'same']);
  });

  it('keep their place, id and attempts when their data is edited', async () => {
    const queue = queueAt(session, '/edited');
    for (const id of ['typo', 'next']) await queue.put(`data of ${id}`, { id, orderingKey: 'k' });
    const { stdout } = await run('export', address, '/edited');
    await run('import', fileWith(stdout.replace('data of typo', 'corrected')), address, '--overwrite');
    expect(await drained(session, '/edited')).toMatchObject([
      { value: 'corrected', callerId: 'typo', attempt: 1 },
      { value: 'data of next' },
    ]);
  });

  it('do not get the id that an earlier job of their name has left', async () => {
    const queue = queueAt(session, '/stale');
    await queue.put('earlier', { id: 'earlier' });
    await session.deleteTree('/stale/entries');
    await queue.put('later');
    await run('copy', address, '/stale', '/stale2');
    expect(await drained(session, '/stale2')).toMatchObject([{ value: 'later', callerId: undefined }]);
  });

  it('become dead letters beside imported ones that have the same name', async () => {
    const queue = queueAt(node.session, '/dead');
    await queue.put('new');
    const job = await queue.take();
    const { czxid } = (await session.exists(`/dead/taken/${job.id}`))!;
    await session.createPath(`/dead/set-aside/entry-100-${czxid.toString().padStart(20, '0')}00`, 'imported');
    await job.setAside('bad');
    expect(await Array.fromAsync(queue.deadLetters())).toMatchObject([
      { value: 'imported' },
      { value: 'new', error: 'bad' },
    ]);
  });
});

it.each([[{}], [{ id: 'new' }]])(
  'does not overwrite a new job %j that has the name of a deleted one',
  async (options) => {
    const path = `/reused${Object.keys(options).length}`;
    const queue = queueAt(session, path);
    await queue.put('old', 'id' in options ? { id: 'old' } : {});
    const file = await exported(path);
    await session.deleteTree(path);
    await queue.put('new', options);
    expect((await run('import', file, address, '--overwrite')).stderr).toContain('1 other job under an imported name');
    const running = await queue.take();
    expect(running.value).toBe('new');
    expect((await run('import', file, address, '--overwrite', '--delete')).code).toBe(0);
    await expect(running.done()).rejects.toThrow();
    expect(await drained(session, path)).toMatchObject([{ value: 'old' }]);
  },
);

describe('keys that change during an import', () => {
  /** Changes the map after the import has compared it. */
  async function importRacing(path: string, ...flags: string[]) {
    await using map = await mapAt(path);
    const keys = ['a', 'created', 'deleted', 'written', 'z'];
    for (const key of keys) await map.set(key, 'old', { ttl: HOUR });
    const file = await exported(path);
    for (const key of ['a', 'created', 'z']) await map.delete(key);
    if (flags.length > 0) for (const key of ['deleted', 'written', 'extra']) await map.set(key, 'new', { ttl: HOUR });
    const { walk } = Ensemble.prototype;
    using _ = vi.spyOn(Ensemble.prototype, 'walk').mockImplementationOnce(async function (...args) {
      const found = await walk.apply(this, args);
      await Promise.all([
        map.set('created', 'newer'),
        map.set('written', 'newer'),
        map.delete('deleted'),
        map.delete('extra'),
      ]);
      return found;
    });
    const result = await run('import', file, address, ...flags);
    return { ...result, keys: await keysOf(session, path) };
  }
  const [old, newer] = [
    ['old', 1],
    ['newer', PERMANENT],
  ];

  it('are kept', async () => {
    const { stdout, keys } = await importRacing('/race1', '--keep-existing');
    expect(keys).toEqual({ a: old, created: newer, written: newer, z: old });
    expect(stdout).toContain('created 4 znodes');
  });

  it('are overwritten and deleted', async () => {
    const { code, keys } = await importRacing('/race2', '--overwrite', '--delete');
    expect([code, keys]).toEqual([0, { a: old, created: old, deleted: old, written: old, z: old }]);
  });

  it('stop an import that has neither option', async () => {
    const { stderr, keys } = await importRacing('/race3');
    expect(stderr).toMatch(/NODE_EXISTS.*Nothing was changed/);
    expect(keys).toEqual({ created: newer, written: newer });
  });
});

it('imports a part of a recipe only if it loses nothing', async () => {
  await using map = await mapAt('/part/map');
  await Promise.all([map.set('expiring', '', { ttl: HOUR }), map.set('permanent', '')]);
  await queueAt(session, '/part/ids').put('', { id: 'a' });
  await queueAt(session, '/part/plain').put('');
  const copy = (path: string) => run('copy', address, `/part/${path}`, `/parts/${path}`);
  for (const path of ['map/expiring', 'map/.map', 'ids/entries', 'ids/marks'])
    expect((await copy(path)).stderr).toContain(`use all of /part/${path.split('/')[0]}, or remove "partOf"`);
  expect(await session.exists('/parts')).toBeNull();
  for (const path of ['map/permanent', 'plain/entries'])
    expect(await copy(path)).toMatchObject({ code: 0, stderr: '' });
  const { stdout } = await run('export', address, '/part/map/expiring');
  expect((await run('import', fileWith(stdout), address, '/single')).code).toBe(1);
  expect((await run('import', fileWith(stdout.replace(',"partOf":"/part/map"', '')), address, '/single')).code).toBe(0);
});

it('does not take a key whose expiry it may not read for a permanent one', async () => {
  await using map = await mapAt('/hidden');
  await map.set('key', '', { ttl: HOUR });
  await session.setAcl('/hidden/.map/expires-key', [ANN]);
  const copied = await run('copy', address, '/hidden/key', '/hidden2');
  expect(copied).toMatchObject({ code: 1, stderr: expect.stringMatching(/NO_AUTH.*expires-key/) });
});

it('creates no open parent above a protected znode', async () => {
  await session.create('/key', 'ours', { acl: READ_ACL });
  const copy = (...args: string[]) => run('copy', address, '/key', '/new/keys/key', ...args);
  for (const args of [[], ['--dry-run']])
    expect(await copy(...args)).toMatchObject({ code: 1, stderr: expect.stringContaining('/new and /new/keys first') });
  expect(await session.exists('/new')).toBeNull();
  expect((await copy('--ignore-acls')).code).toBe(0);
  expect((await session.getAcl('/new/keys')).acl).toEqual(OPEN_ACL);
  expect((await run('copy', address, '/key', '/new/keys/other')).code).toBe(0);
});
