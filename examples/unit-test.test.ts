import { afterEach, beforeEach, expect, test } from 'vitest';
import type { Session } from 'zab-ensemble';
import { createTestEnsemble, type TestEnsemble } from 'zab-ensemble/testing';

/*
 * Unit tests for distributed logic, with a whole ensemble in the test's process and a network that the test can
 * partition. Run with `npx vitest run examples`.
 */

/** The logic under test: workers claim jobs from a shared list, and each job goes to exactly one of them. */
async function claim(session: Session, job: string, worker: string): Promise<boolean> {
  try {
    await session.create(`/jobs/${job}/owner`, worker, { mode: 'ephemeral' });
    return true;
  } catch (error) {
    if ((error as { code?: string }).code === 'NODE_EXISTS') return false;
    throw error;
  }
}

const JOBS = Array.from({ length: 20 }, (_, i) => `job-${i}`);

let ensemble: TestEnsemble;

beforeEach(async () => {
  ensemble = await createTestEnsemble();
  const [{ session }] = ensemble.nodes;
  await session.create('/jobs');
  await Promise.all(JOBS.map((job) => session.create(`/jobs/${job}`)));
});

afterEach(() => ensemble.close());

test('each job is claimed once, however many workers want it', async () => {
  const claims = await Promise.all(
    ensemble.nodes.map(async (node) => {
      const won = await Promise.all(JOBS.map((job) => claim(node.session, job, `worker-${node.id}`)));
      return JOBS.filter((_, i) => won[i]);
    }),
  );
  expect(claims.flat().sort()).toEqual([...JOBS].sort());
});

test('a partitioned worker claims nothing, and the others continue', async () => {
  const [alone, other] = await ensemble.followers();
  const cutOff = await alone.openSession(); // its calls fail without a quorum, where those of node.session wait
  await ensemble.isolate(alone.id);

  expect(await claim(other.session, 'job-0', 'worker-there')).toBe(true);
  await expect(claim(cutOff, 'job-1', 'worker-alone')).rejects.toMatchObject({ code: 'CONNECTION_LOSS' });
  expect(alone.tree.exists('/jobs/job-0/owner')).toBeUndefined();

  await ensemble.heal();
  expect(alone.tree.getData('/jobs/job-0/owner')?.text()).toBe('worker-there');
});

test('the jobs of a worker whose session expires are released', async () => {
  const [first, second] = ensemble.nodes.map((node) => node.session);
  expect(await claim(first, 'job-0', 'worker-1')).toBe(true);
  expect(await claim(second, 'job-0', 'worker-2')).toBe(false);
  await ensemble.expire(first.id);
  expect(await claim(second, 'job-0', 'worker-2')).toBe(true);
});
