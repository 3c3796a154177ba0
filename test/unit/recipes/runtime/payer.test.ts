import { AsyncResource } from 'node:async_hooks';
import { expect, test } from 'vitest';
import { Queue, text } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { currentPayer } from '../../../../src/client/session/announcements.ts';

test('a job pays for the writes in its async context only until it ends', async () => {
  using sim = createSimulation({ seed: 1, servers: 1 });
  await sim.start();
  const queue = new Queue(await sim.openSession(1), '/queue', { codec: text });
  await sim.run(queue.put('a'));
  const [during, later] = await sim.run(queue.run(() => [currentPayer(), AsyncResource.bind(currentPayer)] as const));
  expect(during?.path).toMatch(/^\/queue\//);
  expect(later()).toBeUndefined();
});
