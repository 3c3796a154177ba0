import { expect, it } from 'vitest';
import * as recipes from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';

const codec = recipes.text;
/** The arguments after the session. */
const ARGUMENTS = {
  Barrier: ['/p'],
  CountdownLatch: ['/p', 1],
  Counter: ['/p'],
  DoubleBarrier: ['/p', 2],
  Election: ['/p'],
  Group: ['/p'],
  IdAllocator: ['/p'],
  Lock: ['/p'],
  MultiLock: [['/p']],
  Partitioner: ['/p', ['a']],
  Queue: ['/p', { codec }],
  ReadWriteLock: ['/p'],
  Registration: ['/p'],
  Schedule: ['/p', { every: 1000 }],
  Semaphore: ['/p', 1],
  ServiceDiscovery: ['/p'],
  SharedValue: ['/p', { codec, initial: '' }],
};

it('tells the caller to pass node.session to a recipe that was given a node', async () => {
  const sim = createSimulation({ seed: 1 });
  await sim.start();
  for (const [name, rest] of Object.entries(ARGUMENTS)) {
    const construct = () => Reflect.construct(Reflect.get(recipes, name), [sim.node(1), ...rest]);
    expect.soft(construct, name).toThrow('not a node: pass node.session');
  }
  await sim.close();
});
