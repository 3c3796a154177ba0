import { expect, it } from 'vitest';
import { Lock, MultiLock, SharedValue, text } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';

it('the largest MultiLock can be aborted at its last lock, and can fence a write', async () => {
  const sim = createSimulation({ seed: 1, servers: 1 });
  await sim.start();
  const [session, { tree }] = [await sim.openSession(1), sim.node(1)];
  const paths = Array.from({ length: 4999 }, (_, i) => `/accounts/${i}`);
  const lock = new MultiLock(session, [...paths, '/last']);
  const last = await sim.run(new Lock(session, '/last').acquire());
  const controller = new AbortController();
  const outcome = lock.acquire({ signal: controller.signal }).catch(({ code }) => code);
  await sim.until(() => tree.getChildren('/last')?.length === 2, 600_000);
  controller.abort();
  expect(await sim.run(outcome)).toBe('ABORTED');
  await sim.until(() => tree.getChildren('/last')?.length === 1);
  await sim.run(last.release());
  const value = new SharedValue(session, '/value', { codec: text, initial: '' });
  await sim.run(lock.run((fence) => value.set('written', { fence })));
  expect(paths.flatMap((path) => tree.getChildren(path) ?? [])).toEqual([]);
});
