import { afterEach, expect, test, vi } from 'vitest';
import { Lock, Queue, Schedule, SharedMap, text } from '../../../src/recipes/index.ts';
import { createTestEnsemble } from '../../../src/testing/index.ts';
import { eventually } from '../../support/waiting.ts';

const DAY = 86_400_000;

afterEach(() => void vi.useRealTimers());

test('the next write of a test fleet has the time that the test has set, without a warning', async () => {
  const lines: string[] = [];
  await using ensemble = await createTestEnsemble({ fleet: true, logger: (_level, line) => void lines.push(line) });
  const { session } = await ensemble.leader();
  await session.create('/a');
  for (const days of [1, 2, 0]) {
    vi.setSystemTime(Date.UTC(2100, 0, 1) + days * DAY);
    expect((await session.setData('/a', '')).mtime).toBe(Date.now());
  }
  expect(lines.filter((line) => line.includes('clock skew'))).toEqual([]);
});

test("a skipped day ends the backoff of a schedule's run", async () => {
  await using ensemble = await createTestEnsemble(1);
  const schedule = new Schedule(ensemble.node(1).session, '/schedule', { every: 50, attempts: 2, backoff: () => DAY });
  const attempts: number[] = [];
  schedule.on('failed', () => {}).on('missed', () => {});
  void schedule.run((_run, attempt) => {
    if (attempts.push(attempt) === 1) throw new Error('refused');
  });
  await eventually('the backoff', async () => (await schedule.lastRun())?.status === 'retrying');
  vi.setSystemTime(Date.now() + DAY);
  await eventually('the second attempt', () => attempts.length > 1);
  expect(attempts.slice(0, 2)).toEqual([1, 2]);
});

test('under fake timers, a skipped day ends a ttl, a delay and a backoff and starts a run, but ends no hold', async () => {
  vi.useFakeTimers({ now: Date.UTC(2100, 0, 1, 12) });
  await using ensemble = await createTestEnsemble({ fleet: true });
  const node = ensemble.node(1);
  const seen: string[] = [];
  const hold = await new Lock(node.session, '/lock').acquire();
  const map = await SharedMap.open(node, '/map', { codec: text });
  await map.set('day', '', { ttl: DAY });
  await map.set('week', '', { ttl: 7 * DAY });
  const schedule = new Schedule(node.session, '/schedule', { cron: '0 6,9 * * *' });
  void schedule.run(({ due }) => void seen.push(due.toISOString()));
  const queue = new Queue(node.session, '/queue', { codec: text });
  await queue.put('day', { delay: DAY });
  await queue.put('week', { delay: 7 * DAY });
  await queue.put('retried');
  queue.on('failed', () => {});
  void queue.work(
    ({ value }, attempt) => {
      if (value === 'retried' && attempt === 1) throw new Error('refused');
      seen.push(value);
    },
    { backoff: () => DAY },
  );
  await eventually('the backoff', async () => (await queue.counts()).delayed === 3);
  await eventually('the first due time', () => node.tree.exists('/schedule/last'));

  vi.setSystemTime(Date.now() + DAY);
  await eventually('everything that is due', () => seen.length === 3 && !map.has('day'));
  expect(seen.sort()).toEqual(['2100-01-02T09:00:00.000Z', 'day', 'retried']);
  expect((await schedule.history()).map(({ status }) => status)).toContain('missed');
  expect([map.has('week'), hold.signal.aborted]).toEqual([true, false]);
});
