import { afterAll, beforeAll, expect, test } from 'vitest';
import { connect, type Session } from 'zab-ensemble';
import { Queue, Schedule, text } from 'zab-ensemble/recipes';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually } from '../../../support/waiting.ts';
import { allServe, apacheAlone, type RunningEnsemble } from '../matrix/servers.ts';
import { buildRelease } from '../release-build.ts';

/* Release 0.3.0, which knows neither outcomes nor ids, shares a schedule and a queue with this version. */

type Release = typeof import('zab-ensemble') & typeof import('zab-ensemble/recipes');

const WAIT = { timeout: 30_000 };
const EVERY = 100;

const dir = temporaryDirectory('earlier');
let ensemble: RunningEnsemble;
let old: Release;
let session: Session;
let oldSession: Session;

beforeAll(async () => {
  old = await buildRelease<Release>(dir, 'bc18f75c', ['src/index.ts', 'src/recipes/index.ts']);
  ensemble = await apacheAlone(dir);
  await allServe(ensemble.servers);
  session = await connect(`127.0.0.1:${ensemble.ports[0]}`, { timeout: 30_000 });
  oldSession = await old.connect(`127.0.0.1:${ensemble.ports[0]}`, { timeout: 30_000 });
});

afterAll(async () => {
  await Promise.all([session?.close(), oldSession?.close()]);
  await ensemble?.stop();
});

test('the releases take turns at a schedule, and the history has no gap and no false outcome', async () => {
  const schedule = new Schedule(session, '/job', { every: EVERY, keep: 100 });
  const earlier = new old.Schedule(oldSession, '/job', { every: EVERY });
  const ran = new Map<number, Schedule>();
  for (const runner of [schedule, earlier, schedule, earlier, schedule]) {
    const [leaving, goal] = [new AbortController(), ran.size + 3];
    const job = ({ due }: { due: Date }): void => {
      expect(ran.has(+due)).toBe(false);
      ran.set(+due, runner);
    };
    const running = runner.run(job, { signal: leaving.signal });
    await eventually('more runs', () => ran.size >= goal, WAIT);
    leaving.abort();
    await running;
  }
  const runs = (await schedule.history()).reverse();
  expect(runs.slice(1).map(({ due }) => +due)).toEqual(runs.slice(0, -1).map(({ lastDue }) => +lastDue + EVERY));
  for (const [time, runner] of ran) {
    const run = runs.find(({ due, lastDue }) => +due <= time && time <= +lastDue);
    expect(run?.status).toBe(runner === schedule ? 'done' : 'unknown');
  }
});

test('the earlier release takes elements with ids in order, and frees an id when it completes or moves one', async () => {
  const queue = new Queue(session, '/queue', { codec: text, limit: 10 });
  const earlier = new old.Queue(oldSession, '/queue', { codec: old.text, limit: 10 });
  await earlier.put('a');
  await queue.put('b', { id: 'b' });
  await earlier.put('c');
  await queue.put('d', { id: 'd', keepId: 600_000 });
  await queue.put('e', { id: 'e' });
  const deliveries = await earlier.takeAll(10);
  expect(deliveries.map(({ value }) => value)).toEqual(['a', 'b', 'c', 'd', 'e']);
  expect([await queue.put('x', { id: 'b' }), await queue.remove('b')]).toEqual([false, false]);
  await Promise.all(deliveries.map((one) => (one.value === 'e' ? one.release({ delay: 600_000 }) : one.done())));
  expect(await Promise.all(['b', 'd', 'e'].map((id) => queue.put('x', { id })))).toEqual([true, false, true]);
  expect(await earlier.counts()).toEqual({ entries: 2, taken: 0, delayed: 1, setAside: 0 });
});
