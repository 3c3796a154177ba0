import { afterEach, expect, test } from 'vitest';
import { connect, createEnsembleNode, type EnsembleNode, type Session, ZabError } from '../../../src/index.ts';
import { transfer } from '../../system/procedures/bank.ts';
import type { ApacheMember, OurMember } from './members.ts';
import { MixedEnsemble } from './mixed.ts';

/* Procedures in an ensemble with Apache's servers. */

let ensemble: MixedEnsemble;
const nodes: EnsembleNode[] = [];
afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
  await ensemble.end();
});

/** A replica in this process: functions can't be given to another one. */
async function startHere({ options: { logFile: _, configVersion: __, ...options } }: OurMember): Promise<EnsembleNode> {
  const node = createEnsembleNode({ ...options, procedures: { transfer } });
  nodes.push(node);
  await node.start();
  return node;
}

const sessionAt = ({ clientPort }: { clientPort: number }): Promise<Session> => connect(`127.0.0.1:${clientPort}`);

/** A call that must be refused, between two writes that succeed. */
async function mustRefuse(session: Session, who: string): Promise<void> {
  let ended = 0;
  session.on('state', () => ended++);
  const path = `/beside-${who}`;
  const before = session.create(path);
  const call = session.call('transfer', { from: 'a', to: 'b', amount: 1 }).catch((error: unknown) => error);
  const after = session.setData(path, 'after', { version: 0 });
  await Promise.all([before, after]);
  const error = await call;
  expect(error).toBeInstanceOf(ZabError);
  expect(error).toMatchObject({ code: 'UNIMPLEMENTED', outcome: 'not-done' });
  expect((error as ZabError).message).toMatch(/procedure transfer cannot be called: .* Apache ZooKeeper/);
  expect([session.state, ended]).toEqual(['connected', 0]);
}

test('an Apache leader rejects a call without side effects', async () => {
  ensemble = await MixedEnsemble.make({ servers: 'aao' });
  const { apaches, ours } = ensemble;
  await Promise.all(apaches.map((member) => member.start()));
  const leader = (await ensemble.settled(apaches)) as ApacheMember;
  const node = await startHere(ours[0]);
  const sessions = {
    inside: await node.openSession(),
    port: await sessionAt(ours[0]),
    one: await sessionAt(apaches[0]),
    two: await sessionAt(apaches[1]),
  };
  for (const [who, session] of Object.entries(sessions)) await mustRefuse(session, who);
  expect(leader.log()).toContain('Invalid path procedure:transfer');
  for (const session of Object.values(sessions)) await session.close();
  await ensemble.equalTrees();
});

test('Apache followers apply the writes of procedures, and replay them from their logs', async () => {
  ensemble = await MixedEnsemble.make({ servers: 'aoo' });
  const { apaches, ours } = ensemble;
  const [follower, leader] = await Promise.all(ours.map(startHere));
  expect(leader.role).toBe('leading');
  await apaches[0].start();
  await ensemble.settled();
  const setup = await leader.openSession();
  for (const path of ['/bank', '/bank/a', '/bank/b']) await setup.create(path, '100');
  await setup.close();

  const sessions = [
    await leader.openSession(),
    await follower.openSession(),
    await sessionAt(ours[0]),
    await sessionAt(ours[1]),
  ];
  for (let round = 0; round < 20; round++) {
    const [from, to] = round % 2 === 0 ? ['a', 'b'] : ['b', 'a'];
    await Promise.all(sessions.map((session) => session.call('transfer', { from, to, amount: 7 + round })));
    await expect(sessions[round % 4].call('missing')).rejects.toThrow(
      `UNIMPLEMENTED: procedure missing is not registered on the leader, server ${leader.id}`,
    );
    await expect(sessions[round % 4].call('transfer')).rejects.toMatchObject({
      code: 'SYSTEM_ERROR',
      procedure: 'transfer',
    });
  }
  // Its server knows nothing of the procedure's answer.
  const beside = await sessionAt(apaches[0]);
  await mustRefuse(beside, 'apache');
  for (const session of [...sessions, beside]) await session.close();
  const balances = (await ensemble.equalTrees()).get('/bank/a');
  expect(balances).toBeDefined();

  await apaches[0].kill();
  await apaches[0].start();
  await ensemble.settled();
  expect((await ensemble.equalTrees()).get('/bank/a')).toEqual(balances);
});
