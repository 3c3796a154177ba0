import { AsyncLocalStorage } from 'node:async_hooks';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Clock } from 'zab-ensemble';
import { type CronScheduleOptions, Schedule, type ScheduleOptions } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { timetableOf } from '../../../../src/recipes/schedules/timetable.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { replaced } from '../support/old-server.ts';

const DAY = 86_400_000;

describe('a cron expression', () => {
  /** The next times, in UTC. Each is also the latest one until the next. */
  function timesAfter(start: string, count: number, cron: string, timeZone?: string): string[] {
    const table = timetableOf({ cron, timeZone });
    const times = [table.next(Date.parse(`${start}Z`))];
    while (times.length < count) times.push(table.next(times.at(-1)!));
    for (const time of times) expect([table.latest(time), table.latest(table.next(time) - 1)]).toEqual([time, time]);
    return times.map((time) => new Date(time).toISOString().slice(5, 16));
  }

  it('is in UTC unless it has a time zone', () => {
    expect(timesAfter('2027-01-01T10:00', 2, '0 9 * * MON-FRI')).toEqual(['01-04T09:00', '01-05T09:00']);
    expect(timesAfter('2027-01-01T10:00', 1, '0 9 * * MON-FRI', 'Asia/Kolkata')).toEqual(['01-04T03:30']);
  });

  it.each([
    ['0/15 * * * *', '0,15,30,45 * * * *'],
    ['5/20 1/12 * * *', '5,25,45 1,13 * * *'],
    ['0 0 * * Sunday', '0 0 * * 0'],
    ['0 0 * * monday-TUESDAY,Saturday', '0 0 * * 1,2,6'],
    ['0 0 * * Wednesday,Thursday,Friday#2', '0 0 * * 3,4,5#2'],
    ['0 0 1 January,February,March,April,May,June *', '0 0 1 1-6 *'],
    ['0 0 1 July,August,September,October,November,December *', '0 0 1 7-12 *'],
  ])('%s means %s', (cron, same) => {
    expect(timesAfter('2027-01-01T10:00', 8, cron)).toEqual(timesAfter('2027-01-01T10:00', 8, same));
  });

  it('runs a time that daylight saving skips right after the gap, and a repeated time only once', () => {
    expect(timesAfter('2027-03-27T00:00', 3, '30 2 * * *', 'Europe/Berlin')).toEqual([
      '03-27T01:30',
      '03-28T01:00',
      '03-29T00:30',
    ]);
    expect(timesAfter('2027-10-31T00:00', 3, '30 2,14 * * *', 'Europe/Berlin')).toEqual([
      '10-31T00:30',
      '10-31T13:30',
      '11-01T01:30',
    ]);
  });

  it('with a wildcard or a step continues in real time', () => {
    expect(timesAfter('2027-03-28T00:00', 2, '30 * * * *', 'Europe/Berlin')).toEqual(['03-28T00:30', '03-28T01:30']);
    expect(timesAfter('2027-10-31T00:00', 3, '30 * * * *', 'Europe/Berlin')).toEqual([
      '10-31T00:30',
      '10-31T01:30',
      '10-31T02:30',
    ]);
  });

  it.each([
    [{ cron: '61 * * * *' }, 'cron must be'],
    [{ cron: '0 0 30 2 *' }, 'cron must be'],
    [{ cron: '2027-01-01T00:00:00' }, 'cron must be'],
    [{ cron: '* * * * *', timeZone: 'Mars/Olympus' }, 'IANA'],
    [{ cron: '* * * * *', every: 1000 }, 'cannot be combined'],
    [{ every: 1000, timeZone: 'UTC' }, 'requires cron'],
  ])('%j is refused', (options, reason) => {
    expect(() => timetableOf(options)).toThrow(
      expect.objectContaining({ code: 'BAD_ARGUMENTS', message: expect.stringContaining(reason) }),
    );
  });
});

let sim: Simulator;
let clock: Clock;
let dues: number[];
/** How far the server's clock is off. */
let jumped: number;

const now = (): number => clock.wall() - jumped;
function jump(ms: number): void {
  sim.machine(1).jumpWall(ms);
  jumped += ms;
}

/** Takes part for `ms` with a clock that is `off`. Resolves to how late each job was. */
async function takePart(
  ms: number,
  off = 0,
  times: ScheduleOptions | CronScheduleOptions = { every: 2000 },
): Promise<number[]> {
  const own = replaced(clock, { wall: () => now() + off });
  const [leaving, late] = [new AbortController(), [] as number[]];
  clock.setTimer(ms, () => leaving.abort());
  const session = await sim.node(1).openSession();
  const job = ({ due }: { due: Date }) => [dues.push(due.getTime()), late.push(now() - due.getTime())];
  await new Schedule(session, '/job', { ...times, clock: own }).run(job, { signal: leaving.signal });
  expect((await session.getEphemerals()).filter((path) => !path.includes('/mark-'))).toEqual([]);
  await session.close();
  return late;
}

function expectPunctual(late: readonly number[], least: number): void {
  expect(late.length).toBeGreaterThanOrEqual(least);
  expect(late.filter((ms) => ms < 0 || ms >= 2000)).toEqual([]);
}

describe('a schedule', () => {
  beforeEach(async () => {
    sim = createSimulation({ seed: 8, servers: 1 });
    await sim.start();
    [clock, dues, jumped] = [sim.machine(1).clock, [], 0];
  });
  afterEach(() => sim.close());

  it.each([DAY, -DAY])("uses the ensemble's time when its own clock is %i ms off", async (off) => {
    expectPunctual(await sim.run(takePart(10_000, off)), 4);
  });

  it("uses the time of the majority when the ensemble's clock is wrong, and that of the process which leads", async () => {
    jump(DAY);
    const [first] = await sim.run(Promise.all([takePart(10_000, DAY), takePart(11_000), takePart(11_000)]));
    expectPunctual(first, 4);
  });

  it('polls again when other processes join one that was alone with wrong clocks', async () => {
    jump(DAY);
    const first = takePart(12_000, DAY);
    await sim.advance(3000);
    const [late] = await sim.run(Promise.all([first, takePart(10_000), takePart(10_000)]));
    expectPunctual(late.slice(-3), 3);
  });

  it.each([DAY, -DAY])(
    'continues in short-lived processes after a start in which all clocks were %i ms off',
    async (off) => {
      await sim.run(takePart(3000));
      jump(off);
      await sim.run(takePart(3000, off));
      jump(-off);
      const late: number[] = [];
      for (let i = 0; i < 8; i++) late.push(...(await sim.run(takePart(1500))));
      expectPunctual(late, 5);
      expect(new Set(dues).size).toBe(dues.length);
    },
  );

  it('does not repeat its last job after a start in which all clocks were behind', async () => {
    const daily = { cron: '0 3 * * *' };
    await sim.run(takePart(1000, 0, daily));
    sim.machine(1).jumpWall(3 * DAY);
    expect(await sim.run(takePart(1000, 0, daily))).toHaveLength(1);
    jump(-9 * DAY);
    await sim.run(takePart(1000, -9 * DAY, daily));
    jump(9 * DAY);
    await sim.run(takePart(1000, 0, daily));
    expect(dues.map((due) => due % DAY)).toEqual([3 * 3_600_000]);
  });

  it('runs at the times of a cron expression, in the async context of its caller', async () => {
    const [request, leaving, seen] = [new AsyncLocalStorage<string>(), new AbortController(), [] as unknown[]];
    const schedule = new Schedule(await sim.openSession(1), '/job', {
      cron: '*/5 * * * * *',
      timeZone: 'Asia/Tokyo',
      clock,
    });
    const job = ({ due }: { due: Date }) =>
      seen.push([request.getStore(), due.getTime() % 5000]) === 2 && leaving.abort();
    await sim.run(request.run('own', () => schedule.run(job, { signal: leaving.signal })));
    expect(seen).toEqual([
      ['own', 0],
      ['own', 0],
    ]);
  });
});
