import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { Op } from '../../../../src/base/model/codes.ts';
import { type AuditEntry, connect, OPEN_ACL, ZabError } from '../../../../src/index.ts';
import { eventually } from '../../../support/waiting.ts';
import { PortRig } from './rig.ts';

/* The lines are those of Apache ZooKeeper: test/compatibility/interop/audit.test.ts. */

let rig: PortRig;
const told = new Map<number, AuditEntry[]>();
beforeAll(async () => {
  rig = await PortRig.start({ voters: 3 });
  for (const id of [1, 2, 3]) {
    await rig.stop(id);
    await rig.start(id, {
      audit: (_, entry) => told.set(id, [...(told.get(id) ?? []), entry]),
      environment: () => [['user.name', 'zab']],
    });
  }
  await rig.roles();
});
beforeEach(() => told.clear());
afterAll(() => rig.end());

const changes = (id: number) =>
  told.get(id)?.map(({ user, operation, znode, result }) => [user, operation, znode, result].join(' '));

test('each change is audited by the server of its session, and ephemeral cleanup by all servers', async () => {
  const { leader, others } = await rig.roles();
  for (const { id } of [leader, others[0]]) {
    const auth = [{ scheme: 'digest', credential: 'alice:secret' }];
    const session = await connect(`127.0.0.1:${rig.port(id)}`, { auth });
    await session.create(`/e${id}`, 'x', { mode: 'ephemeral' });
    await expect(session.delete('/none')).rejects.toThrow();
    await session.close();
    await rig.converge();
    const end = `zab ephemeralZNodeDeletionOnSessionCloseOrExpire /e${id} success`;
    for (const node of [leader, ...others]) {
      const own = [`127.0.0.1,alice create /e${id} success`, '127.0.0.1,alice delete /none failure'];
      expect(changes(node.id)).toEqual(node.id === id ? [...own, end] : [end]);
    }
    told.clear();
  }
});

test('in-process sessions are audited too, even with many concurrent calls', async () => {
  const { others } = await rig.roles();
  const [node] = others;
  await using session = await node.openSession();
  await Promise.all(Array.from({ length: 50 }, (_, i) => session.create(`/p${i}`)));
  expect(changes(node.id)).toEqual(Array.from({ length: 50 }, (_, i) => `127.0.0.1 create /p${i} success`));
});

test('a write whose client has disconnected is audited when it is applied', async () => {
  const { leader, others } = await rig.roles();
  const { id } = others[0];
  const client = await rig.client(id);
  rig.network.cut(id, leader.id, { stall: true, oneWay: true });
  const answer = client.call({ op: Op.create, path: '/left', data: null, acl: OPEN_ACL, flags: 0, ttl: 0 });
  answer.catch(() => {});
  await eventually('the write is under way', () => rig.node(id).metrics().clientRequestsUnderWay === 1);
  await client.drop();
  await eventually('its client has left', () => rig.node(id).metrics().clientConnections === 0);
  rig.network.heal();
  await eventually('the line', () => changes(id)?.includes('127.0.0.1 create /left success') === true);
});

test('a malformed request is not audited', async () => {
  const client = await rig.client(1);
  expect(await client.send(Op.setAcl, new Uint8Array(2))).toMatchObject({ err: -5 });
  expect(told.size).toBe(0);
});

test('without a function the lines go to the logger', async () => {
  const alone = await PortRig.start({ voters: 1, audit: true });
  await alone.end();
  expect(alone.log.filter((line) => line.includes('operation='))).toEqual([
    expect.stringMatching(/ info user=<NA>\toperation=serverStart\tresult=success$/),
    expect.stringMatching(/ info user=<NA>\toperation=serverStop\tresult=invoked$/),
  ]);
});

test('the option must be a function or true', () => {
  expect(() => rig.make(1, { audit: 'file' as never })).toThrow(ZabError);
});
