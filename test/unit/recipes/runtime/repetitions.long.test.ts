import { describe, expect, it, onTestFinished } from 'vitest';
import { ZabError } from 'zab-ensemble';
import { type Delivery, type KeptSession, Queue, Schedule, text, type WorkOptions } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { thorough } from '../../../support/thorough.ts';

const NO_SPACE = new ZabError('QUOTA_EXCEEDED', 'QUOTA_EXCEEDED: there is no space', 'not-done');

async function started() {
  const sim = createSimulation({ seed: 4, servers: 1 });
  onTestFinished(() => sim.close());
  await sim.start();
  const sleep = (ms: number) => new Promise<void>((resolve) => void sim.clock.setTimer(ms, resolve));
  return { sim, sleep };
}

/** A worker whose jobs take 10 ms, and are refused for space if `isRefused` says so. */
async function working(isRefused: (value: string) => boolean | Promise<boolean>, options?: WorkOptions) {
  const { sim, sleep } = await started();
  const queue = new Queue(await sim.openSession(1), '/jobs', { codec: text }).on('failed', () => {});
  const runs: { value: string; at: number; beside: number }[] = [];
  const done: string[] = [];
  let running = 0;
  const handle = async ({ value }: Delivery<string>): Promise<void> => {
    runs.push({ value, at: sim.now, beside: running++ });
    await sleep(10);
    running--;
    if (await isRefused(value)) throw NO_SPACE;
    done.push(value);
  };
  void queue.work(handle, { attempts: 2, ...options });
  const put = (count: number) => sim.run(queue.putAll(Array.from({ length: count }, (_, i) => `${i}`)));
  const gapsOf = (value: string): number[] => gaps(runs.filter((run) => run.value === value).map(({ at }) => at));
  return { sim, queue, runs, done, put, gapsOf };
}

/** The times between runs, in whole seconds. */
const gaps = (times: readonly number[]): number[] => times.slice(1).map((at, i) => Math.round((at - times[i]) / 1000));

describe('a refusal for space', () => {
  it('prolongs the backoff of its own job up to five minutes, while other jobs succeed', async () => {
    let wasRefused = false;
    const isRefused = (value: string) => value === 'large' || (value === 'once' && !wasRefused && (wasRefused = true));
    const { sim, queue, gapsOf } = await working(isRefused, { backoff: () => 16_000 });
    await sim.run(queue.put('large'));
    for (let i = 0; i < 115; i++) {
      await sim.run(queue.put(i === 50 ? 'once' : 'small'));
      await sim.advance(10_000);
    }
    expect(gapsOf('large')).toEqual([16, 24, 36, 54, 81, 122, 182, 273, 300]);
    expect(gapsOf('once')).toEqual([16]);
  });

  it('makes a job with one attempt a dead letter', async () => {
    const { sim, queue, runs, put } = await working(() => true, { attempts: 1 });
    await put(1);
    await sim.advance(10_000);
    expect([runs.length, (await sim.run(queue.counts())).setAside]).toEqual([1, 1]);
  });

  it('delays jobs with the same data as briefly as one, each time', async () => {
    let isFull = true;
    const { sim, queue, done } = await working(() => isFull, { concurrency: 20 });
    for (let burst = 1; burst <= 3; burst++) {
      isFull = true;
      await sim.run(queue.putAll(Array(20).fill('same')));
      await sim.advance(500);
      isFull = false;
      await sim.advance(1000);
      expect(done).toHaveLength(20 * burst);
    }
  });
});

describe('refusals for space', () => {
  thorough(it)('of other jobs do not delay a job whose own space is free again', async () => {
    let isFull = true;
    const { sim, queue, runs, done, put } = await working((value) => isFull || !value.startsWith('text'));
    await put(100);
    await sim.run(queue.putAll(Array.from({ length: 10 }, (_, i) => `text ${i}`)));
    await sim.advance(10_000);
    isFull = false;
    await sim.until(() => done.length === 10, 7000);
    await sim.advance(600_000);
    expect(runs.length).toBeLessThan(110 * 16);
    expect(sim.story(Infinity)).toContain('a job was refused for space');
  });

  it('of a long backlog neither delay a new job nor limit its concurrency', async () => {
    const { sim, queue, runs, done, put } = await working((value) => value !== 'new', { concurrency: 8 });
    await put(200);
    await sim.advance(20_000);
    await sim.run(queue.putAll(Array(8).fill('new')));
    await sim.until(() => done.length === 8, 1000);
    expect(Math.max(...runs.filter(({ value }) => value === 'new').map(({ beside }) => beside))).toBeGreaterThan(3);
  });

  it('of many jobs at once delay them only by their backoff', async () => {
    let isFull = true;
    const { sim, runs, done, put } = await working(() => isFull, { concurrency: 300 });
    await put(300);
    await sim.until(() => runs.length === 300);
    await sim.advance(500);
    isFull = false;
    await sim.advance(1500);
    expect(done).toHaveLength(300);
    expect(sim.story(Infinity)).not.toContain('refused for space');
  });

  it('prolong the backoff of a scheduled run across restarts, and not that of the next run', async () => {
    const { sim } = await started();
    const times: number[] = [];
    const job = (): void => {
      if (times.push(sim.now) % 5 !== 0) throw NO_SPACE;
    };
    const options = { every: 600_000, attempts: 2, backoff: () => 8000 };
    sim.spawn(({ node }) => new Schedule(node.session, '/report', options).on('failed', () => {}).run(job));
    await sim.until(() => times.length === 3, 700_000);
    await sim.advance(1000);
    await sim.shutdown(1);
    sim.restart(1);
    await sim.until(() => times.length === 7, 700_000);
    expect([gaps(times.slice(0, 5)), gaps(times.slice(5))]).toEqual([[8, 12, 18, 27], [8]]);
  });
});

describe('a job that causes a shutdown each time', () => {
  /** Shuts down and restarts whenever `poison` is called. Resolves to its attempts once `isOver`. */
  async function attemptsOf(
    program: (session: KeptSession, poison: (job: unknown, attempt: number) => unknown) => unknown,
    isOver: () => boolean,
  ): Promise<number[]> {
    const { sim } = await started();
    const attempts: number[] = [];
    sim.spawn(({ node }) => program(node.session, (_, attempt) => new Promise(() => attempts.push(attempt))));
    for (let starts = 1; starts < 10; starts++) {
      await sim.until(() => attempts.length === starts || isOver());
      if (isOver()) break;
      await sim.shutdown(1, { timeout: 2000 });
      if (isOver()) break;
      sim.restart(1);
    }
    return attempts;
  }

  it('becomes a dead letter after three refunds', async () => {
    const errors: unknown[] = [];
    const attempts = await attemptsOf(
      async (session, poison) => {
        const queue = new Queue(session, '/jobs', { codec: text }).on('deadLetter', ({ error }) => errors.push(error));
        await queue.put('poison', { id: 'once' });
        await queue.on('failed', () => {}).work(poison, { attempts: 2 });
      },
      () => errors.length > 0,
    );
    expect(attempts).toEqual([1, 1, 1, 1, 2]);
    expect(errors).toEqual([expect.stringContaining('a shutdown interrupted it')]);
  });

  it('ends its scheduled run after three refunds', async () => {
    const statuses: string[] = [];
    const attempts = await attemptsOf(
      (session, poison) =>
        new Schedule(session, '/report', { every: 10_000, attempts: 2 })
          .on('interrupted', ({ status }) => statuses.push(status))
          .run(poison),
      () => statuses.includes('interrupted'),
    );
    expect(attempts).toEqual([1, 1, 1, 1, 2]);
  });
});
