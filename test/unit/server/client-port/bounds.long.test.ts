import { afterEach, expect, it } from 'vitest';
import { octetsFromText } from '../../../../src/base/util/bytes.ts';
import { bodyOf, type RawClient } from '../../../compatibility/interop/raw.ts';
import { sample } from '../../../support/thorough.ts';
import { eventually } from '../../../support/waiting.ts';
import { HostileRig } from './hostile/rig.ts';
import { ok, PortRig } from './rig.ts';

/* Small requests that ask for a lot: what a server does for one client is bounded, and nobody else notices. */

const OPEN = [{ perms: 31, scheme: 'world', id: 'anyone' }];
const create = (path: string, text = '') =>
  ({ op: 1, path, data: octetsFromText(text), acl: OPEN, flags: 0, ttl: 0 }) as const;
const auth = (credential: string) => ({ op: 100, type: 0, scheme: 'digest', auth: Buffer.from(credential) }) as const;
const LARGE = 'x'.repeat(500_000);

let rig: PortRig;
afterEach(() => rig.end());

const proves = (client: RawClient, credential: string) => client.send(100, bodyOf(auth(credential)), -4);

it('a multiRead response is limited to a few megabytes', async () => {
  rig = await PortRig.start({ voters: 1, maxSessionTimeout: 60_000 });
  const client = await rig.client();
  ok(await client.call(create('/large', LARGE)));
  for (let i = 0; i < 300; i++) ok(await client.call(create(`/large/${'n'.repeat(1000)}${i}`)));
  const data = (count: number) => client.call({ op: 22, ops: new Array(count).fill({ op: 4, path: '/large' }) });
  const children = (count: number) => client.call({ op: 22, ops: new Array(count).fill({ op: 8, path: '/large' }) });
  ok(await data(30));
  ok(await children(50));
  expect((await data(40)).err).toBe(-8);
  expect((await data(40_000)).err).toBe(-8);
  expect((await children(40_000)).err).toBe(-8);
});

it('buffering is bounded for responses to reads that are pipelined after a write', async () => {
  rig = await PortRig.start({ voters: 1, maxSessionTimeout: 60_000 });
  const [greedy, other] = [await rig.client(), await rig.client()];
  ok(await greedy.call(create('/large')));
  greedy.pause();
  const write = greedy.call({ op: 5, path: '/large', data: octetsFromText(LARGE), version: -1 });
  write.catch(() => {});
  for (let i = 0; i < 5000; i++) greedy.call({ op: 4, path: '/large', watch: false }).catch(() => {});
  await eventually('responses are waiting', () => rig.node(1).metrics().clientBytesToSend > 1e6);
  ok(await other.call({ op: 4, path: '/large', watch: false }));
  expect(rig.node(1).metrics().clientBytesToSend).toBeLessThan(4e6);
  expect(rig.node(1).metrics().clientConnections).toBe(2);
});

it('a flood of listings after a write is answered completely, in batches', async () => {
  rig = await PortRig.start({ voters: 1, maxSessionTimeout: 60_000 });
  const client = await rig.client();
  ok(await client.call(create('/dir')));
  await Promise.all(Array.from({ length: 100 }, (_, i) => client.call(create(`/dir/${'n'.repeat(1000)}${i}`))));
  // All at once they would be 100 MB, which ends a connection.
  const calls = [
    client.call(create('/dir/last')),
    ...Array.from({ length: 1000 }, () => client.call({ op: 8, path: '/dir', watch: false })),
  ];
  expect((await Promise.all(calls)).filter(({ err }) => err === 0)).toHaveLength(1001);
});

const read = { op: 4, path: '/large', watch: false } as const;
it.each(
  sample(
    [
      ['reads after a write', LARGE, create('/other'), read],
      ['reads after a sync', LARGE, { op: 9, path: '/' }, read],
      [
        'reads after the write of their data',
        '',
        { op: 5, path: '/large', data: octetsFromText(LARGE), version: -1 },
        read,
      ],
      ['multiReads after a write', LARGE, create('/other'), { op: 22, ops: new Array(10).fill(read) }],
    ],
    3,
  ),
)('a flood of large %s is answered completely', async (_, text, first, repeated) => {
  rig = await PortRig.start({ voters: 3, maxSessionTimeout: 60_000 });
  const client = await rig.client();
  ok(await client.call(create('/large', text)));
  const requests = [first, ...new Array(150 / (repeated.ops?.length ?? 1)).fill(repeated)];
  const errors = await Promise.all(requests.map(async (request) => (await client.call(request)).err));
  expect(new Set(errors)).toEqual(new Set([0]));
});

it('unread responses are bounded across all clients', async () => {
  rig = await PortRig.start({ voters: 1, maxSessionTimeout: 60_000 });
  const other = await rig.client();
  ok(await other.call(create('/large', LARGE)));
  let most = 0;
  // Each client alone is within the limit: a response of 15 MB to a read after a write.
  for (let i = 0; i < 24; i++) {
    const greedy = await rig.client();
    greedy.pause();
    greedy.call({ op: 5, path: '/large', data: octetsFromText(LARGE), version: -1 }).catch(() => {});
    greedy.call({ op: 22, ops: new Array(30).fill(read) }).catch(() => {});
    await eventually('its write is answered', () => (rig.node(1).tree.exists('/large')?.version ?? 0) > i);
    most = Math.max(most, rig.node(1).metrics().clientBytesToSend);
  }
  expect(most).toBeGreaterThan(200e6);
  expect(most).toBeLessThan(290e6);
  ok(await other.call({ op: 4, path: '/large', watch: false }));
});

it('the identities of a connection are limited in number and size', async () => {
  rig = await HostileRig.create();
  const { leader, others } = await rig.roles();
  for (const { id } of [leader, ...others]) {
    const client = await rig.client(id);
    for (let i = 1; i < 100; i++) ok(await proves(client, `user${i}:x`));
    // A duplicate identity does not count.
    ok(await proves(client, 'user1:x'));
    ok(await client.call(create(`/a${id}`)));
    expect(await proves(client, 'one too many:x')).toMatchObject({ err: -115 });
    await client.closed;
    const long = await rig.client(id);
    ok(await proves(long, `${'u'.repeat(9000)}:x`));
    ok(await long.call(create(`/b${id}`)));
    expect(await proves(long, `${'v'.repeat(1000)}:x`)).toMatchObject({ err: -115 });
  }
});

it('expanding identities cannot grow an ACL beyond the transaction size limit', async () => {
  rig = await HostileRig.create();
  const { leader, others } = await rig.roles();
  const epoch = leader.epoch;
  for (const { id } of [leader, ...others]) {
    const client = await rig.client(id);
    for (let i = 1; i < 100; i++) ok(await proves(client, `user${i}:x`));
    const list = (count: number) => Array.from({ length: count }, (_, perms) => ({ perms, scheme: 'auth', id: '' }));
    const op = { op: 1, data: null, flags: 0, ttl: 0 } as const;
    ok(await client.call({ ...op, path: `/few${id}`, acl: list(30) }));
    expect((await client.call({ ...op, path: `/many${id}`, acl: list(30_000) })).err).toBe(-114);
    expect((await client.call({ op: 7, path: `/few${id}`, acl: list(30_000), version: -1 })).err).toBe(-114);
    const ops = Array.from({ length: 10_000 }, (_, i) => ({ ...op, path: `/part${id}-${i}`, acl: list(1) }));
    ok(await client.call({ op: 14, ops }));
    expect((await client.call({ op: 3, path: `/part${id}-0`, watch: false })).err).toBe(-101);
  }
  await rig.converge();
  expect(rig.leader()?.epoch).toBe(epoch);
});
