import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  type Acl,
  CREATOR_ALL_ACL,
  connect,
  digestId,
  type MultiOperation,
  OPEN_ACL,
  Perms,
  type Procedure,
  type Session,
  type ZabError,
} from '../../../src/index.ts';
import { PortRig } from '../../unit/server/client-port/rig.ts';
import { failureOf } from '../ensemble/client.ts';
import { run } from './run.ts';

/* By default, a procedure may do what its caller may do at the client port, and no more. */

const READS = ['getData', 'exists', 'getChildren', 'getAcl', 'getAllChildrenNumber'] as const;
type Read = (typeof READS)[number];

let runs = 0;
const procedures: Record<string, Procedure> = {
  // A result cannot have the `Long`s of a Stat.
  read: (tree, { read, path }: { read: Read; path: string }) => ({
    result: JSON.parse(JSON.stringify(tree[read](path))),
  }),
  walk: (tree, path: string) => ({ result: [...tree.walk(path)].map(([at]) => at) }),
  attempt: (tree, path: string) => {
    try {
      return { result: tree.getData(path)?.text() };
    } catch (error) {
      return { result: (error as ZabError).code };
    }
  },
  run: (tx, operations: MultiOperation[]) => {
    runs++;
    run(tx, operations);
  },
};

const user = (name: string, perms: number): Acl => ({ perms, scheme: 'digest', id: digestId(`${name}:pw`) });
const PERMS = [0, Perms.READ, Perms.WRITE, Perms.CREATE, Perms.DELETE, Perms.ADMIN, Perms.ALL];

let rig: PortRig;
let root: Session;
const sessions: Session[] = [];

async function open(name: string | null, defaultAcl?: readonly Acl[]): Promise<Session> {
  const { others } = await rig.roles();
  const auth = name === null ? [] : [{ scheme: 'digest', credential: `${name}:pw` }];
  sessions.push(await connect(`127.0.0.1:${rig.port(others[0].id)}`, { auth, defaultAcl }));
  return sessions.at(-1)!;
}

beforeAll(async () => {
  rig = await PortRig.start({
    voters: 3,
    procedures,
    superDigest: digestId('super:pw'),
  });
  root = await open('super');
  for (const perms of PERMS) {
    await root.create(`/p${perms}`, 'data', { acl: [user('alice', perms), user('owner', Perms.ALL)] });
    await root.create(`/p${perms}/closed`, '', { acl: [user('owner', Perms.ALL)] });
  }
});
afterAll(async () => {
  await Promise.all(sessions.map((session) => session.close()));
  await rig.end();
});

const outcomeOf = (call: Promise<unknown>): Promise<unknown> =>
  call.then(
    (value) => JSON.parse(JSON.stringify(value)),
    ({ code, path, outcome }: ZabError) => ({ code, path, outcome }),
  );

describe.each([
  ['an anonymous caller', null, 0],
  ['another user', 'mallory', 0],
  ['a user with some permissions', 'alice', 11],
  ['the super user', 'super', 35],
])('%s', (_who, name, permitted) => {
  test('reads what the client port shows', async () => {
    const session = await open(name);
    let answers = 0;
    for (const path of PERMS.map((perms) => `/p${perms}`)) {
      for (const read of READS) {
        const direct = session[read](path).then((value) => {
          answers++;
          return read === 'getChildren' ? (value as { children: string[] }).children : value;
        });
        const expected = await outcomeOf(direct);
        expect(
          await outcomeOf(session.call('read', { read, path }).then(({ result }) => result)),
          `${read} ${path}`,
        ).toEqual(expected);
      }
    }
    expect(answers).toBe(permitted);
  });

  test('writes what the client port accepts', async () => {
    const session = await open(name);
    for (const path of PERMS.map((perms) => `/p${perms}`)) {
      const writes: MultiOperation[] = [
        { type: 'setData', path, data: '' },
        { type: 'create', path: `${path}/new` },
        { type: 'delete', path: `${path}/closed` },
      ];
      for (const write of writes) {
        // The second operation fails, so nothing changes.
        const operations: MultiOperation[] = [write, { type: 'create', path: '/zookeeper' }];
        expect(await outcomeOf(session.call('run', operations))).toEqual(await outcomeOf(session.multi(operations)));
      }
    }
  });
});

test('a walk is refused at the first znode that the caller may not read', async () => {
  const alice = await open('alice');
  await expect(alice.call('walk', '/p31')).rejects.toThrow(
    'NO_AUTH (-102): /p31/closed: the caller of procedure walk has no permission to read it',
  );
  expect((await root.call('walk', '/p31')).result).toEqual(['/p31', '/p31/closed']);
});

test('a procedure can catch the refusal of a read', async () => {
  expect((await (await open(null)).call('attempt', '/p31')).result).toBe('NO_AUTH');
});

test('an ACL counts as soon as it is proposed', async () => {
  const { leader } = await rig.roles();
  await using session = await leader.openSession();
  await session.create('/closing', 'data');
  const [, { result }] = await Promise.all([
    session.setAcl('/closing', [user('owner', Perms.ALL)]),
    session.call('attempt', '/closing'),
  ]);
  expect(result).toBe('NO_AUTH');
});

test("a create that names no ACL gets the caller's default", async () => {
  const { leader } = await rig.roles();
  await using local = await leader.openSession({ defaultAcl: CREATOR_ALL_ACL });
  await local.addAuth('digest', 'alice:pw');
  for (const [i, session] of [local, await open('alice', CREATOR_ALL_ACL)].entries()) {
    await session.call('run', [
      { type: 'create', path: `/default${i}` },
      { type: 'create', path: `/named${i}`, acl: OPEN_ACL },
    ]);
    expect((await session.getAcl(`/default${i}`)).acl).toEqual([user('alice', Perms.ALL)]);
    expect((await session.getAcl(`/named${i}`)).acl).toEqual(OPEN_ACL);
  }
});

test('a hard quota holds for all operations of a call together', async () => {
  await root.create('/q');
  await root.createPath('/zookeeper/quota/q/zookeeper_limits', 'count=-1,bytes=-1=;byteHardLimit=10;countHardLimit=3');
  await root.create('/zookeeper/quota/q/zookeeper_stats', 'count=0,bytes=0');
  const creates = (count: number, data: string): MultiOperation[] =>
    Array.from({ length: count }, (_, i) => ({ type: 'create', path: `/q/${i}`, data }));
  await expect(root.call('run', creates(50, ''))).rejects.toMatchObject({ code: 'QUOTA_EXCEEDED', path: '/q/2' });
  await expect(root.call('run', creates(2, '123456'))).rejects.toMatchObject({ code: 'QUOTA_EXCEEDED', path: '/q/1' });
  await root.call('run', creates(2, '12345'));
  expect((await root.getData('/zookeeper/quota/q/zookeeper_stats')).text()).toBe('count=3,bytes=10');
});

test('no procedure runs for a client without the required authentication', async () => {
  const strict = await PortRig.start({ voters: 1, procedures, enforceAuthSchemes: ['digest'] });
  const address = `127.0.0.1:${strict.port(1)}`;
  const [anonymous, alice] = [
    await connect(address),
    await connect(address, { auth: [{ scheme: 'digest', credential: 'alice:pw' }] }),
  ];
  runs = 0;
  expect(await failureOf(anonymous.call('run', []))).toMatchObject({ code: 'AUTH_FAILED' });
  await alice.call('run', []);
  expect(runs).toBe(1);
  await Promise.all([anonymous.close(), alice.close()]);
  await strict.end();
});
