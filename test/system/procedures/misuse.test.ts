import { inspect } from 'node:util';
import { afterEach, expect, it } from 'vitest';
import { connect, type EnsembleNode, type Session } from '../../../src/index.ts';
import { createTestEnsemble } from '../../../src/testing/index.ts';
import { failureOf } from '../ensemble/client.ts';
import { Rig } from '../ensemble/rig.ts';

let rig: Rig;
afterEach(() => rig?.stopAll());

it('a procedure that uses its own node fails, and the ensemble continues', async () => {
  rig = new Rig({ voters: 3 });
  const refused: Promise<unknown>[] = [];
  const sessions = new Map<EnsembleNode, Session>();
  const misuse = (node: () => EnsembleNode) => (tx) => {
    const session = sessions.get(node())!;
    const asked = [
      session.create('/inside'),
      session.sync(),
      node().sync(),
      node().openSession(),
      node().openSession({ resume: session }),
    ];
    refused.push(...asked.map(failureOf));
    tx.create('/outside');
  };
  await Promise.all(rig.servers.map(({ id }) => rig.start(id, { procedures: { misuse: misuse(() => rig.node(id)) } })));
  const { leader, others } = await rig.roles();
  for (const node of [leader, ...others]) sessions.set(node, await node.openSession());

  for (const session of sessions.values()) {
    const before = session.create('/before');
    const call = failureOf(session.call('misuse'));
    const after = session.delete('/before');
    await Promise.all([before, after]);
    expect(await call).toEqual({ code: 'SYSTEM_ERROR', outcome: 'not-done' });
  }
  expect(await Promise.all(refused)).toEqual(refused.map(() => ({ code: 'CONNECTION_LOSS', outcome: 'not-done' })));
  expect(refused).toHaveLength(15);
  await rig.converge();
  expect(leader.tree.getChildren('/')).toEqual(['zookeeper']);
});

it('the logger gets the stack of a procedure that throws, and a network client does not', async () => {
  const lines = [];
  const readOwner = (tx) => tx.getData('/owner').text();
  const logger = (level, _, fields) => fields?.procedure && lines.push([level, fields.stack]);
  await using ensemble = await createTestEnsemble({ procedures: { readOwner }, logger, clientPorts: true });
  await using client = await connect(ensemble.connectString);
  const error = await client.call('readOwner').catch((thrown) => thrown);
  expect(lines).toEqual([['warn', expect.stringMatching(/^TypeError: .*\n +at readOwner .*misuse.test.ts:\d+/)]]);
  expect(error.code).toBe('SYSTEM_ERROR');
  expect(inspect(error)).not.toContain('at readOwner');
});

it('a leader without the procedure refuses it by name', async () => {
  rig = new Rig({ voters: 3 });
  await Promise.all(rig.servers.map(({ id }) => rig.start(id, { procedures: { [`only${id}`]: () => {} } })));
  const { leader, others } = await rig.roles();
  const session = await others[0].openSession();
  await expect(session.call(`only${others[0].id}`)).rejects.toThrow(
    `UNIMPLEMENTED: procedure only${others[0].id} is not registered on the leader, server ${leader.id}`,
  );
  expect(await session.call(`only${leader.id}`)).toEqual({ results: [], result: undefined, zxid: expect.anything() });
});

it('arguments that are expensive to parse fail their call before the procedure runs', async () => {
  rig = new Rig({ voters: 1 });
  let calls = 0;
  await rig.start(1, { procedures: { count: () => ({ result: ++calls }) } });
  const session = await (await rig.roles()).leader.openSession();
  const nested = (depth: number): unknown => JSON.parse('['.repeat(depth) + ']'.repeat(depth));
  await expect(session.call('count', nested(1001))).rejects.toThrow(/^BAD_ARGUMENTS.*1000 levels of nesting/);
  // Another client need not check its arguments.
  let checks = 1;
  const unchecked = { toJSON: () => (checks-- > 0 ? 0 : nested(1001)) };
  for (const [args, excess] of [
    [unchecked, '1000 levels of nesting'],
    [Array(50_000).fill([]), '50000 lists and objects'],
    [{ ...Array(50_001).fill(0) }, '50000 different keys'],
  ] as const) {
    const refusal = { code: 'SYSTEM_ERROR', outcome: 'not-done', message: expect.stringContaining(excess) };
    await expect(session.call('count', args)).rejects.toMatchObject(refusal);
  }
  expect((await session.call('count', [nested(999), Array(300_000).fill(0)])).result).toBe(1);
});
