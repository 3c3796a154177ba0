import { AsyncLocalStorage } from 'node:async_hooks';
import { randomUUID, randomUUIDv7 } from 'node:crypto';
import timers from 'node:timers/promises';
import { promisify } from 'node:util';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../src/index.ts';
import { runSeed } from '../../../src/testing/explore/run.ts';
import { createSimulation } from '../../../src/testing/index.ts';
import { eventually } from '../../support/waiting.ts';

const { setTimeout: loadedSetTimeout } = globalThis;
const { setTimeout: loadedSleep } = timers;

/** A simulation whose servers stay down, with one client process. */
function bed(seed = 1) {
  const sim = createSimulation({ seed, simulateGlobals: true });
  onTestFinished(() => sim.close());
  return { sim, client: sim.client() };
}

afterEach(() => void vi.useRealTimers());

const WAITS = {
  setTimeout: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
  'a setTimeout that was loaded earlier': (ms) => new Promise((resolve) => loadedSetTimeout(resolve, ms)),
  'promisify(setTimeout)': promisify(setTimeout),
  setInterval: (ms) => new Promise((resolve) => setInterval(resolve, ms)),
  'timers/promises': loadedSleep,
  'scheduler.wait': (ms) => timers.scheduler.wait(ms),
  'setInterval of timers/promises': (ms) => timers.setInterval(ms)[Symbol.asyncIterator]().next(),
  'AbortSignal.timeout': (ms) => new Promise((resolve) => AbortSignal.timeout(ms).addEventListener('abort', resolve)),
  systemClock: (ms) => new Promise((resolve) => systemClock().setTimer(ms, resolve)),
};

describe.each(Object.entries(WAITS))('%s', (_, wait) => {
  async function firings(fault) {
    const { sim, client } = bed();
    const times = [];
    fault.before?.(sim, client.id);
    client.spawn(() => wait(60_000).then(() => times.push(Math.round(sim.now))));
    await sim.advance(1000);
    fault.after?.(sim, client.id);
    await sim.advance(500_000);
    return times;
  }

  test('fires in simulated time', async () => expect(await firings({})).toEqual([60_000]));

  test('waits for the end of a pause', async () => {
    expect(await firings({ after: (sim, id) => sim.pause(id, 99_000) })).toEqual([100_000]);
  });

  test('follows the drift of the clock', async () => {
    expect(await firings({ before: (sim, id) => sim.machine(id).setClockRate(2) })).toEqual([30_000]);
  });

  test('dies with the process', async () => {
    const after = (sim, id) => {
      sim.crash(id);
      sim.restart(id);
    };
    expect(await firings({ after })).toEqual([61_000]);
  });
});

test('timers can be cleared, refreshed and given arguments', async () => {
  const { sim, client } = bed();
  const fired = [];
  const log = (name) => fired.push(`${name} at ${Math.round(sim.now)}`);
  let outside = null;
  client.spawn(async () => {
    clearTimeout(setTimeout(log, 5, 'cleared'));
    clearTimeout(+setTimeout(log, 5, 'cleared by id'));
    clearImmediate(setImmediate(log, 'cleared immediate'));
    setImmediate(log, 'immediate');
    setImmediate(() => clearImmediate(late));
    const late = setImmediate(log, 'cleared late');
    outside = setTimeout(log, 5, 'cleared by the test');
    const interval = setInterval(log, 40, 'interval');
    const refreshed = setTimeout(log, 50, 'refreshed').unref();
    await loadedSleep(20);
    expect([interval.hasRef(), refreshed.hasRef()]).toEqual([true, false]);
    refreshed.refresh();
    await loadedSleep(70);
    clearInterval(interval);
    refreshed.refresh();
    await loadedSleep(1000, 0, { signal: AbortSignal.timeout(10) }).catch(({ name }) => log(name));
  });
  clearTimeout(outside);
  await sim.advance(5000);
  expect(fired).toEqual([
    'immediate at 0',
    'interval at 40',
    'refreshed at 70',
    'interval at 80',
    'AbortError at 100',
    'refreshed at 140',
  ]);
});

test("a timer keeps the application's async context", async () => {
  const { sim, client } = bed();
  const request = new AsyncLocalStorage();
  let seen = null;
  client.spawn(() => request.run('first', () => setTimeout(() => (seen = request.getStore()), 10)));
  await sim.advance(20);
  request.disable();
  expect(seen).toBe('first');
});

test('time passes for a loop that polls with setImmediate', async () => {
  const { sim, client } = bed();
  let isDone = false;
  client.spawn(async () => {
    while (performance.now() < 50) await timers.setImmediate();
    isDone = true;
  });
  await sim.until(() => isDone, 100);
});

test('an error in a timer fails the run', async () => {
  const { sim, client } = bed();
  client.spawn(() => setTimeout(() => JSON.parse('{'), 10));
  await expect(sim.advance(20)).rejects.toThrow(/client 1: an uncaught error.*SyntaxError/);
});

test('the time is that of the process', async () => {
  const { sim, client } = bed();
  let seen = null;
  client.spawn(async ({ clock }) => {
    const [wall, hrtime] = [Date.now(), process.hrtime()];
    await loadedSleep(1500);
    class Moment extends Date {}
    expect([new Date().getUTCSeconds(), +new Moment(), Date(), +new Date(7)]).toEqual([
      51,
      clock.wall(),
      String(new Date(clock.wall())),
      7,
    ]);
    expect(new Date().constructor).toBe(Date);
    expect(Number.parseInt(randomUUIDv7().replace('-', '').slice(0, 12), 16)).toBe(clock.wall());
    seen = [Date.now() - wall, performance.now(), process.uptime(), process.hrtime(hrtime), process.hrtime.bigint()];
  });
  sim.machine(client.id).jumpWall(-10_000);
  await sim.advance(2000);
  expect(seen).toEqual([-8500, 1500, 1.5, [1, 500_000_000], 1_500_000_000n]);
});

test('every function of Temporal.Now follows the wall clock of the process', () => {
  const { client } = bed();
  const read = (name) => [name, String(Temporal.Now[name]('Asia/Tokyo'))];
  const names = Object.getOwnPropertyNames(Temporal.Now).filter((name) => name !== 'timeZoneId');
  let seen = null;
  client.spawn(() => (seen = { ...Object.fromEntries(names.map(read)), local: Temporal.Now.plainTimeISO().hour }));
  expect(seen).toEqual({
    instant: '2020-01-01T00:00:00Z',
    zonedDateTimeISO: '2020-01-01T09:00:00+09:00[Asia/Tokyo]',
    plainDateTimeISO: '2020-01-01T09:00:00',
    plainDateISO: '2020-01-01',
    plainTimeISO: '09:00:00',
    local: new Date('2020-01-01T00:00:00Z').getHours(),
  });
  expect(Temporal.Now.plainDateISO().year).toBeGreaterThan(2020);
});

test('the wall clocks of all processes agree at first', async () => {
  const { sim, client } = bed();
  await sim.advance(1000);
  const times = [];
  for (const each of [client, sim.client()]) each.spawn(() => times.push(new Date().toISOString()));
  expect(times).toEqual(['2020-01-01T00:00:01.000Z', '2020-01-01T00:00:01.000Z']);
});

test('random numbers follow the seed, and differ between processes and restarts', () => {
  const draws = (seed) => {
    const { sim, client } = bed(seed);
    const drawn = [];
    for (const each of [client, sim.client()])
      each.spawn(() => drawn.push(Math.random(), crypto.randomUUID(), randomUUID(), randomUUIDv7()));
    client.crash();
    client.restart();
    return drawn;
  };
  const drawn = draws(1);
  expect(draws(1)).toEqual(drawn);
  expect(new Set([...drawn, ...draws(2)]).size).toBe(24);
  expect(drawn[0]).toSatisfy((value) => value >= 0 && value < 1);
  expect(drawn[1]).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
});

test('a test runner that formats a stack trace draws no random number of the process', () => {
  const { prepareStackTrace } = Error;
  Error.prepareStackTrace = () => String(Math.random());
  const drawn = [];
  for (const before of [() => {}, () => new Error().stack]) {
    const { sim, client } = bed();
    client.spawn(() => drawn.push([before(), Math.random()][1]));
    sim.close();
  }
  Error.prepareStackTrace = prepareStackTrace;
  expect(drawn[1]).toBe(drawn[0]);
});

test("a listener runs in its server's process", async () => {
  const { sim } = bed();
  await sim.start();
  const years = [];
  sim.spawn(1, ({ node }) => node.on('serving', () => setTimeout(() => years.push(new Date().getUTCFullYear()), 5000)));
  sim.isolate(1);
  await sim.until(() => years.length > 0);
  expect(years).toEqual([2020]);
});

test('the test keeps real time while a simulation runs', async () => {
  const { sim, client } = bed();
  const began = Date.now();
  client.spawn(() => setInterval(() => {}, 1000));
  await sim.advance(3_600_000);
  await loadedSleep(1);
  expect(Date.now()).toBeGreaterThanOrEqual(began);
  await sim.until(() => Date.now() >= began, 1);
  expect(sim.now).toBe(3_600_000);
});

test('a program can wait for the simulation, which outlives it', async () => {
  const { sim, client } = bed();
  client.spawn(() => sim.advance(1000));
  client.crash();
  await sim.advance(2000);
  expect(sim.now).toBe(2000);
});

describe('restoring the globals', () => {
  const globals = () => [
    ...[
      Date,
      Date.now,
      Date.prototype.constructor,
      Math.random,
      performance.now,
      console.log,
      setTimeout,
      process.emit,
    ],
    ...[crypto.randomUUID, randomUUID, process.hrtime, process.hrtime.bigint, process.uptime],
  ];
  const changed = (before) => globals().filter((value, i) => value !== before[i]).length;

  test('happens when the last simulation is closed', () => {
    const before = globals();
    const [first, second] = [bed(), bed()];
    for (const { client } of [first, second]) client.spawn(() => {});
    first.sim.close();
    expect(changed(before)).toBe(before.length);
    second.sim.close();
    expect(changed(before)).toBe(0);
  });

  test('leaves a stored copy working in later simulations, and real outside', () => {
    const loading = createSimulation({ seed: 0, simulateGlobals: true });
    const { now } = Date;
    loading.close();
    const times = [];
    bed().client.spawn(() => times.push(now()));
    expect(times).toEqual([Date.UTC(2020, 0)]);
    expect(now()).toBeGreaterThan(Date.UTC(2025, 0));
  });

  test('happens after a run that fails', async () => {
    const before = globals();
    const scenario = async (sim) => sim.spawn(1, () => JSON.parse('{'));
    expect((await runSeed(1, { simulateGlobals: true, scenario })).failure.name).toBe('SyntaxError');
    expect(changed(before)).toBe(0);
  });

  test('does not turn the next timer of a program into a real one', async () => {
    const { sim, client } = bed();
    let ticks = 0;
    client.spawn(async () => {
      for (;;) {
        await loadedSleep(1);
        if (++ticks === 3) sim.close();
      }
    });
    void sim.advance(100);
    await eventually('three ticks', () => ticks >= 3);
    // A real timer of the program would fire before this one.
    await loadedSleep(5);
    expect(ticks).toBe(3);
  });
});

test('fake timers and a wrong value are refused', () => {
  expect(() => createSimulation({ seed: 1, simulateGlobals: 'yes' })).toThrow(/must be true or false/);
  vi.useFakeTimers();
  expect(() => bed()).toThrow(/option simulateGlobals: the test runner's fake timers/);
});
