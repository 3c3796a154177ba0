import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import {
  int,
  type Occurrence,
  Schedule,
  type ScheduledRun,
  type ScheduleOptions,
  SharedValue,
} from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { aborted } from '../support/activities.ts';

const EVERY = 60_000;

let sim: Simulator;
let events: unknown[][];
/** The due time and the attempt of each call of a job. */
let calls: [due: number, attempt: number][];

beforeEach(async () => {
  sim = createSimulation({ seed: 3 });
  await sim.start();
  const wall = Math.ceil(sim.machine(1).clock.wall() / EVERY) * EVERY - 1000;
  for (const id of sim.servers) sim.machine(id).jumpWall(wall - sim.machine(id).clock.wall());
  [events, calls] = [[], []];
});
afterEach(() => sim.close());

const follower = (index = 0): number => sim.servers.filter((id) => id !== sim.leader)[index];
const pause = (ms: number): Promise<void> =>
  new Promise((resolve) => sim.machine(follower()).clock.setTimer(ms, resolve));
const forever = (): Promise<never> => new Promise(() => {});

interface Process {
  readonly schedule: Schedule;
  readonly session: Session;
  readonly done: Promise<void>;
  readonly leave: () => Promise<void>;
}

async function start(
  job: (occurrence: Occurrence, attempt: number) => unknown,
  options: Partial<ScheduleOptions> = {},
  server = follower(),
): Promise<Process> {
  const session = await sim.openSession(server);
  const schedule = new Schedule(session, '/job', { every: EVERY, ...options })
    .on('failed', (error, _due, attempt) => events.push(['failed', (error as Error).message, attempt]))
    .on('interrupted', ({ status, attempts }) => events.push(['interrupted', status, attempts]))
    .on('missed', ({ due, lastDue }) => events.push(['missed', due.getTime(), lastDue.getTime()]));
  const leaving = new AbortController();
  const done = schedule.run(
    (occurrence, attempt) => {
      calls.push([occurrence.due.getTime(), attempt]);
      return job(occurrence, attempt);
    },
    { signal: leaving.signal },
  );
  done.catch(() => {});
  const leave = (): Promise<void> => {
    leaving.abort();
    return sim.run(done);
  };
  return { schedule, session, done, leave };
}

/** Uses a schedule from a process that does not run it. */
async function observe<T>(read: (schedule: Schedule) => Promise<T>, every = EVERY): Promise<T> {
  const session = await sim.openSession(sim.leader!);
  const result = await sim.run(read(new Schedule(session, '/job', { every })));
  await sim.run(session.close());
  return result;
}

const history = (): Promise<ScheduledRun[]> => observe((schedule) => schedule.history());
const statuses = async (): Promise<string[]> => (await history()).map(({ status }) => status).reverse();
const called = (count: number): Promise<unknown> => sim.until(() => calls.length >= count, 10 * EVERY);

it('any process reads the last and the next run', async () => {
  const read = () => observe((schedule) => Promise.all([schedule.lastRun(), schedule.nextRun()]));
  const [none, due] = await read();
  expect([none, sim.node(1).tree.exists('/job')]).toEqual([undefined, undefined]);
  await start(() => pause(2000), { label: 'web-1' });
  await called(1);
  const run = { due, lastDue: due, attempts: 1, label: 'web-1', error: undefined };
  expect(await read()).toMatchObject([{ ...run, status: 'running', ended: undefined }, new Date(+due! + EVERY)]);
  await sim.advance(3000);
  const [last] = await read();
  expect(last).toMatchObject({ ...run, status: 'done' });
  expect([+last!.started! - +due!, +last!.ended! - +last!.started!].map((ms) => Math.round(ms / 1000))).toEqual([0, 2]);
  expect(events).toEqual([]);
});

it('an election in the ensemble interrupts no job', async () => {
  await start(({ signal }) => pause(30_000).then(() => signal.throwIfAborted()));
  await called(1);
  sim.crash(sim.leader!);
  await sim.advance(31_000);
  expect([await statuses(), events]).toEqual([['done'], []]);
});

describe('an outage that outlasts the lease', () => {
  async function outage(): Promise<void> {
    sim.isolate(follower());
    await sim.advance(11_000);
    sim.heal();
  }

  it.each([
    ['throws', ({ signal }: Occurrence) => aborted(signal).then(() => signal.throwIfAborted())],
    ['returns', ({ signal }: Occurrence) => aborted(signal)],
  ])('interrupts a job that %s when it is aborted', async (_how, job) => {
    await start(job);
    await called(1);
    await outage();
    await sim.until(() => events.length > 0);
    expect(await history()).toMatchObject([{ status: 'interrupted', error: expect.stringMatching(/CONNECTION_LOSS/) }]);
    expect([calls.length, events]).toEqual([1, [['interrupted', 'interrupted', 1]]]);
  });

  it('does not interrupt a job that finishes without its signal', async () => {
    await start(() => pause(10_500), { attempts: 2 });
    await called(1);
    await outage();
    await sim.advance(10_000);
    expect([await statuses(), calls.length, events]).toEqual([['done'], 1, []]);
  });

  it('causes another attempt if the schedule has one', async () => {
    await start(({ signal }, attempt) => attempt === 1 && aborted(signal), { attempts: 2 });
    await called(1);
    await outage();
    await sim.advance(10_000);
    expect(await history()).toMatchObject([{ status: 'done', attempts: 2, error: undefined }]);
    expect(events).toEqual([['interrupted', 'retrying', 1]]);
  });
});

it('a run whose start was recorded as its process left is executed by the next one', async () => {
  const first = await start(() => {});
  const { multi } = first.session;
  let leaving: Promise<void> | undefined;
  first.session.multi = (operations, options) => {
    if (JSON.stringify(operations).includes('running')) leaving ??= first.leave();
    return multi.call(first.session, operations, options);
  };
  await sim.until(() => leaving !== undefined);
  await leaving;
  expect([calls, await statuses()]).toEqual([[], []]);
  const overdue = await observe((schedule) => schedule.nextRun());
  await start(() => {});
  await called(1);
  expect([calls, events]).toEqual([[[overdue!.getTime(), 1]], []]);
});

it.each([
  [1, 'interrupted'],
  [2, 'retrying'],
])(
  'the run of a killed process with %d attempts is %s, even before another process starts',
  async (attempts, status) => {
    await start(forever, { attempts });
    await called(1);
    sim.crash(follower());
    await sim.until(() => sim.node(sim.leader!).tree.getChildren('/job/leader')?.length !== 1);
    const before = await history();
    expect(before).toMatchObject([{ status, ended: undefined, error: expect.stringMatching(/crashed/) }]);
    await start(() => {}, {}, follower(1));
    await sim.advance(1000);
    expect(events).toEqual([['interrupted', status, 1]]);
    expect(await history()).toMatchObject(attempts === 1 ? before : [{ status: 'done', attempts }]);
  },
);

it('a shutdown records the interruption before it closes the session', async () => {
  const server = follower();
  await start(({ signal }) => aborted(signal));
  await called(1);
  await sim.run(sim.node(server).shutdown());
  expect(await history()).toMatchObject([{ status: 'interrupted', error: expect.stringMatching(/NODE_STOPPED/) }]);
  expect(events).toHaveLength(1);
});

describe('attempts', () => {
  const fail = (): never => {
    throw new Error('no paper');
  };

  it('follow their backoff in another process, and outlast later due times', async () => {
    const options = { attempts: 3, backoff: () => 1.2 * EVERY };
    const first = await start(fail, options);
    await sim.until(() => events.length === 1);
    expect(await history()).toMatchObject([{ status: 'retrying', attempts: 1, error: 'no paper' }]);
    await first.leave();
    await start(({ due }) => +due === calls[0][0] && fail(), options);
    await called(4);
    await sim.advance(100);
    const [[due]] = calls;
    expect(calls).toEqual([...[1, 2, 3].map((attempt) => [due, attempt]), [due + 2 * EVERY, 1]]);
    expect(await statuses()).toEqual(['failed', 'missed', 'done']);
    expect(events).toEqual([...[1, 2, 3].map((n) => ['failed', 'no paper', n]), ['missed', due + EVERY, due + EVERY]]);
  });

  it.each([() => Number.NaN, fail])('continue after a backoff that gives no delay', async (backoff) => {
    await start((_, attempt) => attempt === 1 && fail(), { attempts: 2, backoff });
    await called(2);
    await sim.advance(100);
    expect(await history()).toMatchObject([{ status: 'done', attempts: 2 }]);
  });
});

it('a timeout aborts and fails the attempt, and the schedule continues without it', async () => {
  const signals: AbortSignal[] = [];
  const { leave } = await start(({ signal }) => signals.push(signal) === 1 && forever(), { timeout: 5000 });
  await called(2);
  await sim.advance(10_000);
  expect(signals.map(({ reason }) => reason?.code)).toEqual(['OPERATION_TIMEOUT', undefined]);
  expect(await statuses()).toEqual(['failed', 'done']);
  expect(events).toEqual([['failed', expect.stringContaining('within 5000 ms'), 1]]);
  await leave();
});

it('an attempt that has timed out fences no write, although the next one has an equal token', async () => {
  const attempts: Occurrence[] = [];
  const { session } = await start((one) => attempts.push(one) && forever(), { timeout: 5000, attempts: 2 });
  await called(2);
  const value = new SharedValue(session, '/value', { codec: int, initial: 0 });
  const write = (fence) =>
    sim.run(value.set(1, { fence })).then(
      () => 'written',
      ({ outcome }) => outcome,
    );
  expect(attempts[0].token).toEqual(attempts[1].token);
  expect([await write(attempts[0]), await write(attempts[1])]).toEqual(['not-done', 'written']);
});

describe('due times without a process', () => {
  /** Runs the job once, and then lets `count` due times pass. Resolves to the time that ran. */
  async function idleFor(count: number): Promise<number> {
    const { leave } = await start(() => {});
    await called(1);
    await leave();
    for (const id of sim.servers) sim.machine(id).jumpWall(count * EVERY);
    return calls[0][0];
  }

  it('are one record, however many they are', async () => {
    const due = await idleFor(1_000_000);
    expect(await observe((schedule) => schedule.nextRun())).toEqual(new Date(due + 1_000_000 * EVERY));
    await start(() => {});
    await called(2);
    await sim.advance(100);
    expect(events).toEqual([['missed', due + EVERY, due + 999_999 * EVERY]]);
    expect(await statuses()).toEqual(['done', 'missed', 'done']);
  });

  it('are those of the timetable that applied then', async () => {
    const due = await idleFor(2.5);
    await start(() => {}, { every: 1000 });
    await called(3);
    expect(events).toEqual([['missed', due + EVERY, due + EVERY]]);
    expect(calls[1][0]).toBe(due + 2 * EVERY);
    expect(calls[2][0]).toBeGreaterThanOrEqual(due + 2.5 * EVERY);
  });

  it('do not include the past of a new timetable', async () => {
    const due = await idleFor(0.5);
    const { schedule } = await start(() => {}, { offset: 10_000 });
    await sim.advance(1000);
    expect(await sim.run(schedule.nextRun())).toEqual(new Date(due + EVERY + 10_000));
    await called(2);
    expect([calls[1][0], events]).toEqual([due + EVERY + 10_000, []]);
  });
});

it('the history is bounded, and successes do not displace a failure', async () => {
  const job = (): unknown => calls.length <= 3 && Promise.reject(new Error('x'.repeat(10_000)));
  const { leave } = await start(job, { every: 100, keep: 2 });
  await called(10);
  await leave();
  expect(await statuses()).toEqual(['failed', 'failed', 'done', 'done']);
  expect(sim.node(1).tree.getData('/job/history')!.stat.dataLength).toBeLessThan(2000);
});

it.each(['{', 'null', '{"through":1e99}', '{"through":0,"times":"?","closed":[null,{"due":"x"}],"open":{}}'])(
  'the corrupt history %s does not stop the job',
  async (data) => {
    await sim.run((await sim.openSession(1)).createPath('/job/history', data));
    expect(await history()).toEqual([]);
    await start(() => {});
    await called(1);
    await sim.advance(100);
    expect(await statuses()).toEqual(['done']);
  },
);

it.each([{ attempts: 0 }, { backoff: 5 }, { timeout: 0 }, { keep: 101 }])(
  'the options %j are refused',
  async (options) => {
    const session = await sim.openSession(1);
    expect(() => new Schedule(session, '/job', { every: 1, ...(options as object) })).toThrow(/BAD_ARGUMENTS/);
  },
);
