import Long from 'long';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { MultiOp } from '../../../../src/base/model/records.ts';
import { octetsFromText } from '../../../../src/base/util/bytes.ts';
import { digestId } from '../../../../src/index.ts';
import { readMultiResults } from '../../../../src/io/wire/client-replies.ts';
import { JuteReader } from '../../../../src/io/wire/jute.ts';
import { bodyOf, bytesOf, type RawClient, type RawEvent } from '../../../compatibility/interop/raw.ts';
import { ok, PortRig } from './rig.ts';

/* Where the client port answers as ZooKeeper's later versions do, and not as 3.8.0. */

const OPEN = [{ perms: 31, scheme: 'world', id: 'anyone' }];
const ALICES = [{ perms: 31, scheme: 'digest', id: digestId('alice:secret') }];
const create = (path: string, acl = OPEN, flags = 0) => ({ op: 1, path, data: null, acl, flags, ttl: 0 }) as const;
const alice = { op: 100, type: 0, scheme: 'digest', auth: Buffer.from('alice:secret') } as const;
const exists = (path: string, watch = false) => ({ op: 3, path, watch }) as const;

let rig: PortRig;
let leader: number;
let follower: number;
beforeAll(async () => {
  rig = await PortRig.start({ voters: 3, tickTime: 200 });
  const roles = await rig.roles();
  leader = roles.leader.id;
  follower = roles.others[0].id;
});
afterAll(() => rig.end());

const events = (client: RawClient): RawEvent[] => client.frames.filter((frame) => frame.kind === 'event');

it('exists reveals nothing about a znode that the client cannot read (ZOOKEEPER-2590)', async () => {
  const [stranger, friend] = [await rig.client(follower), await rig.client(follower)];
  ok(await friend.call(alice));
  ok(await friend.call(create('/hers', ALICES)));
  ok(await stranger.call({ op: 9, path: '/' }));
  expect(await stranger.call(exists('/hers', true))).toMatchObject({ err: -102, body: new Uint8Array(0) });
  // No watch was left.
  expect((await stranger.call({ op: 17, path: '/hers', kind: 3 })).err).toBe(-121);
  expect(ok(await friend.call(exists('/hers'))).body).toHaveLength(68);
  expect((await stranger.call(exists('/not-there'))).err).toBe(-101);
});

it('an in-process session sees no more than a client', async () => {
  const friend = await rig.client(follower);
  ok(await friend.call(alice));
  ok(await friend.call(create('/secret', ALICES)));
  const session = await rig.node(follower).openSession();
  await session.sync();
  await expect(session.exists('/secret')).rejects.toMatchObject({ code: 'NO_AUTH' });
  await session.addAuth('digest', 'alice:secret');
  expect(await session.exists('/secret')).toMatchObject({ version: 0 });
  await session.close();
});

it('an event has the zxid of its change, and none if it reports a missed change', async () => {
  const client = await rig.client(follower);
  const since = (await client.call(exists('/e', true))).zxid;
  const made = ok(await client.call(create('/e')));
  const [event] = events(client);
  expect(event).toMatchObject({ type: 1, path: '/e' });
  expect(event.zxid.toString()).toBe(made.zxid.toString());
  client.frames.length = 0;
  const lists = { data: [], exist: ['/e'], child: [], persistent: [], persistentRecursive: [] };
  ok(await client.call({ op: 101, since, lists }));
  expect(events(client)).toMatchObject([{ type: 1, path: '/e', zxid: Long.MAX_UNSIGNED_VALUE }]);
});

it('missed changes of a znode that the client cannot read are not reported', async () => {
  const [stranger, friend] = [await rig.client(follower), await rig.client(follower)];
  ok(await friend.call(alice));
  ok(await friend.call(create('/kept', ALICES)));
  for (const client of [stranger, friend]) {
    ok(await client.call({ op: 9, path: '/' }));
    const lists = {
      data: ['/kept', '/gone'],
      exist: ['/kept'],
      child: ['/kept'],
      persistent: [],
      persistentRecursive: [],
    };
    ok(await client.call({ op: 101, since: Long.UZERO, lists }));
  }
  expect(events(stranger).map(({ type, path }) => `${type} ${path}`)).toEqual(['2 /gone']);
  expect(events(friend).map(({ type, path }) => `${type} ${path}`)).toEqual([
    '3 /kept',
    '2 /gone',
    '1 /kept',
    '4 /kept',
  ]);
});

it.each(['leader', 'follower'])(
  'at a %s: a create2 in a multi is answered with its Stat (ZOOKEEPER-4026)',
  async (role) => {
    const client = await rig.client(role === 'leader' ? leader : follower);
    const ops: MultiOp[] = [
      create(`/m-${role}`),
      { ...create(`/m-${role}/2`), op: 15 },
      { op: 5, path: `/m-${role}/2`, data: octetsFromText('x'), version: 0 },
    ];
    const results = readMultiResults(new JuteReader(ok(await client.call({ op: 14, ops })).body));
    expect(results).toMatchObject([
      { type: 1, path: `/m-${role}`, stat: null },
      // The Stat at creation: the next operation has changed it since.
      { type: 15, path: `/m-${role}/2`, stat: { version: 0, dataLength: 0 } },
      { type: 5, stat: { version: 1, dataLength: 1 } },
    ]);
    const failed = readMultiResults(new JuteReader(ok(await client.call({ op: 14, ops })).body));
    expect(failed.map(({ err }) => err)).toEqual([-110, -2, -2]);
  },
);

it.each(['leader', 'follower'])('on a %s: a malformed write does not reach the leader', async (role) => {
  const client = await rig.client(role === 'leader' ? leader : follower);
  const before = ok(await client.call(create(`/before-${role}`))).zxid;
  const cut = bodyOf(create('/cut')).subarray(0, 5);
  const wrongPart = bytesOf((w) => {
    w.int(9);
    w.bool(false);
    w.int(-1);
    w.string('/');
  });
  const bad = [1, 2, 5, 7, 14, 15, 16, 19, 21].map((op) => client.send(op, cut));
  const answers = await Promise.all([...bad, client.send(14, wrongPart)]);
  expect(answers.map((answer) => answer !== 'closed' && answer.err)).toEqual(answers.map(() => -5));
  // Nothing was logged, unlike for a write that a leader refuses.
  const after = ok(await client.call(create(`/after-${role}`))).zxid;
  expect(after.sub(before).toNumber()).toBe(1);
});

it('a close is accepted from a server that the session has moved away from', async () => {
  const first = await rig.client(leader);
  ok(await first.call(create('/moved', OPEN, 1)));
  const second = await rig.client(follower, { sessionId: first.sessionId, password: first.password });
  ok(await second.ping());
  ok(await first.call({ op: -11 }));
  await second.closed;
  const late = await rig.dial(follower);
  expect(await late.hello({ sessionId: first.sessionId, password: first.password })).toMatchObject({ timeout: 0 });
  expect(rig.node(follower).tree.exists('/moved')).toBeUndefined();
});

it('a client that requests SASL learns that it is unavailable, and can continue', async () => {
  const client = await rig.client(follower);
  const answer = await client.send(
    102,
    bytesOf((w) => w.bytes(new Uint8Array(0))),
  );
  // A null token and no zxid: what Apache ZooKeeper 3.8.0 says without a JAAS file.
  expect(answer).toMatchObject({ err: 0, zxid: Long.UZERO, body: Uint8Array.of(255, 255, 255, 255) });
  ok(await client.ping());
  expect(rig.log.some((line) => line.includes('requested SASL'))).toBe(true);
});
