import { expect, test, vi } from 'vitest';
import { MemoryAccount } from '../../../../src/base/util/memory-account.ts';
import { RequestLimiter } from '../../../../src/server/client-port/request-limiter.ts';
import { createSimulation } from '../../../../src/testing/simulator.ts';

test.each([
  ['one write', 1],
  ['pipelined writes', 5],
])('more clients than globalOutstandingLimit stay connected, each with %s', async (_, writes) => {
  // One at a time, a write of every client would take longer than a session lasts.
  const sim = createSimulation({
    seed: 1,
    diskLatency: [40, 40],
    ensemble: { tickTime: 500, globalOutstandingLimit: 1 },
  });
  await sim.start();
  const sessions = [];
  for (let i = 0; i < 40; i++) sessions.push(await sim.connect({ servers: [1], timeout: 1000 }));
  await sessions[0].create('/n');

  await Promise.all(sessions.flatMap((session) => Array.from({ length: writes }, () => session.setData('/n', 'x'))));

  expect(sim.node(1).tree.exists('/n')?.version).toBe(40 * writes);
});

test('a connection resumes after its last reply, while others keep the port at its limit', () => {
  const deferred = [];
  const limiter = new RequestLimiter({ defer: (task) => deferred.push(task) }, 1, new MemoryAccount());
  const [busy, answered] = [1, 2].map(() => ({ queued: 1, resume: vi.fn() }));
  for (const connection of [busy, answered]) {
    limiter.enter(100);
    limiter.wait(connection);
  }

  answered.queued = 0;
  limiter.leave(100);
  for (const task of deferred) task();

  expect(limiter.isFull).toBe(true);
  expect(answered.resume).toHaveBeenCalledOnce();
  expect(busy.resume).not.toHaveBeenCalled();
  // A session cannot expire while its connection counts as waiting.
  expect(limiter.isWaiting(answered)).toBe(false);
});
