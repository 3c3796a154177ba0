import { describe, expect, it, vi } from 'vitest';
import type { Session } from 'zab-ensemble';
import { Lock, MultiLock } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { ACTIVITIES } from '../support/activities.ts';

const refusal = (text: string): object => ({
  code: 'BAD_ARGUMENTS',
  outcome: 'not-done',
  message: expect.stringContaining(text),
});

async function started(): Promise<Simulator> {
  const sim = createSimulation({ seed: 1, servers: 1 });
  await sim.start();
  return sim;
}

describe.each(['in process', 'over the wire'])('the depth of a path %s', (place) => {
  const open = (sim: Simulator): Promise<Session> => (place === 'in process' ? sim.openSession(1) : sim.connect());

  it.each([
    { limit: 256, level: '/a' },
    { limit: 16, level: `/${'a'.repeat(4096)}` },
  ])('can be $limit and no more', async ({ limit, level }) => {
    const sim = await started();
    const session = await open(sim);
    const [deepest, tooDeep] = [level.repeat(limit), level.repeat(limit + 1)];
    const { lastZxid } = sim.node(1).tree;
    for (const call of [
      () => session.create(tooDeep),
      () => session.create(`${deepest}/`, '', { mode: 'ephemeralSequential' }),
      () => session.createPath(tooDeep),
      () => session.set(tooDeep, ''),
      () => session.multi([{ type: 'create', path: tooDeep }]),
    ])
      await expect(sim.run<unknown>(call)).rejects.toMatchObject(refusal(`the limit of ${limit} levels`));
    expect(sim.node(1).tree.lastZxid).toEqual(lastZxid);
    expect(await sim.run(session.set(deepest, ''))).toEqual({ created: true });
  });

  it('does not limit the calls for a znode that might exist', async () => {
    const sim = await started();
    const [session, path] = [await open(sim), '/a'.repeat(300)];
    for (const call of [() => session.getData(path), () => session.setData(path, ''), () => session.delete(path)])
      await expect(sim.run<unknown>(call)).rejects.toMatchObject({ code: 'NO_NODE' });
    await sim.run(session.deleteTree(path));
  });

  const READERS = ['Observer', 'mirrorTree', 'Group', 'ServiceDiscovery', 'holdZnode'];
  it.each(Object.keys(ACTIVITIES).filter((name) => !READERS.includes(name)))(
    'is checked before %s creates anything or reads each ancestor',
    async (name) => {
      const sim = await started();
      const source = await open(sim);
      const exists = vi.spyOn(source, 'exists');
      const [{ clock }, { signal }, { nodeCount }] = [sim.machine(1), new AbortController(), sim.node(1).tree];
      const part = { source, clock, signal, label: 'one', path: '/a'.repeat(1000), work: async () => {} };
      await expect(sim.run(() => ACTIVITIES[name](part as never))).rejects.toMatchObject(refusal('256 levels'));
      expect(sim.node(1).tree.nodeCount).toBe(nodeCount);
      expect(exists.mock.calls.length).toBeLessThan(10);
    },
  );
});

it('the leader counts the levels of a chroot, which a client does not', async () => {
  const sim = await started();
  const chroot = '/a'.repeat(256);
  await sim.run(sim.node(1).session.createPath(chroot));
  const session = await sim.connect({ chroot });
  await expect(sim.run(session.create('/b'))).rejects.toMatchObject({ code: 'BAD_ARGUMENTS', outcome: 'not-done' });
});

it('a MultiLock refuses more than 5,000 paths', async () => {
  const session = await (await started()).openSession(1);
  const paths = Array.from({ length: 5001 }, (_, i) => `/many/${i}`);
  expect(() => new MultiLock(session, paths)).toThrow(expect.objectContaining(refusal('the limit of 5000')));
});

it('a waiting MultiLock starts over when one of its znodes is deleted', async () => {
  const sim = await started();
  const [session, { tree }] = [await sim.openSession(1), sim.node(1)];
  const hold = await sim.run(new Lock(session, '/z').acquire());
  const acquiring = new MultiLock(session, ['/x', '/y', '/z']).acquire();
  await sim.until(() => tree.getChildren('/z')?.length === 2);
  const [first] = tree.getChildren('/x')!;
  await sim.run(session.delete(`/x/${first}`));
  await sim.until(() => tree.getChildren('/x')?.length === 1);
  await sim.run(hold.release());
  expect((await sim.run(acquiring)).tokens.size).toBe(3);
});
