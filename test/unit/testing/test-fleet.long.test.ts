import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../../../src/index.ts';
import { voterIds } from '../../../src/operations/fleet/policy.ts';
import { Lock } from '../../../src/recipes/index.ts';
import { createTestEnsemble, type TestEnsemble, type TestEnsembleOptions } from '../../../src/testing/index.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { sample, some } from '../../support/thorough.ts';

async function start(options?: TestEnsembleOptions) {
  const ensemble = await createTestEnsemble({ fleet: true, ...options });
  onTestFinished(() => ensemble.close());
  return ensemble;
}

const votersOf = async (ensemble: TestEnsemble) => voterIds((await ensemble.leader()).members.servers);

test.for([
  [{ size: 1 }, 1],
  [{ size: 2 }, 2],
  [{ size: 5 }, 3],
  [{ size: 5, fleet: { voters: 5 } }, 5],
] as const)('%j has %i voters', async ([options, voters]) => {
  const ensemble = await start(options);
  expect(await votersOf(ensemble)).toHaveLength(voters);
  expect(ensemble.nodes.filter(({ serving }) => serving)).toHaveLength(options.size);
  expect((await ensemble.leader()).metrics().failuresTolerated).toBe((voters - 1) >> 1);
});

test.for([{ observers: 1 }, { fleet: { voters: 5 } }, { fleet: { voters: 0 } }, { fleet: 'yes' }])(
  'refuses %j',
  (options) => expect(start(options as TestEnsembleOptions)).rejects.toMatchObject({ code: 'BAD_OPTIONS' }),
);

test('a call waits for a quorum', async () => {
  const ensemble = await start();
  const session = await ensemble.node(1).openSession({ timeout: 40_000 });
  await ensemble.stop(2);
  await ensemble.isolate(3);
  await expect(ensemble.leader()).rejects.toMatchObject({ code: 'CONNECTION_LOSS' });
  await Promise.all([session.create('/a'), ensemble.restart(2)]);
  await ensemble.heal();
  expect(ensemble.node(3).tree.exists('/a')).toBeDefined();
});

test.for(sample(['stop', 'isolate', 'shutdown'] as const, 3))(
  'spares replace two leaders after %s, which return',
  async (how) => {
    const ensemble = await start({ size: 5, clientPorts: true });
    const gone = [];
    while (gone.length < 2) {
      const leader = await ensemble.leader();
      gone.push(leader.id);
      await (how === 'shutdown' ? leader.shutdown({ timeout: 60_000 }) : ensemble[how](leader.id));
      // A shutdown passes the vote on before the node stops.
      expect(voterIds(leader.members.servers).includes(leader.id)).toBe(how !== 'shutdown');
    }
    expect([...gone, ...(await votersOf(ensemble))].sort()).toEqual([1, 2, 3, 4, 5]);
    const client = await connect(ensemble.connectString);
    await client.create('/a');
    await client.close();
    for (const id of gone) await (how === 'isolate' ? ensemble.heal() : ensemble.restart(id));
    expect((await ensemble.leader()).members.servers).toHaveLength(5);
    for (const id of gone) expect(ensemble.node(id).tree.exists('/a')).toBeDefined();
  },
);

test('an expiry ends a hold, and node.session continues', async () => {
  const ensemble = await start({ size: 4 });
  const { session } = ensemble.node(4);
  const hold = await new Lock(session, '/lock').acquire();
  await ensemble.expire(session.id);
  expect(hold.lost.aborted).toBe(true);
  expect((await new Lock(session, '/lock').acquire()).token.greaterThan(hold.token)).toBe(true);
});

test.for(
  some(
    [[3, 3]],
    [
      [3, 1],
      [5, 3],
      [6, 5],
    ],
  ),
)('%i instances with %i voters settle after each of many faults', async ([size, voters]) => {
  const ensemble = await start({ size, fleet: { voters } });
  const chance = new Chance(size, 'faults');
  for (let i = 0; i < 12; i++)
    await ensemble[chance.pick(['stop', 'restart', 'isolate', 'heal'] as const)](chance.between(1, size));
  await ensemble.heal();
  for (const { id, role } of ensemble.nodes) if (role === 'stopped') await ensemble.restart(id);
  expect(ensemble.nodes.filter(({ serving }) => serving)).toHaveLength(size);
});
