import { mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { formatZxid, OPEN_ACL, openAt, READ_ACL } from '../../../src/index.ts';
import { runChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { thorough } from '../../support/thorough.ts';
import { eventually, passes } from '../../support/waiting.ts';
import { unpack, writeFiles } from '../io/storage/datadirs.ts';
import { run } from './in-process.ts';
import { COMMAND } from './server-process.ts';
import { ANN, closeAll, contents, createVariety, exportOf, fileWith, many, SUPER, server } from './subtree-fixture.ts';

afterAll(closeAll);

const folder = temporaryDirectory('subtrees');
const home = join(folder, 'home');
mkdirSync(home);
const dataDir = join(home, 'data');
const { session, address, node } = await server({ dataDir });
const other = await server();
await createVariety(session, '/variety');

const modesAt = async (root: string) => {
  const tree = await openAt(dataDir, { zxid: session.lastZxid });
  return ['', '/container', '/ttl'].map((path) => tree.getMode(root + path));
};
const MODES = [{ mode: 'persistent' }, { mode: 'container' }, { mode: 'persistentTtl', ttl: 2 ** 39 + 5 }];
const importing = (text: string, ...args: string[]) => run('import', fileWith(text), address, ...args);
const textAt = async (path: string) => (await session.getData(path)).text();

describe('round trips', () => {
  it('keeps data, ACLs and modes through a file and another ensemble', async () => {
    const file = join(folder, 'variety.json');
    const exported = await run('export', address, '/variety', '-o', file, ...SUPER);
    expect(exported).toMatchObject({ code: 0, stdout: '', stderr: expect.stringMatching(/^[^\n]*exported 12 znodes/) });
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(await run('import', file, other.address, '/a/b', ...SUPER)).toMatchObject({ code: 0, stderr: '' });
    expect(await run('copy', other.address, '/a/b', address, '/back', ...SUPER)).toMatchObject({ code: 0, stderr: '' });
    expect(await contents(session, '/back')).toEqual(await contents(session, '/variety'));
    expect(await modesAt('/back')).toEqual(MODES);
    expect((await run('import', file, address, '/back', ...SUPER)).stdout).toBe(
      'created 0 znodes, changed 0, deleted 0, skipped 0\n',
    );
  });

  it('exports the same znodes from files, a server and a chroot', async () => {
    const znodesOf = async (source: string, path: string) =>
      JSON.parse((await run('export', source, path, ...(source === dataDir ? [] : SUPER))).stdout).znodes;
    const znodes = await znodesOf(address, '/variety');
    expect(await znodesOf(dataDir, '/variety')).toEqual(znodes);
    const relative = znodes.map((znode) => ({ ...znode, path: znode.path.slice('/variety'.length) || '/' }));
    expect(await znodesOf(`${address}/variety`, '/')).toEqual(relative);
    for (const source of [address, dataDir])
      expect((await znodesOf(source, '/')).filter(({ path }) => path.startsWith('/zookeeper'))).toEqual([]);
  });

  it.each([[[]], [['--auth', 'digest:bob:pass']]])('creates children that the ACLs forbid, as %j', async (auth) => {
    const root = `/restricted${auth.length}`;
    await eventually(
      'the files show every commit',
      async () => !(await openAt(dataDir, { time: Date.now() })).unconfirmed,
    );
    expect(await run('copy', dataDir, '/variety', address, root, ...auth)).toMatchObject({ code: 0, stderr: '' });
    expect(await contents(session, root)).toEqual(await contents(session, '/variety'));
  });

  it('copies a subtree into itself, and a znode of the maximum size', async () => {
    await session.createPath('/self/a/b');
    const big = Buffer.alloc(1_048_575 - 60, 0xfe);
    await session.create('/self/big', big);
    expect((await run('copy', address, '/self', '/self/a')).stderr).toBe('');
    expect(Object.keys(await contents(session, '/self/a')).sort()).toEqual(['', '/a', '/a/b', '/b', '/big']);
    expect((await run('copy', address, '/self/a', '/self', '--delete')).stderr).toContain('would remove the source');
    expect(big.equals((await session.getData('/self/a/big')).data!)).toBe(true);
  });

  it('continues sequence numbers', async () => {
    await session.create('/queue', null, { acl: [ANN] });
    const add = async (parent: string) =>
      (await session.create(`${parent}/n-`, '', { mode: 'persistentSequential' })).path;
    const paths = await Promise.all(Array.from({ length: 700 }, () => add('/queue')));
    await session.multi(paths.slice(2).map((path) => ({ type: 'delete', path })));
    const copy = (...args: string[]) => run('copy', dataDir, '/queue', address, '/queue2', ...args);
    expect(await copy('--sequence-limit', '697')).toMatchObject({ code: 1, stderr: expect.stringContaining('698') });
    expect((await copy()).code).toBe(0);
    expect(await contents(session, '/queue2')).toEqual(await contents(session, '/queue'));
    expect(await add('/queue2')).toBe('/queue2/n-0000000700');
    await session.setData('/queue2/n-0000000001', 'another element');
    expect((await copy('--keep-existing', ...SUPER)).stderr).toContain('another znode has its sequence number');
  });

  it('does not advance the counter of an empty container, or create a chroot', async () => {
    const file = fileWith(exportOf('/lock', [{ path: '/lock', mode: 'container', nextSequence: 50 }]));
    expect((await run('import', file, address, '--dry-run')).stdout).not.toContain('sequence');
    expect((await run('import', file, `${address}/typo`)).stderr).toContain('the chroot of the target does not exist');
  });

  it('gives the target only its own credentials', async () => {
    await other.session.create('/anns', null, { acl: [ANN] });
    const copy = (auth: string) =>
      run('copy', address, '/variety', other.address, '/anns/x', ...SUPER, '--target-auth', auth);
    expect(await copy('digest:bob:pass')).toMatchObject({ code: 1, stderr: expect.stringContaining('NO_AUTH') });
    expect((await copy('digest:ann:pass')).code).toBe(0);
  });
});

describe('existing znodes', () => {
  const wanted = (root: string) =>
    exportOf(root, [
      { path: root },
      { path: `${root}/changed`, data: 'new', acl: [{ scheme: 'world', id: 'anyone', perms: 'r' }] },
      { path: `${root}/new`, data: { base64: '/w==' }, mode: 'container' },
      { path: `${root}/owned`, mode: 'ephemeral' },
    ]);
  async function prepare(root: string) {
    await session.createPath(`${root}/changed`, 'old');
    await session.createPath(`${root}/extra/child`);
    await session.createPath(`${root}/locks/lock`, null, { mode: 'ephemeral' });
    return contents(session, root);
  }

  it('prints the differences in a dry run, and refuses to overwrite by default', async () => {
    const before = await prepare('/dry');
    const { code, stdout, stderr } = await importing(wanted('/dry'), '--dry-run', '--delete');
    expect([code, stderr]).toEqual([0, expect.stringContaining('needs --overwrite or --keep-existing')]);
    expect(stdout.split('\n')).toEqual([
      '~ /dry/changed acl world:anyone:cdrwa -> world:anyone:r',
      '~ /dry/changed data "old" -> "new"',
      '+ /dry/new base64:/w== container',
      '! /dry/owned ephemeral',
      '! /dry/locks/lock ephemeral',
      '- /dry/extra/child',
      '- /dry/extra',
      'dry run: would create 1 znode, change 1, delete 2 and skip 2',
      '',
    ]);
    const objects = (await importing(wanted('/dry'), '-n', '--json')).stdout.trim().split('\n');
    expect(JSON.parse(objects[1])).toEqual({ type: 'data', path: '/dry/changed', from: 'old', to: 'new' });
    expect(JSON.parse((await importing(wanted('/dry'), '--json')).stderr).error).toBe('NODE_EXISTS');
    expect(await contents(session, '/dry')).toEqual(before);
  });

  it('keeps them on request', async () => {
    const before = await prepare('/keep');
    expect((await importing(wanted('/keep'), '--keep-existing')).stderr).toContain(
      '/keep/changed: keeps its other ACL',
    );
    expect(await contents(session, '/keep')).toEqual({ ...before, '/new': { data: 'ff', acl: OPEN_ACL } });
  });

  it('overwrites and deletes on request, in several transactions, and keeps ephemerals', async () => {
    await prepare('/over');
    await importing(exportOf('/over/extra/child', many('/over/extra/child')));
    expect((await importing(wanted('/over'), '--overwrite', '--delete')).stdout).toContain('deleted 1202');
    const after = await contents(session, '/over');
    expect(Object.keys(after).sort()).toEqual(['', '/changed', '/locks', '/locks/lock', '/new']);
    expect(after['/changed']).toEqual({ data: Buffer.from('new').toString('hex'), acl: READ_ACL });
  });

  it('reports its progress when a quota stops it, and finishes in a second run', async () => {
    const limited = await server({ enforceQuota: true });
    await limited.session.create('/q');
    await limited.session.createPath('/zookeeper/quota/q/zookeeper_limits', 'count=-1,bytes=-1=;countHardLimit=1100');
    await limited.session.create('/zookeeper/quota/q/zookeeper_stats', 'count=0,bytes=0');
    const [root, ...children] = many('/q/a');
    const file = fileWith(exportOf('/q/a', [{ ...root, acl: [{ ...READ_ACL[0], perms: 'r' }] }, ...children]));
    const { code, stderr } = await run('import', file, limited.address);
    expect([code, stderr]).toEqual([1, expect.stringMatching(/QUOTA_EXCEEDED.* 1000 of 1202 operations were applied/)]);
    expect((await limited.session.getAcl('/q/a')).acl.map(({ scheme }) => scheme)).toEqual(['world', 'ip', 'digest']);
    await limited.session.deleteTree('/zookeeper/quota/q');
    expect((await run('import', file, limited.address)).stdout).toContain('created 201 znodes');
    expect((await limited.session.getAcl('/q/a')).acl).toEqual(READ_ACL);
  });
});

describe('exports that would be wrong', () => {
  it('refuses unreadable znodes and hidden digests, and writes no file', async () => {
    const file = join(folder, 'never.json');
    expect((await run('export', address, '/variety', '-o', file)).stderr).toContain(
      'no permission to read /variety/secret',
    );
    await session.create('/hidden', 'x', { acl: [ANN, ...READ_ACL] });
    expect((await run('export', address, '/hidden', '-o', file)).stderr).toContain('hides the digests');
    expect(readdirSync(folder).filter((name) => name.startsWith('never'))).toEqual([]);
    const { stdout } = await run('export', address, '/hidden', '--ignore-acls');
    expect(JSON.parse(stdout).znodes).toEqual([{ path: '/hidden', data: 'x' }]);
  });

  it('reveals the mode of a znode only to clients that can read it', async () => {
    const anonymous = await other.node.openSession();
    await anonymous.create('/private', null, { mode: 'container', acl: [ANN] });
    const shell = runChild(process.execPath, [
      COMMAND,
      'shell',
      other.address,
      'get',
      '/zookeeper/create-mode/private',
    ]);
    await expect(shell).rejects.toThrow('Insufficient permission');
  });

  it('warns when the subtree changes while it is read', async () => {
    await importing(exportOf('/busy', many('/busy')));
    let isDone = false;
    const exporting = run('export', address, '/busy').finally(() => (isDone = true));
    while (!isDone) await session.setData('/busy/n999', 'again');
    expect((await exporting).stderr).toContain(
      'warning: 1 znode changed while the subtree was read, such as /busy/n999',
    );
  });

  it.each([
    [[address, '/variety', '--at', '1h'], 2, 'pass the data directory'],
    [[dataDir, '/variety', '--at', '2999-01-01'], 2, 'must not be in the future'],
    [['dta', '/variety'], 2, 'neither an address'],
    [[join(dataDir, 'version-2', 'snapshot.0'), '/variety'], 2, 'restore it into an empty directory'],
    [[address, '/none'], 1, '/none does not exist'],
    [[dataDir, '/variety', '--before', 'deletion'], 1, 'the log has no deletion'],
    [[dataDir, '/zookeeper/quota'], 1, 'maintained by the servers'],
    [[address, '/variety', ...SUPER, '-o', '/dev/full'], 1, 'cannot write /dev/full'],
  ])('refuses with $2', async (args, code, text) => {
    expect(await run('export', ...args)).toEqual({ code, stdout: '', stderr: expect.stringContaining(text) });
  });
});

describe('the manual', () => {
  const page = readFileSync(new URL('../../../docs/operations/subtrees.md', import.meta.url), 'utf8');
  const [overview, undo] = [...page.matchAll(/^```sh\n([\s\S]+?)^```$/gm)].map(([, text]) => text);
  const shell = (script: string) => {
    const commands = script
      .replaceAll('npx zab-ensemble', `'${process.execPath}' '${COMMAND}'`)
      .replaceAll('localhost:2181', address)
      .replaceAll('localhost:2182', other.address);
    return runChild('sh', ['-ec', commands], { cwd: home });
  };

  thorough(it)('undoes a deleteall that took several transactions', async () => {
    await importing(exportOf('/app', many('/app')));
    await createVariety(session, '/app/variety');
    for (const path of ['secret/child', 'secret', 'read-only'])
      await session.setAcl(`/app/variety/${path}`, [ANN, ...OPEN_ACL]);
    await session.delete('/app/n0');
    const before = await contents(session, '/app');
    await shell('npx zab-ensemble shell localhost:2181 deleteall /app');
    const { stdout } = await run('history', dataDir, '/app');
    const [, last] = /(0x\w+) \w+ deleted/.exec(stdout)!;
    expect((await run('export', dataDir, '/app', '--before', last)).stderr).toContain('already incomplete');
    await session.create('/app', 'written since');
    const { stderr } = await shell(undo);
    expect(stderr).toContain('the deletion of 1212 znodes began with');
    expect(await textAt('/app')).toBe('written since');
    expect({ ...(await contents(session, '/app')), '': before[''] }).toEqual(before);
    expect(await modesAt('/app/variety')).toEqual(MODES);
    await session.deleteTree('/app');
  });

  it('exports, imports and copies', async () => {
    await session.createPath('/app/config', 'v1');
    await shell(overview);
    expect([await textAt('/staging/app/config'), await textAt('/archive/app/config')]).toEqual(['v1', 'v1']);
    expect((await other.session.getData('/app/config')).text()).toBe('v1');
  });

  it('shows a valid file', async () => {
    const format = readFileSync(new URL('../../../docs/internals/protocol/exports.md', import.meta.url), 'utf8');
    const [, text] = /^```json\n([\s\S]+?)^```$/m.exec(format)!;
    expect((await importing(text, '/format')).stdout).toContain('created 3 znodes');
  });
});

it('finds a deletion that was interrupted, and points to it after a second attempt', async () => {
  await importing(exportOf('/twice', many('/twice', 5)));
  await session.multi(['/twice/n0', '/twice/n1'].map((path) => ({ type: 'delete', path })));
  const first = formatZxid(session.lastZxid);
  const undo = () => run('export', dataDir, '/twice', '--before', 'deletion');
  expect((await undo()).stderr).toContain('exported 6 znodes');
  await (await node.openSession()).deleteTree('/twice');
  expect((await undo()).stderr).toMatch(new RegExp(`separately, the deletion of 2 znodes .* --before ${first}\n`));
});

it("does not mistake the servers' removal of a container for the deletion", async () => {
  const quick = await server({
    dataDir: join(folder, 'quick'),
    containerCheckInterval: 10,
    tickTime: 50,
    maxSessionTimeout: 60_000,
  });
  await quick.session.createPath('/svc/config');
  await quick.session.deleteTree('/svc');
  await quick.session.create('/svc', null, { mode: 'container' });
  await quick.session.delete((await quick.session.create('/svc/lock')).path);
  await eventually(
    'the znode is gone',
    passes(() => expect(quick.node.tree.exists('/svc')).toBeUndefined()),
  );
  expect((await run('export', join(folder, 'quick'), '/svc', '--before', 'deletion')).stdout).toContain('/svc/config');
});

it('exports from a restored backup, but not for a time before it was restored', async () => {
  const [backups, restored] = [join(folder, 'backups'), join(folder, 'restored')];
  await run('backup', dataDir, backups);
  await run('restore', backups, restored);
  expect((await run('export', restored, '/variety', '--at', 'now')).stderr).toContain('exported 12 znodes');
  expect((await run('export', restored, '/variety', '--at', '1h')).stderr).toContain('do not go back to that time');
});

it('exports from before a corruption, and warns that it could not look for a deletion', async () => {
  const copy = join(folder, 'corrupt');
  const files = new Map([...unpack('standalone-default')].map(([name, bytes]) => [name, Buffer.from(bytes)]));
  const [, log] = [...files].find(([name, bytes]) => name.includes('/log.') && bytes.includes('version 4'))!;
  log[log.indexOf('version 4')] ^= 1;
  writeFiles(copy, files);
  const { code, stderr } = await run('export', copy, '/app', '--before', '0x3');
  expect([code, stderr]).toEqual([0, expect.stringContaining('cannot tell whether a deletion was in progress')]);
});

it('exports the state at and before a moment', async () => {
  await session.create('/past', 'one');
  const { mzxid, mtime } = await session.setData('/past', 'two');
  await eventually('the clock advances', () => Date.now() > mtime, { interval: 2 });
  const third = await session.setData('/past', 'three');
  const dataAt = async (...args: string[]) =>
    JSON.parse((await run('export', dataDir, '/past', ...args)).stdout).znodes[0].data;
  const time = new Date(third.mtime).toISOString();
  expect([await dataAt('--before', formatZxid(mzxid)), await dataAt('--at', formatZxid(mzxid))]).toEqual([
    'one',
    'two',
  ]);
  expect([await dataAt('--before', time), await dataAt('--at', time)]).toEqual(['two', 'three']);
});
