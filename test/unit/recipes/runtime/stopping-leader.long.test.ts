import { expect, test } from 'vitest';
import { int, SharedMap } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';

/* A leader that is stopped ends its watches at once, but still answers the calls in flight. */

async function outcomeOfStopAfter(ms: number, source: string, threadLatency?: [number, number]) {
  using sim = createSimulation({ seed: 1, threadLatency, latency: [1, 1], diskLatency: [0.1, 0.1] });
  await sim.start();
  let outcome: unknown;
  sim.spawn(sim.leader, async ({ node, sleep }) => {
    const map = await SharedMap.open(source === 'node' ? node : node.session, '/map', { codec: int });
    await map.set('key', 1);
    void sleep(ms).then(() => node.stop());
    outcome = await map.set('key', 2).then(
      () => map.get('key'),
      (error) => error.outcome,
    );
  });
  await sim.until(() => outcome !== undefined);
  return outcome;
}

test.for([
  ['node', undefined],
  ['node', [0.1, 0.2]],
  ['session', undefined],
])('a map on a %s resolves only a write that it shows, with a thread of %j', async ([source, threadLatency]) => {
  const outcomes = new Set();
  for (const ms of [0.5, 1, 2, 20]) outcomes.add(await outcomeOfStopAfter(ms, source, threadLatency));
  expect([...outcomes]).toEqual(['unknown', 2]);
});
