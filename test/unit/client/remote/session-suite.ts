import { inspect } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  CREATOR_ALL_ACL,
  type MultiError,
  OPEN_ACL,
  READ_ACL,
  type Session,
  type SessionOptions,
  type WatchEvent,
  type ZabError,
  type ZnodeData,
} from '../../../../src/index.ts';
import { eventually, within } from '../../../support/waiting.ts';
import { failureOf } from '../../../system/ensemble/client.ts';

/** Where sessions come from: a node of this process, or servers over the wire. */
export interface SuiteEnsemble {
  open(options?: SessionOptions): Promise<Session>;
  end(): Promise<void>;
}

interface Scene {
  readonly session: Session;
  /** Another session. */
  readonly other: Session;
  /** A znode that the case has for itself. */
  readonly base: string;
  open(options?: SessionOptions): Promise<Session>;
}

type Case = (scene: Scene) => Promise<void>;

/** A callback that notes what it gets, without the zxid: not every server tells it. */
function notes(): { (event: WatchEvent): void; seen: string[] } {
  const seen: string[] = [];
  return Object.assign((event: WatchEvent) => void seen.push(`${event.type} ${event.path}`), { seen });
}

/** Code and message of the call's refusal. */
const refusal = async (call: () => unknown): Promise<string> => {
  try {
    await within('a call that is refused', Promise.resolve(call()));
    return 'not refused';
  } catch (error) {
    const { code, outcome, message } = error as ZabError;
    return `${code} ${outcome} ${message}`;
  }
};

const WRITES: Record<string, Case> = {
  'create returns the path and the Stat': async ({ session, base }) => {
    const { path, stat } = await session.create(`${base}/a`, 'one');
    expect(path).toBe(`${base}/a`);
    expect([stat.version, stat.cversion, stat.aversion, stat.dataLength, stat.numChildren]).toEqual([0, 0, 0, 3, 0]);
    expect([stat.mzxid, stat.pzxid].map(String)).toEqual([String(stat.czxid), String(stat.czxid)]);
    expect(stat.ephemeralOwner.isZero()).toBe(true);
  },
  'every kind of znode': async ({ session, base }) => {
    const made = [
      await session.create(`${base}/s-`, null, { mode: 'persistentSequential' }),
      await session.create(`${base}/e`, '', { mode: 'ephemeral' }),
      await session.create(`${base}/es-`, new Uint8Array([0, 255]), { mode: 'ephemeralSequential' }),
      await session.create(`${base}/c`, null, { mode: 'container' }),
      await session.create(`${base}/t`, null, { mode: 'persistentTtl', ttl: 100_000 }),
      await session.create(`${base}/ts-`, null, { mode: 'persistentSequentialTtl', ttl: 100_000 }),
    ];
    expect(made.map(({ path }) => path.slice(base.length))).toEqual([
      '/s-0000000000',
      '/e',
      '/es-0000000002',
      '/c',
      '/t',
      '/ts-0000000005',
    ]);
    expect(made.map(({ stat }) => stat.ephemeralOwner.eq(session.id))).toEqual([
      false,
      true,
      true,
      false,
      false,
      false,
    ]);
    expect((await session.getEphemerals(base)).sort()).toEqual([`${base}/e`, `${base}/es-0000000002`]);
    expect(await session.getEphemerals(`${base}/es`)).toEqual([`${base}/es-0000000002`]);
    expect(await session.getAllChildrenNumber(base)).toBe(6);
    const data = await Promise.all(
      ['s-0000000000', 'e', 'es-0000000002'].map((name) => session.getData(`${base}/${name}`)),
    );
    expect(data.map((d) => (d.data === null ? null : [...d.data]))).toEqual([null, [], [0, 255]]);
  },
  'the default ACL applies to every znode without its own': async ({ other, base, open }) => {
    const defaultAcl = [{ perms: 15, scheme: 'world', id: 'anyone' }];
    const first = await open({ defaultAcl });
    await first.create(`${base}/a`);
    await first.multi([
      { type: 'create', path: `${base}/b`, mode: 'container' },
      { type: 'create', path: `${base}/own`, acl: OPEN_ACL },
    ]);
    await first.createPath(`${base}/c/d/own`, null, { acl: READ_ACL });
    await first.detach();
    const resumed = await open({ resume: first, defaultAcl });
    await resumed.createPath(`${base}/e/f`);
    await other.sync();
    await other.create(`${base}/other`);
    const aclOf = async (name: string) => (await other.getAcl(`${base}/${name}`)).acl;
    for (const name of ['a', 'b', 'c', 'c/d', 'e', 'e/f']) expect(await aclOf(name), name).toEqual(defaultAcl);
    expect(await Promise.all(['own', 'c/d/own', 'other'].map(aclOf))).toEqual([OPEN_ACL, READ_ACL, OPEN_ACL]);
    await resumed.close();
  },
  'a default ACL that no server would accept is refused at once': async ({ open }) => {
    const anyone = { perms: 31, scheme: 'world', id: 'anyone' };
    const entries = [
      null,
      { ...anyone, perms: '31' },
      { ...anyone, perms: 32 },
      { ...anyone, id: 'all' },
      { ...anyone, scheme: '' },
      { ...anyone, scheme: 'ip' },
      { ...anyone, scheme: 'digest', id: 'secret' },
    ];
    for (const defaultAcl of [null, 'auth', anyone, [], new Array(1), ...entries.map((entry) => [anyone, entry])]) {
      const told = await refusal(() => open({ defaultAcl: defaultAcl as never }));
      expect(told).toMatch(/^BAD_ARGUMENTS not-done .*option defaultAcl/);
      expect(told).not.toContain('secret');
    }
  },
  'an ACL with a hole is refused': async ({ session, base }) => {
    expect(await refusal(() => session.create(`${base}/a`, null, { acl: new Array(1) }))).toMatch(
      /^BAD_ARGUMENTS .*must be an object/,
    );
  },
  'setData, setAcl and delete': async ({ session, base }) => {
    await session.create(`${base}/a`);
    const stat = await session.setData(`${base}/a`, 'héllo', { version: 0 });
    expect([stat.version, stat.dataLength]).toEqual([1, 6]);
    expect((await session.getData(`${base}/a`)).text()).toBe('héllo');
    expect((await session.setAcl(`${base}/a`, READ_ACL, { version: 0 })).aversion).toBe(1);
    expect((await session.getAcl(`${base}/a`)).acl).toEqual(READ_ACL);
    expect(await session.delete(`${base}/a`, { version: 1 })).toBeUndefined();
    expect(await session.exists(`${base}/a`)).toBeNull();
  },
  'errors have named codes, and the path as it was given': async ({ session, base }) => {
    await session.create(`${base}/a`);
    await session.create(`${base}/a/b`);
    const error = async (call: Promise<unknown>) => {
      const seen = await call.then(
        () => null,
        (e: ZabError) => e,
      );
      return [seen?.code, seen?.outcome, seen?.path?.slice(base.length)];
    };
    expect(await error(session.create(`${base}/a`))).toEqual(['NODE_EXISTS', 'not-done', '/a']);
    expect(await error(session.create(`${base}/x/y`))).toEqual(['NO_NODE', 'not-done', '/x/y']);
    expect(await error(session.setData(`${base}/a`, '', { version: 7 }))).toEqual(['BAD_VERSION', 'not-done', '/a']);
    expect(await error(session.delete(`${base}/a`))).toEqual(['NOT_EMPTY', 'not-done', '/a']);
    expect(await error(session.create(`${base}/.`))).toEqual(['BAD_ARGUMENTS', 'not-done', '/.']);
    expect(await error(session.create(`${base}/n`, null, { acl: [] }))).toEqual(['INVALID_ACL', 'not-done', '/n']);
    expect(await error(session.getData(`${base}/x`))).toEqual(['NO_NODE', 'not-done', '/x']);
    expect(await error(session.getChildren(`${base}/x`))).toEqual(['NO_NODE', 'not-done', '/x']);
    await session.create(`${base}/e`, null, { mode: 'ephemeral' });
    expect(await error(session.create(`${base}/e/x`))).toEqual(['NO_CHILDREN_FOR_EPHEMERALS', 'not-done', '/e/x']);
    expect((await failureOf(session.delete('/'))).code).toBe('BAD_ARGUMENTS');
    expect((await failureOf(session.create('relative'))).code).toBe('BAD_ARGUMENTS');
  },
  'NO_NODE of a create names the parent that is missing': async ({ session, base }) => {
    const operation = { type: 'create', path: `${base}/x/y/` } as const;
    for (const call of [
      () => session.create(`${base}/x/y/z`),
      () => session.multi([{ ...operation, mode: 'persistentSequential' }]),
    ]) {
      expect(await refusal(call)).toMatch(/^NO_NODE not-done .*: its parent \S+\/x(\/y)? does not exist/);
    }
  },
  'INVALID_ACL names its possible causes': async ({ session, base }) => {
    for (const call of [() => session.create(`${base}/n`, null, { acl: [] }), () => session.setAcl(base, [])])
      expect(await refusal(call)).toMatch(/^INVALID_ACL not-done .*: the ACL is empty or malformed, or uses auth/);
  },
  'the stack of an error has the line that made the call': async ({ session, base }) => {
    const loadConfig = async () => await session.getData(`${base}/none`);
    const register = async () => await session.create(base);
    const both = async () => await Promise.all([session.setData(base, 'x'), register()]);
    for (const run of [loadConfig, register, both]) {
      const { stack } = (await run().catch((e) => e)) as ZabError;
      expect(stack).toMatch(/^ZabError: N/);
      expect(stack).toContain(`${run === both ? 'register' : run.name} (`);
      expect(stack).toContain('session-suite.ts');
    }
  },
  'arguments that cannot be sent are rejected locally': async ({ session, base }) => {
    const calls = [
      session.create(5 as never),
      session.setData(base, 5 as never),
      session.delete(base, { version: 2 ** 31 }),
      session.create(base, '', { mode: 'temporary' as never }),
      session.create(base, '', { mode: 'persistentTtl' }),
      session.setAcl(base, 'all' as never),
      session.multi([{ type: 'rename', path: base } as never]),
      session.getData(5 as never),
      session.multiRead([{ type: 'getData', path: 5 as never }]),
      session.setData(base, new Uint8Array(2_000_000)),
    ];
    for (const call of calls) expect(await failureOf(call)).toEqual({ code: 'BAD_ARGUMENTS', outcome: 'not-done' });
  },
  'calls are pipelined and answered in order; a read sees the writes before it': async ({ session, base }) => {
    const order: string[] = [];
    const note = (name: string) => (value: unknown) => void order.push(`${name} ${String(value)}`);
    await within(
      'the calls',
      Promise.all([
        session.create(`${base}/a`, '1').then(() => note('create')('')),
        session.getData(`${base}/a`).then((d) => note('read')(d.text())),
        session.setData(`${base}/a`, '2').then((s) => note('set')(s.version)),
        session.sync(base).then(() => note('sync')('')),
        session.create(`${base}/a`).catch((e) => note('create')(e.code)),
        session.multi([]).then((r) => note('multi')(r.length)),
        session.getData(`${base}/a`).then((d) => note('read')(d.text())),
        session.delete(`${base}/a`).then(() => note('delete')('')),
        session.exists(`${base}/a`).then(note('exists')),
      ]),
    );
    expect(order).toEqual([
      'create ',
      'read 1',
      'set 1',
      'sync ',
      'create NODE_EXISTS',
      'multi 0',
      'read 2',
      'delete ',
      'exists null',
    ]);
  },
  'multi: applies all operations': async ({ session, base }) => {
    const results = await session.multi([
      { type: 'create', path: `${base}/m`, data: 'x' },
      { type: 'create', path: `${base}/m/s-`, mode: 'persistentSequential' },
      { type: 'create', path: `${base}/c`, mode: 'container' },
      { type: 'setData', path: `${base}/m`, data: 'yy' },
      { type: 'check', path: `${base}/m`, version: 1 },
      { type: 'delete', path: `${base}/c` },
    ]);
    expect(results.map(({ type }) => type)).toEqual(['create', 'create', 'create', 'setData', 'check', 'delete']);
    expect(results.slice(0, 3).map((r) => ('path' in r ? r.path.slice(base.length) : ''))).toEqual([
      '/m',
      '/m/s-0000000000',
      '/c',
    ]);
    expect(results.map((r) => ('stat' in r ? (r.stat?.dataLength ?? null) : '-'))).toEqual([
      null,
      null,
      0,
      2,
      '-',
      '-',
    ]);
    expect((await session.getChildren(`${base}/m`)).children).toEqual(['s-0000000000']);
  },
  'multi and multiRead: build no stack trace for each part': async ({ session, base }) => {
    const paths = Array.from({ length: 50 }, (_, i) => `${base}/none-${i}`);
    const { results } = (await session
      .multi(paths.map((path) => ({ type: 'delete', path })))
      .catch((e) => e)) as MultiError;
    expect(results.map((e) => e?.code)).toEqual(['NO_NODE', ...Array(49).fill('RUNTIME_INCONSISTENCY')]);
    expect(new Set(results).size).toBe(2);
    const { stackTraceLimit } = Error;
    const reads = await session.multiRead(paths.map((path) => ({ type: 'getData', path })));
    const errors = reads.flatMap((read) => (read.type === 'error' ? read.error : []));
    expect(errors.map(({ path, stack }) => [path, stack?.includes('\n')])).toEqual(paths.map((path) => [path, false]));
    expect(Error.stackTraceLimit).toBe(stackTraceLimit);
  },
  'multi: applies nothing if an operation fails': async ({ session, base }) => {
    const error = (await session
      .multi([
        { type: 'create', path: `${base}/m` },
        { type: 'setData', path: `${base}/none`, data: 'x' },
        { type: 'delete', path: base },
      ])
      .catch((e) => e)) as MultiError;
    expect([error.code, error.path, error.outcome]).toEqual(['NO_NODE', `${base}/none`, 'not-done']);
    expect(error.results.map((e) => e?.code ?? null)).toEqual([null, 'NO_NODE', 'RUNTIME_INCONSISTENCY']);
    expect(await session.exists(`${base}/m`)).toBeNull();
  },
};

const READS: Record<string, Case> = {
  'getData, exists and getChildren return the same Stat': async ({ session, base }) => {
    await session.create(`${base}/a`, '{"x":[1]}');
    await session.create(`${base}/a/b`);
    await session.create(`${base}/a/c`);
    await session.delete(`${base}/a/c`);
    const { stat } = await session.getData(`${base}/a`);
    const plain = (s: object | null) => JSON.stringify(s);
    expect(plain(await session.exists(`${base}/a`))).toBe(plain(stat));
    const { children, stat: third } = await session.getChildren(`${base}/a`);
    expect([children, plain(third)]).toEqual([['b'], plain(stat)]);
    expect([stat.cversion, stat.numChildren, stat.dataLength]).toEqual([3, 1, 9]);
    expect((await session.getData(`${base}/a`)).json()).toEqual({ x: [1] });
    expect(Math.abs(stat.mtime - Date.now())).toBeLessThan(60_000);
  },
  'multiRead returns a result for each operation': async ({ session, base }) => {
    await session.create(`${base}/a`, 'x');
    const results = await session.multiRead([
      { type: 'getData', path: `${base}/a` },
      { type: 'getData', path: `${base}/none` },
      { type: 'getChildren', path: base },
    ]);
    expect(
      results.map((r) => (r.type === 'getData' ? r.value.text() : r.type === 'error' ? r.error.code : r.children)),
    ).toEqual(['x', 'NO_NODE', ['a']]);
    expect(await session.multiRead([])).toEqual([]);
  },
  'the root': async ({ session, base }) => {
    const name = base.slice(1);
    expect((await session.getChildren('/')).children).toContain(name);
    expect((await session.exists('/'))?.numChildren).toBeGreaterThan(0);
    expect((await failureOf(session.create('/'))).code).toBe('NODE_EXISTS');
    const { path } = await session.create('/', null, { mode: 'ephemeralSequential' });
    expect(path).toMatch(/^\/\d{10}$/);
    expect(await session.getEphemerals()).toContain(path);
    await session.delete(path);
  },
  'identities and their permissions': async ({ session, other, base }) => {
    expect((await session.whoAmI()).map(({ scheme }) => scheme)).toEqual(['ip']);
    await session.addAuth('digest', 'alice:secret');
    expect((await session.whoAmI()).find(({ scheme }) => scheme === 'digest')).toEqual({
      scheme: 'digest',
      id: 'alice',
    });
    await session.create(`${base}/mine`, 'x', { acl: CREATOR_ALL_ACL });
    const alice = { perms: 31, scheme: 'digest', id: 'alice:aYXlLOpEooaV1cRAvUL1fp9Qt7E=' };
    expect((await session.getAcl(`${base}/mine`)).acl).toEqual([alice]);
    for (const call of [
      other.getData(`${base}/mine`),
      other.setData(`${base}/mine`, ''),
      other.getAcl(`${base}/mine`),
    ]) {
      expect(await failureOf(call)).toEqual({ code: 'NO_AUTH', outcome: 'not-done' });
    }
    await session.setAcl(`${base}/mine`, [alice, { perms: 1, scheme: 'world', id: 'anyone' }]);
    expect((await other.getData(`${base}/mine`)).text()).toBe('x');
    expect((await other.getAcl(`${base}/mine`)).acl[0].id).toBe('alice:x');
    await other.addAuth('digest', new TextEncoder().encode('alice:secret'));
    expect((await other.setData(`${base}/mine`, 'y')).version).toBe(1);
    await session.setAcl(`${base}/mine`, OPEN_ACL);
  },
  'a rejected credential adds no identity, and the session continues': async ({ open }) => {
    const session = await open();
    expect((await failureOf(session.addAuth('bogus', 'x'))).code).toBe('AUTH_FAILED');
    await eventually('connected again', () => session.state === 'connected');
    await eventually('it serves', async () => (await session.whoAmI().catch(() => [])).length > 0);
    expect((await session.whoAmI()).map(({ scheme }) => scheme)).toEqual(['ip']);
    await session.close();
  },
};

/** Calls in the forms of other clients, and what the refusal says is the right one. */
const FOREIGN_CALLS: readonly [call: (s: Session, path: string) => unknown, right: string][] = [
  [(s, path) => s.setData(path, 'lost', 0 as never), '{ version: 3 }'],
  [(s, path) => s.setAcl(path, OPEN_ACL, 7 as never), '{ version: 3 }'],
  [(s, path) => s.delete(path, 0 as never), '{ version: 3 }'],
  [(s, path) => s.getData(path, (() => {}) as never), '{ watch: listener }'],
  [(s, path) => s.exists(path, (() => {}) as never), '{ watch: listener }'],
  [(s, path) => s.getChildren(path, true as never), '{ watch: listener }'],
  [(s, path) => s.getData(path, { watch: true as never }), '{ watch: listener }'],
  [(s, path) => s.getData(path, { watcher: () => {} } as never), '{ watch: listener }'],
  [(s, path) => s.create(`${path}/e`, 'x', 1 as never), "{ mode: 'ephemeral' }"],
  [(s, path) => s.create(`${path}/e`, 'x', 'ephemeral' as never), "{ mode: 'ephemeral' }"],
  [(s, path) => s.create(`${path}/e`, 'x', OPEN_ACL as never), "{ mode: 'ephemeral' }"],
  [(s, path) => s.create(`${path}/e`, 'x', { ephemeral: true } as never), "{ mode: 'ephemeral' }"],
  [(s, path) => s.create(`${path}/e`, 'x', { flags: 1 } as never), "{ mode: 'ephemeral' }"],
  [(s, path) => s.multi([{ type: 'create', path: `${path}/e`, sequence: true } as never]), "mode: 'ephemeral' }"],
  [(s, path) => s.multi([{ type: 'delete', path }], (() => {}) as never), '{ signal }'],
  [(s, path) => s.multi({ type: 'delete', path } as never), 'a list of operations'],
  [(s) => s.multi([null as never]), 'must be an object'],
  [(s, path) => s.multiRead([{ type: 'getData', path }], 5 as never), '{ signal }'],
  [(s, path) => s.getAcl(path, AbortSignal.abort() as never), '{ signal }'],
  [(s, path) => s.getAllChildrenNumber(path, { signal: 5 } as never), 'must be an AbortSignal'],
  [(s, path) => s.getEphemerals(path, (() => {}) as never), '{ signal }'],
  [(s, path) => s.sync(path, (() => {}) as never), '{ signal }'],
  [(s, path) => s.watch(path, 'data' as never), '{ recursive: true }'],
  [(s, path) => s.watch(path, () => {}, true as never), '{ recursive: true }'],
  [(s, path) => s.watch(path, { recursive: true } as never, (() => {}) as never), 'watch(path, listener, {'],
  [(s, path) => s.removeWatches(path, 'all' as never), 'children, data, any'],
];

/** Paths that no znode can have, behind that of one that is there, and why. */
const IMPOSSIBLE: Readonly<Record<string, string>> = {
  '/': 'ends with /',
  '//x': 'empty name',
  '/🐂': 'U+1F402',
  '/a\nb': 'U+000A',
  '/../x': 'relative name ..',
  '/./x': 'relative name .',
};

const ARGUMENTS: Record<string, Case> = {
  'options of the wrong type are rejected, and the error shows the expected form': async ({ session, base, open }) => {
    for (const [call, right] of FOREIGN_CALLS) {
      const said = await refusal(() => call(session, base));
      expect(said, String(call)).toMatch(/^BAD_ARGUMENTS not-done /);
      expect(said, String(call)).toContain(right);
    }
    expect(await refusal(() => open(3000 as never))).toMatch(/^BAD_OPTIONS not-done .*must be an object/);
    expect((await session.getData(base)).stat).toMatchObject({ version: 0, aversion: 0, numChildren: 0 });
  },
  'an unknown option or an undefined version is refused': async ({ session, base }) => {
    const znode = await session.getData(base);
    const calls: [() => unknown, string][] = [
      [() => session.setData(base, 'x', { version: undefined }), 'version is undefined'],
      [() => session.delete(base, { version: undefined }), 'version is undefined'],
      [() => session.setAcl(base, READ_ACL, { version: undefined }), 'version is undefined'],
      [() => session.multi([{ type: 'delete', path: base, version: undefined }]), 'version is undefined'],
      [() => session.multi([{ type: 'delete', path: base, data: 'x' } as never]), 'no option data'],
      [() => session.multiRead([{ type: 'getData', path: base, watch() {} } as never]), 'no option watch'],
      [() => session.multiRead([{ type: 'exists', path: base } as never]), 'unknown operation "exists"'],
      [() => session.setData(base, 'x', znode as never), '{ version: 3 }'],
      [() => session.setData(base, 'x', znode.stat), '{ version: 3 }'],
      [() => session.setData(base, 'x', session.exists(base) as never), 'not a promise'],
      [() => session.setData(base, 'x', new Map([['version', 7]]) as never), 'not a collection'],
      [() => session.deleteTree(base, { version: 7 } as never), 'no option version'],
      [() => session.createPath(`${base}/a/b`, '', { acls: READ_ACL } as never), 'the closest match is acl'],
      [() => session.close({ timeoutMs: 1 } as never), 'the closest match is timeout'],
    ];
    for (const [call, problem] of calls) {
      const said = await refusal(call);
      expect(said, String(call)).toMatch(/^BAD_ARGUMENTS not-done /);
      expect(said, String(call)).toContain(problem);
    }
    expect((await session.getData(base)).stat).toEqual(znode.stat);
  },
  'options may be null or undefined, and switch a watch or signal off': async ({ session, base }) => {
    await session.getData(base, { watch: false, signal: null, timeout: null } as never);
    await session.create(`${base}/e`, null, { mode: 'ephemeral', acl: undefined, retries: undefined } as never);
    await session.create(`${base}/p`, null, { mode: undefined });
    expect(await session.getEphemerals(base, null as never)).toEqual([`${base}/e`]);
    await session.delete(`${base}/p`, null as never);
  },
  'invalid paths are rejected with the reason': async ({ session, base }) => {
    const calls: ((path: string) => unknown)[] = [
      (path) => session.create(path, 'x'),
      (path) => session.delete(path),
      (path) => session.setData(path, 'x'),
      (path) => session.setAcl(path, OPEN_ACL),
      (path) => session.multi([{ type: 'check', path }]),
      (path) => session.exists(path),
      (path) => session.exists(path, { watch: () => {} }),
      (path) => session.getData(path),
      (path) => session.getChildren(path, { watch: () => {} }),
      (path) => session.getAllChildrenNumber(path),
      (path) => session.getAcl(path),
      (path) => session.watch(path),
      (path) => session.watch(path, () => {}, { recursive: true }),
      (path) => session.removeWatches(path),
    ];
    const paths = Object.entries(IMPOSSIBLE).map(([end, why]) => [base + end, why]);
    for (const [path, why] of [...paths, ['config', 'does not begin with /']]) {
      for (const call of calls) {
        const said = await refusal(() => call(path));
        expect(said, String(call)).toMatch(/^BAD_ARGUMENTS not-done /);
        expect(said, String(call)).toContain(why);
      }
    }
    const parts = await session.multiRead([
      { type: 'getData', path: `${base}/` },
      { type: 'getData', path: base },
    ]);
    expect(parts.map((part) => (part.type === 'error' ? part.error.code : part.type))).toEqual([
      'BAD_ARGUMENTS',
      'getData',
    ]);
    const none = await session.multiRead([{ type: 'getChildren', path: 'config' }]);
    expect(none).toMatchObject([{ type: 'error', error: { code: 'BAD_ARGUMENTS', path: 'config' } }]);
  },
  'a sequential name may be empty, and a prefix may end anywhere': async ({ session, base }) => {
    const { path } = await session.create(`${base}/`, null, { mode: 'ephemeralSequential' });
    expect(path).toBe(`${base}/0000000000`);
    expect(await session.getEphemerals(`${base}/`)).toEqual([path]);
    expect((await failureOf(session.getEphemerals('config'))).code).toBe('BAD_ARGUMENTS');
  },
};

const WATCHES: Record<string, Case> = {
  'a listener that throws or rejects is reported to listenerError, and does not affect the others': async ({
    session,
    base,
  }) => {
    const told: string[] = [];
    session.on('listenerError', (error, listener) => void told.push(`${(error as Error).message}: ${listener}`));
    const fail = (message: string) => (): never => {
      throw new Error(message);
    };
    const [stays, once] = [notes(), notes()];
    await session.getData(base, { watch: fail('a one-shot watch') });
    await session.getData(base, { watch: once });
    session.watch(base, fail('a watch'));
    session.watch(base, async () => fail('an async one')());
    session.watch(base, stays);
    await session.setData(base, 'x');
    await eventually('all are told', () => told.length === 3);
    expect(told.sort()).toEqual([
      `a one-shot watch: watch ${base}`,
      `a watch: watch ${base}`,
      `an async one: watch ${base}`,
    ]);
    expect([once.seen, stays.seen]).toEqual([[`dataChanged ${base}`], [`dataChanged ${base}`]]);
    expect((await session.getData(base)).text()).toBe('x');
  },
  'one-shot watches: each fires once, with the first change of its kind': async ({ session, other, base }) => {
    await session.create(`${base}/a`);
    const [data, absent, child, parent] = [notes(), notes(), notes(), notes()];
    await session.getData(`${base}/a`, { watch: data });
    await session.exists(`${base}/b`, { watch: absent });
    await session.getChildren(`${base}/a`, { watch: child });
    await session.getChildren(base, { watch: parent });
    await other.setData(`${base}/a`, '1');
    await other.setData(`${base}/a`, '2');
    await other.create(`${base}/b`);
    await other.create(`${base}/a/x`);
    await other.delete(`${base}/a/x`);
    await session.sync(base);
    expect([data.seen, absent.seen, child.seen, parent.seen]).toEqual([
      [`dataChanged ${base}/a`],
      [`created ${base}/b`],
      [`childrenChanged ${base}/a`],
      [`childrenChanged ${base}`],
    ]);
  },
  'one-shot watches: a callback is called once for an event, and none for a read that failed': async ({
    session,
    base,
  }) => {
    await session.create(`${base}/a`);
    const [all, failed] = [notes(), notes()];
    await Promise.all([1, 2].map(() => session.getData(`${base}/a`, { watch: all })));
    await session.getChildren(`${base}/a`, { watch: all });
    await session.getData(`${base}/b`, { watch: failed }).catch(() => null);
    await session.delete(`${base}/a`);
    await session.create(`${base}/b`);
    expect([all.seen, failed.seen]).toEqual([[`deleted ${base}/a`], []]);
  },
  'events arrive before the response that shows the change': async ({ session, base }) => {
    await session.create(`${base}/a`);
    const watch = notes();
    await session.getData(`${base}/a`, { watch });
    const seen = await session.setData(`${base}/a`, 'x').then(() => watch.seen.length);
    expect(seen).toBe(1);
  },
  'a persistent watch on one znode': async ({ session, other, base }) => {
    const watch = notes();
    const end = session.watch(`${base}/a`, watch);
    await session.sync(base);
    await other.create(`${base}/a`);
    await other.create(`${base}/a/x`);
    await other.setData(`${base}/a/x`, '1');
    await other.setData(`${base}/a`, '1');
    await other.delete(`${base}/a/x`);
    await other.delete(`${base}/a`);
    await session.sync(base);
    const kinds = ['created', 'childrenChanged', 'dataChanged', 'childrenChanged', 'deleted'];
    expect(watch.seen).toEqual(kinds.map((kind) => `${kind} ${base}/a`));
    end();
    await other.create(`${base}/a`);
    await session.sync(base);
    expect(watch.seen).toHaveLength(5);
  },
  'a persistent watch on a subtree': async ({ session, other, base }) => {
    const watch = notes();
    session.watch(base, watch, { recursive: true });
    await session.sync(base);
    await other.multi([
      { type: 'create', path: `${base}/a` },
      { type: 'create', path: `${base}/a/b` },
      { type: 'setData', path: `${base}/a/b`, data: 'x' },
      { type: 'setData', path: base, data: 'x' },
      { type: 'delete', path: `${base}/a/b` },
    ]);
    await session.sync(base);
    expect(watch.seen).toEqual([
      `created ${base}/a`,
      `created ${base}/a/b`,
      `dataChanged ${base}/a/b`,
      `dataChanged ${base}`,
      `deleted ${base}/a/b`,
    ]);
  },
  'watches of all kinds on one path all fire': async ({ session, other, base }) => {
    const [plain, recursive, data, child, later] = [notes(), notes(), notes(), notes(), notes()];
    await session.getData(base, { watch: data });
    const endPlain = session.watch(base, plain);
    const endRecursive = session.watch(base, recursive, { recursive: true });
    await session.getChildren(base, { watch: child });
    await other.create(`${base}/a`);
    await other.setData(base, 'x');
    await session.sync(base);
    const created = [`childrenChanged ${base}`, `dataChanged ${base}`];
    expect([plain.seen, recursive.seen]).toEqual([created, [`created ${base}/a`, `dataChanged ${base}`]]);
    expect([data.seen, child.seen]).toEqual([[`dataChanged ${base}`], [`childrenChanged ${base}`]]);
    endRecursive();
    await session.getData(base, { watch: later });
    await other.create(`${base}/b`);
    await session.sync(base);
    expect(plain.seen).toEqual([...created, `childrenChanged ${base}`]);
    endPlain();
    await other.setData(base, 'y');
    await session.sync(base);
    expect([plain.seen.length, recursive.seen.length, later.seen]).toEqual([3, 2, [`dataChanged ${base}`]]);
  },
  removeWatches: async ({ session, other, base }) => {
    const [data, child, stays] = [notes(), notes(), notes()];
    await session.getData(base, { watch: data });
    await session.getChildren(base, { watch: child });
    session.watch(base, stays);
    await session.removeWatches(base, 'data');
    expect((await failureOf(session.removeWatches(base, 'data'))).code).toBe('NO_WATCHER');
    await other.setData(base, 'x');
    await session.sync(base);
    expect([data.seen, stays.seen]).toEqual([[], [`dataChanged ${base}`]]);
    await session.removeWatches(base);
    expect((await failureOf(session.removeWatches(base))).code).toBe('NO_WATCHER');
    await other.create(`${base}/a`);
    await session.sync(base);
    expect([child.seen, stays.seen]).toEqual([[], [`dataChanged ${base}`]]);
  },
  'iterators: end by the signal, by leaving the loop and with the session': async ({ open, other, base }) => {
    const session = await open();
    const stop = new AbortController();
    const bySignal = session.watch(base, { signal: stop.signal });
    const byLeaving = session.watch(base, { recursive: true });
    const bySession = session.watch(base);
    await session.sync(base);
    await other.setData(base, 'x');
    await session.sync(base);
    stop.abort();
    for await (const event of byLeaving) {
      expect(event.type).toBe('dataChanged');
      break;
    }
    await session.close();
    const left: string[] = [];
    for await (const event of bySession) left.push(event.type);
    expect(left).toEqual(['dataChanged']);
    expect((await byLeaving.next()).done).toBe(true);
    expect((await bySignal.next()).done).toBe(true);
  },
};

const SUBTREES: Record<string, Case> = {
  'createPath creates the parents that are missing, in one transaction': async ({ session, other, base }) => {
    const path = `${base}/a/b/c`;
    const acl = [{ perms: 5, scheme: 'world', id: 'anyone' }];
    expect(await session.createPath(path, 'x', { mode: 'ephemeral', acl })).toEqual({ path });
    expect((await session.getData(path)).text()).toBe('x');
    expect((await session.getAcl(path)).acl).toEqual(acl);
    const stats = await Promise.all(
      [`${base}/a`, `${base}/a/b`, path].map((one) => other.sync().then(() => other.exists(one))),
    );
    expect(new Set(stats.map((stat) => String(stat?.czxid))).size).toBe(1);
    expect(stats.map((stat) => [stat?.dataLength, stat?.ephemeralOwner.isZero()])).toEqual([
      [0, true],
      [0, true],
      [1, false],
    ]);
    expect(await session.createPath(`${base}/s/`, null, { mode: 'persistentSequential' })).toEqual({
      path: `${base}/s/0000000000`,
    });
    expect(await failureOf(session.createPath(path))).toEqual({ code: 'NODE_EXISTS', outcome: 'not-done' });
    expect((await failureOf(session.createPath(`${path}/d/e`))).code).toBe('NO_CHILDREN_FOR_EPHEMERALS');
    expect((await failureOf(session.createPath(`${base}/new/x`, '', { acl: [] }))).code).toBe('INVALID_ACL');
    expect(await session.exists(`${base}/new`)).toBeNull();
  },
  'concurrent calls of createPath': async ({ session, other, base }) => {
    const names = Array.from({ length: 20 }, (_, k) => `${base}/p/q/${k}`);
    const made = await Promise.all(names.map((path, k) => (k % 2 === 0 ? session : other).createPath(path)));
    expect(made.map(({ path }) => path)).toEqual(names);
    const same = await Promise.allSettled([session, other, session].map((s) => s.createPath(`${base}/r/s`)));
    expect(same.map((one) => (one.status === 'fulfilled' ? 'created' : one.reason.code)).sort()).toEqual([
      'NODE_EXISTS',
      'NODE_EXISTS',
      'created',
    ]);
  },
  'deleteTree deletes the whole subtree, and is idempotent': async ({ session, other, base }) => {
    await Promise.all(Array.from({ length: 30 }, (_, k) => session.createPath(`${base}/t/${k % 5}/${k}/x`)));
    await session.create(`${base}/tt`);
    let deletions = 0;
    const zxids = new Set<string>();
    const end = session.watch(
      `${base}/t`,
      ({ type, zxid }) => type === 'deleted' && deletions++ && zxids.add(String(zxid)),
    );
    await Promise.all([session.deleteTree(`${base}/t`), other.deleteTree(`${base}/t`)]);
    await session.sync();
    end();
    expect(deletions).toBe(1);
    expect((await session.getChildren(base)).children).toEqual(['tt']);
    await session.deleteTree(`${base}/t`);
    expect((await failureOf(session.deleteTree('/'))).code).toBe('BAD_ARGUMENTS');
    expect((await failureOf(session.deleteTree(`${base}/`))).code).toBe('BAD_ARGUMENTS');
  },
  'deleteTree of more than one transaction, with its signal': async ({ session, base }) => {
    const create = (path: string) => ({ type: 'create', path }) as const;
    for (const folder of ['a', 'b', 'c'].map((name) => `${base}/t/${name}`)) {
      await session.createPath(folder);
      await session.multi(Array.from({ length: 900 }, (_, k) => create(`${folder}/${k}`)));
    }
    const stop = new AbortController();
    const end = session.watch(`${base}/t`, () => stop.abort(), { recursive: true });
    const { code, outcome } = await failureOf(session.deleteTree(`${base}/t`, { signal: stop.signal }));
    end();
    expect([code, outcome]).toEqual(['ABORTED', 'unknown']);
    expect(await session.getAllChildrenNumber(`${base}/t`)).toBeGreaterThan(0);
    await session.deleteTree(`${base}/t`);
    expect(await session.exists(`${base}/t`)).toBeNull();
    expect((await failureOf(session.deleteTree(base, { signal: stop.signal }))).outcome).toBe('not-done');
  },
};

const SETS: Record<string, Case> = {
  'set creates a znode with its parents, and then replaces its data': async ({ session, base }) => {
    const path = `${base}/a/b/c`;
    expect(await session.set(path, 'one')).toEqual({ created: true });
    expect((await session.getData(path)).stat.version).toBe(0);
    expect(await session.set(path, 'two', { mode: 'persistent' })).toEqual({ created: false });
    const znode = await session.getData(path);
    expect([znode.text(), znode.stat.version, znode.stat.ephemeralOwner.isZero()]).toEqual(['two', 1, true]);
    await session.set(`${base}/e`, null, { mode: 'ephemeral', acl: READ_ACL });
    expect(await session.getEphemerals(base)).toEqual([`${base}/e`]);
    expect(await refusal(() => session.set(`${base}/e`, 'x'))).toMatch(/^NO_AUTH not-done /);
    for (const options of [{ version: 0 }, { mode: 'persistentSequential' }, { timeout: -1 }, 3])
      expect(await refusal(() => session.set(path, '', options as never))).toMatch(/^BAD_ARGUMENTS not-done /);
  },
  'set refuses a mode or an owner that the znode lacks': async ({ session, other, base }) => {
    const modes = ['persistent', 'ephemeral'] as const;
    for (const mode of modes) await session.create(`${base}/${mode}`, 'old', { mode });
    await other.create(`${base}/foreign`, 'old', { mode: 'ephemeral' });
    for (const [name, mode] of [
      ['persistent', 'ephemeral'],
      ['persistent', 'container'],
      ['ephemeral', 'persistent'],
      ['foreign', 'ephemeral'],
    ] as const) {
      expect(await refusal(() => session.set(`${base}/${name}`, 'new', { mode }))).toMatch(/^NODE_EXISTS not-done /);
      expect((await session.getData(`${base}/${name}`)).text()).toBe('old');
    }
    for (const mode of modes) expect(await session.set(`${base}/${mode}`, 'new', { mode })).toEqual({ created: false });
    await other.close();
    expect(await session.set(`${base}/foreign`, 'new', { mode: 'ephemeral' })).toEqual({ created: true });
  },
  'set refuses an ACL that the znode lacks': async ({ open, base }) => {
    const owner = await open();
    await owner.addAuth('digest', 'owner:4f7a1c');
    await owner.create(`${base}/open`, 'old');
    expect(await refusal(() => owner.set(`${base}/open`, 'key', { acl: CREATOR_ALL_ACL }))).toMatch(
      /^NODE_EXISTS not-done /,
    );
    expect((await owner.getData(`${base}/open`)).text()).toBe('old');
    // Without ADMIN permission a client cannot see the hashes.
    const withoutAdmin = [{ perms: 3, scheme: 'auth', id: '' }, ...READ_ACL];
    for (const [name, acl] of Object.entries({ own: CREATOR_ALL_ACL, shared: withoutAdmin }))
      for (const created of [true, false])
        expect(await owner.set(`${base}/${name}`, 'key', { acl })).toEqual({ created });
    const writeOnly = { acl: [{ perms: 2, scheme: 'world', id: 'anyone' }] };
    await owner.set(`${base}/drop`, 'key', writeOnly);
    expect(await refusal(() => owner.set(`${base}/drop`, 'key', writeOnly))).toMatch(/^NO_AUTH not-done .*use setData/);
    const { acl } = await owner.getAcl(`${base}/own`);
    expect(await owner.set(`${base}/own`, 'key', { acl })).toEqual({ created: false });
    for (const wanted of [withoutAdmin, [{ ...acl[0], id: 'owner:another' }]])
      expect(await refusal(() => owner.set(`${base}/own`, 'key', { acl: wanted }))).toMatch(/^NODE_EXISTS /);
    expect(await refusal(() => owner.set(`${base}/shared`, 'key', { acl: withoutAdmin.slice(0, 1) }))).toMatch(
      /^NODE_EXISTS /,
    );
  },
  'sets that share a transaction are refused one by one': async ({ session, base }) => {
    const ephemeral = { mode: 'ephemeral' } as const;
    const outcomes = (sets: Promise<unknown>[]) =>
      Promise.all(
        sets.map((set) =>
          set.then(
            () => 'set',
            ({ code }) => code,
          ),
        ),
      );
    const set = (name: string, options?: object) => session.set(`${base}/${name}`, name, options);
    expect(await outcomes([set('a'), set('b'), set('a', ephemeral), set('c', ephemeral)])).toEqual([
      'set',
      'set',
      'NODE_EXISTS',
      'set',
    ]);
    expect(await outcomes([set('a'), set('d'), set('d', ephemeral), set('c', ephemeral)])).toEqual([
      'set',
      'set',
      'NODE_EXISTS',
      'set',
    ]);
    await Promise.all([set('a'), set('c', ephemeral), set('e', ephemeral)]);
    const [c, e] = await Promise.all(['c', 'e'].map((name) => session.exists(`${base}/${name}`)));
    expect(c!.mzxid).toEqual(e!.mzxid);
  },
  'concurrent first sets all succeed, each exactly once': async ({ session, other, base, open }) => {
    const sessions = [session, other, await open(), await open()];
    const path = `${base}/a/b/c`;
    const results = await Promise.all(Array.from({ length: 60 }, (_, i) => sessions[i % 4].set(path, String(i))));
    expect(results.filter(({ created }) => created)).toHaveLength(1);
    await session.sync();
    expect((await session.getData(path)).stat.version).toBe(59);
    await Promise.all(sessions.slice(2).map((one) => one.close()));
  },
  'sets keep the order of pipelined calls, and copy their data': async ({ session, base }) => {
    const [a, b] = [`${base}/x/a`, `${base}/y/b`];
    const bytes = new Uint8Array([50]);
    const settled: number[] = [];
    const calls: Promise<unknown>[] = [
      session.exists(a),
      session.set(a, '1'),
      session.getData(a),
      session.set(a, bytes),
      session.set(b, '3'),
      session.set(b, '4'),
      session.setData(a, bytes, { version: 1 }),
      session.getData(a),
      session.getData(b),
      session.delete(a),
      session.set(a, '5'),
      session.getData(a),
      session.close(),
    ];
    bytes[0] = 0;
    const results = await Promise.all(calls.map((call, i) => call.finally(() => settled.push(i))));
    expect(results[0]).toBeNull();
    expect([2, 7, 8, 11].map((i) => (results[i] as ZnodeData).text())).toEqual(['1', '2', '4', '5']);
    expect([1, 3, 4, 5, 10].map((i) => (results[i] as { created: boolean }).created)).toEqual([
      true,
      false,
      true,
      false,
      true,
    ]);
    expect(settled).toEqual([...calls.keys()]);
  },
  'waiting sets share a transaction, and one that is rejected fails alone': async ({ session, base }) => {
    const paths = Array.from({ length: 20 }, (_, i) => `${base}/p/${i}`);
    await Promise.all(paths.map((path) => session.set(path, 'x')));
    const stats = await Promise.all(paths.map((path) => session.exists(path)));
    expect(new Set(stats.map((stat) => String(stat!.czxid))).size).toBe(2);
    await session.setAcl(paths[5], READ_ACL);
    const results = await Promise.allSettled(paths.map((path) => session.set(path, 'y')));
    expect(results.flatMap((one) => (one.status === 'rejected' ? [one.reason.path] : []))).toEqual([paths[5]]);
    expect((await session.getData(paths[6])).stat.version).toBe(1);
  },
  'a set that is aborted while it waits is never sent': async ({ session, base }) => {
    const cancel = new AbortController();
    const first = session.set(`${base}/a`, '');
    const second = refusal(() => session.set(`${base}/b`, '', { signal: cancel.signal, timeout: 60_000 }));
    cancel.abort();
    expect(await second).toMatch(/^ABORTED not-done /);
    expect((await session.getChildren(base, { timeout: 60_000 })).children).toEqual(['a']);
    await first;
  },
};

const SESSIONS: Record<string, Case> = {
  'a wait for a one-shot watch ends when the session is lost': async ({ open, session, base }) => {
    const waiter = await open();
    const [lost, child] = [notes(), notes()];
    await waiter.exists(`${base}/none`, { watch: lost });
    await waiter.getChildren(base, { watch: child });
    await waiter.getData(base, { watch: child });
    let changed: (event: WatchEvent) => void = () => {};
    const change = new Promise<WatchEvent>((resolve) => {
      changed = resolve;
    });
    // Answered before the session is taken away: a read that fails leaves no watch.
    await waiter.exists(base, { watch: changed });
    // Its client may take the session back before it is closed: then once more.
    const end = async () => (await open({ resume: { id: waiter.id, password: waiter.password } })).close();
    while ((await end().catch((error: ZabError) => error.code)) !== 'SESSION_EXPIRED');
    expect(await within('the watch', change)).toMatchObject({ type: 'overflow', path: base });
    expect([lost.seen, child.seen]).toEqual([[`overflow ${base}/none`], [`overflow ${base}`]]);
    expect((await failureOf(waiter.getData(base))).code).toMatch(/SESSION_(EXPIRED|MOVED)/);
    expect((await failureOf(waiter.ready())).code).toMatch(/SESSION_(EXPIRED|MOVED)/);
    await session.setData(base, 'x');
    expect(child.seen).toHaveLength(1);
  },
  'close calls no watch': async ({ open, base }) => {
    const waiter = await open();
    const watch = notes();
    await waiter.getData(base, { watch });
    await waiter.close();
    expect(watch.seen).toEqual([]);
  },
  'ready: at once while connected, and never after close': async ({ open }) => {
    const session = await open();
    await session.ready();
    expect(await failureOf(session.ready({ signal: AbortSignal.abort() }))).toEqual({
      code: 'ABORTED',
      outcome: 'not-done',
    });
    const closed = session.close();
    expect((await failureOf(session.ready())).code).toBe('SESSION_EXPIRED');
    await closed;
    expect((await failureOf(session.ready())).code).toBe('SESSION_EXPIRED');
  },
  'close deletes the ephemeral znodes, and ends all calls': async ({ open, other, base }) => {
    const session = await open();
    await session.create(`${base}/e`, null, { mode: 'ephemeral' });
    const states: string[] = [];
    session.on('state', (state) => states.push(state));
    const before = session.setData(base, 'x');
    await Promise.all([session.close(), session.close()]);
    expect((await before).dataLength).toBe(1);
    expect([states, session.state]).toEqual([['closed'], 'closed']);
    await other.sync(base);
    expect(await other.exists(`${base}/e`)).toBeNull();
    expect(await failureOf(session.getData(base))).toEqual({ code: 'SESSION_EXPIRED', outcome: 'not-done' });
    expect(() => session.watch(base)).toThrow(/SESSION_EXPIRED/);
  },
  'a session can be resumed by its id and password': async ({ open, base }) => {
    const first = await open();
    await first.create(`${base}/e`, null, { mode: 'ephemeral' });
    const second = await open({ resume: { id: first.id, password: first.password } });
    expect([second.id.eq(first.id), second.password.length]).toEqual([true, 16]);
    // ZooKeeper's server does not say why it disconnects the first one, which then takes the session back.
    const owned = async (): Promise<string[]> =>
      second
        .getEphemerals(base)
        .catch((error) => (error.code === 'CONNECTION_LOSS' ? second.ready().then(owned) : Promise.reject(error)));
    expect(await owned()).toEqual([`${base}/e`]);
    await Promise.all([second.close(), first.close()]);
  },
  'a detached session resumes with its ephemeral znodes, from any stored form of its id and password': async ({
    open,
    other,
    base,
  }) => {
    let session = await open();
    const { id, password } = session;
    await session.create(`${base}/e`, 'x', { mode: 'ephemeral' });
    const saved = { id, password };
    const kept = [
      JSON.parse(JSON.stringify(saved)),
      structuredClone(saved),
      { id: id.toString(), password: [...password] },
      { id: `0x${id.toString(16)}`, password: JSON.parse(JSON.stringify(Buffer.from(password))) },
      { id: id.toBigInt(), password },
      { id: id.toSigned().toString(), password: Buffer.from(password) },
    ];
    for (const resume of kept) {
      const states: string[] = [];
      session.on('state', (state) => states.push(state));
      const write = session.setData(`${base}/e`, 'y');
      const leaving = session.detach();
      expect(await failureOf(session.getData(base))).toEqual({ code: 'SESSION_MOVED', outcome: 'not-done' });
      await Promise.all([leaving, session.detach(), session.close()]);
      expect((await write).dataLength).toBe(1);
      expect([states, session.state]).toEqual([['closed'], 'closed']);
      expect(() => session.watch(base)).toThrow(/SESSION_MOVED/);
      await other.sync();
      expect((await other.exists(`${base}/e`))?.ephemeralOwner.eq(id)).toBe(true);
      session = await open({ resume });
      expect(session.id.eq(id)).toBe(true);
    }
    expect(await session.getEphemerals(base)).toEqual([`${base}/e`]);
    // Without calls under way, and by the end of a block.
    await session.detach();
    await session[Symbol.asyncDispose]();
    expect((await other.exists(`${base}/e`))?.ephemeralOwner.eq(id)).toBe(true);
    await (await open({ resume: saved })).close();
  },
  'resume rejects a malformed id or password': async ({ session, open }) => {
    const { id, password } = session;
    const none = [
      { id: Number(id.toString()), password },
      { id: 'session', password },
      { id: '99999999999999999999', password },
      { id, password: 'text' },
      { id, password: { 0: 256 } },
      { id },
    ];
    for (const resume of none) {
      const call = open({ resume: resume as unknown as SessionOptions['resume'] });
      expect(await failureOf(call)).toEqual({ code: 'BAD_ARGUMENTS', outcome: 'not-done' });
    }
  },
  'no log shows the password': async ({ session }) => {
    session.on('state', () => {});
    const shown = { id: `0x${session.id.toString(16)}`, state: 'connected', timeout: session.timeout, readOnly: false };
    expect(JSON.parse(JSON.stringify(session))).toEqual(shown);
    expect(inspect(session)).toBe(inspect(shown));
  },
  'a nonexistent session cannot be resumed': async ({ session, open }) => {
    const wrong = { id: session.id.add(1), password: session.password };
    expect(await failureOf(open({ resume: wrong }))).toEqual({ code: 'SESSION_EXPIRED', outcome: 'not-done' });
    const gone = await open();
    await gone.close();
    expect((await failureOf(open({ resume: { id: gone.id, password: gone.password } }))).code).toBe('SESSION_EXPIRED');
  },
  'lastZxid covers what the session has read, written and been notified of': async ({ session, other, base }) => {
    const heard = notes();
    session.watch(base, heard);
    // The server has the watch before it answers what follows.
    await session.exists(base);
    const { mzxid } = await other.setData(base, 'x');
    await session.sync();
    expect(session.lastZxid.gte(mzxid)).toBe(true);
    expect(heard.seen).toEqual([`dataChanged ${base}`]);
    const { czxid } = (await session.create(`${base}/own`)).stat;
    expect(session.lastZxid.gte(czxid)).toBe(true);
  },
  signals: async ({ session, base }) => {
    const aborted = AbortSignal.abort();
    expect(await failureOf(session.getData(base, { signal: aborted }))).toEqual({
      code: 'ABORTED',
      outcome: 'not-done',
    });
    const stop = new AbortController();
    const write = failureOf(session.setData(base, 'x', { signal: stop.signal }));
    const read = failureOf(session.getData(base, { signal: stop.signal }));
    stop.abort();
    expect([await write, await read]).toEqual([
      { code: 'ABORTED', outcome: 'unknown' },
      { code: 'ABORTED', outcome: 'not-done' },
    ]);
    expect((await session.exists(base))?.version).toBe(1);
  },
  'the members can be read, and a change is refused where it is not enabled': async ({ session }) => {
    const { version, servers } = await session.getConfig();
    expect([version.isZero(), servers.every(({ id, host }) => Number.isInteger(id) && host !== '')]).toEqual([
      true,
      true,
    ]);
    expect(await refusal(() => session.reconfigure({ remove: [99] }))).toMatch(/^RECONFIG_DISABLED not-done /);
    expect(await refusal(() => session.reconfigure({ remove: 99 as never }))).toMatch(
      /^BAD_ARGUMENTS not-done .* lists$/,
    );
  },
  'Symbol.asyncDispose closes the session': async ({ open }) => {
    const session = await open();
    await session[Symbol.asyncDispose]();
    expect(session.state).toBe('closed');
  },
};

/** The behaviour that code written against `Session` may rely on, wherever the session comes from. */
export function sessionSuite(name: string, start: () => Promise<SuiteEnsemble>): void {
  describe(name, () => {
    let ensemble: SuiteEnsemble;
    let sessions: Session[] = [];
    let cases = 0;
    beforeAll(async () => {
      ensemble = await start();
      sessions = [await ensemble.open(), await ensemble.open()];
    });
    afterAll(async () => {
      for (const session of sessions) await session.close();
      await ensemble?.end();
    });

    for (const [title, run] of Object.entries({
      ...WRITES,
      ...READS,
      ...ARGUMENTS,
      ...WATCHES,
      ...SUBTREES,
      ...SETS,
      ...SESSIONS,
    })) {
      test(title, async () => {
        const base = `/case-${++cases}`;
        const [session, other] = await Promise.all([ensemble.open(), ensemble.open()]);
        await sessions[0].create(base);
        await run({ session, other, base, open: (options) => ensemble.open(options) });
        await Promise.all([session.close(), other.close()]);
      });
    }
  });
}
