import { expect, test } from 'vitest';
import { finale } from '../../../src/testing/explore/finale.ts';
import { bring, create, isPacket, names, stage } from './kit.ts';

/* What `stop()` of a leader does for the others, and for the calls under way. */

const outcomeOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'done',
    ({ code, outcome }: { code: string; outcome: string }) => `${code} ${outcome}`,
  );

test('a stopping leader completes the calls in flight and accepts no more, and another leads immediately', async () => {
  const { sim } = stage({ seed: 1 });
  await bring(sim, 1, 2, 3);
  const old = sim.leader as number;
  const session = await sim.openSession(old, { timeout: 30_000 });
  const other = await sim.openSession((old % 3) + 1, { timeout: 30_000 });
  const since = sim.now;
  const underWay = ['/a', '/b'].map((path) => outcomeOf(session.create(path)));
  const stopped = sim.stop(old, { node: true });
  const late = outcomeOf(session.create('/late'));
  expect(await sim.run(Promise.all([...underWay, late]))).toEqual(['done', 'done', 'NODE_STOPPED not-done']);
  await stopped;
  await sim.until(() => sim.leader !== undefined);
  await other.ready();
  await create(other, '/c');
  expect(sim.now - since).toBeLessThan(sim.tickTime / 10);
  sim.restart(old);
  await finale(sim);
  expect(names(sim, old)).toEqual(['a', 'b', 'c']);
});

test('a leader whose followers do not answer is stopped after a tick', async () => {
  const { sim } = stage({ seed: 2 });
  await bring(sim, 1, 2, 3);
  const old = sim.leader as number;
  const session = await sim.openSession(old);
  sim.filterSends((from, _to, message) => from === old || !isPacket(message, 'ACK', 'PING'));
  const call = outcomeOf(session.create('/a'));
  const since = sim.now;
  await sim.stop(old, { node: true });
  expect(await sim.run(call)).toBe('NODE_STOPPED unknown');
  expect(sim.now - since).toBeLessThan(2 * sim.tickTime);
  sim.filterSends(null);
  sim.restart(old);
  await finale(sim);
});
