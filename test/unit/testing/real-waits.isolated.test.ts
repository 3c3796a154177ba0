import { exec } from 'node:child_process';
import { pbkdf2, pbkdf2Sync, randomBytes, scrypt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { createGzip, gzip, gzipSync } from 'node:zlib';
import { parseAstAsync } from 'rollup/parseAst';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { runSeed } from '../../../src/testing/explore/run.ts';
import { createSimulation, explore } from '../../../src/testing/index.ts';
import { eventually } from '../../support/waiting.ts';

const THIS_FILE = new URL(import.meta.url);
const CALL_SITE = /^.*\n +at .*real-waits\.isolated\.test\.ts:\d+/;

let warnings = [];
beforeEach(() => {
  warnings = [];
  vi.spyOn(console, 'error').mockImplementation((message) => void warnings.push(message));
});
afterEach(() => void vi.restoreAllMocks());

function start(program, simulateGlobals = false) {
  const sim = createSimulation({ seed: 1, simulateGlobals });
  onTestFinished(() => sim.close());
  sim.client().spawn(program);
  return sim;
}

describe('a real timer', () => {
  test.each([
    ['setTimeout', () => new Promise((resolve) => setTimeout(resolve, 20_000))],
    ['setInterval', () => void setInterval(() => {}, 20_000)],
    ['timers/promises', () => sleep(20_000)],
  ])('of %s fails the run when it is due', async (_, program) => {
    const sim = start(program);
    await expect(sim.advance(60_000)).rejects.toMatchObject({ name: 'Violation', rule: 'RealTimer' });
    expect(sim.now).toBe(20_000);
    expect(sim.failure.message).toMatch(/client 1 waits for a real timer of 20000 ms.*simulateGlobals/);
    expect(sim.failure.message).toMatch(CALL_SITE);
  });

  test.each([
    ['is cleared in time', () => clearTimeout(setTimeout(() => {}, 1000))],
    ['is not due before the end', () => sleep(3_600_000)],
    ['does not keep the process alive', () => AbortSignal.timeout(1000)],
  ])('that %s gets one warning', async (_, program) => {
    await start(program).advance(60_000);
    await start(program).advance(60_000);
    expect(warnings).toEqual([expect.stringMatching(CALL_SITE)]);
  });

  test('that the test runner fakes gets a warning', async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    await start(() => new Promise((resolve) => setTimeout(resolve, 10))).advance(1000);
    expect(warnings).toEqual([expect.stringMatching(/fake timer.*\n.*real-waits/)]);
  });

  test('in a scenario gets a warning, and fires', async () => {
    let hasFired = false;
    const scenario = async (sim) => {
      await sim.advance(1);
      hasFired = await sleep(1, true);
    };
    const { failure } = await runSeed(1, { faults: false, scenario });
    expect([failure, hasFired]).toEqual([null, true]);
    expect(warnings).toEqual([expect.stringMatching(/: a scenario sets a real timer.*\n.*real-waits/)]);
  });

  test('fails a seed at the same event each time', async () => {
    const scenario = async (sim) => {
      sim.spawn(1, () => sleep(1));
      await sim.advance(1000);
    };
    const [first, second] = [await runSeed(1, { scenario }), await runSeed(1, { scenario })];
    expect([first.failure.rule, first.digest]).toEqual(['RealTimer', second.digest]);
  });
});

describe.each([false, true])('with simulateGlobals: %s', (simulateGlobals) => {
  async function expectReport(program, what) {
    const sim = start(program, simulateGlobals);
    await eventually('the run fails', () => sim.failure, { timeout: 30_000, interval: 5 });
    expect(sim.failure.message).toContain(`RealIo: client 1 starts real I/O (${what})`);
    expect(sim.failure.message).toMatch(CALL_SITE);
  }

  test.each([
    ['file I/O', () => readFile(THIS_FILE)],
    ['network I/O', () => createSocket('udp4').close()],
    ['child process', () => exec('exit')],
    ['a job in the thread pool', () => pbkdf2('a', 'b', 1, 8, 'sha1', () => {})],
  ])('%s fails the run', (what, program) => expectReport(program, what));

  test('a job in the thread pool is reported before it ends', async () => {
    const sims = [() => scrypt('a', 'b', 8, () => {}), () => gzip('a', () => {})].map((job) =>
      start(job, simulateGlobals),
    );
    await Promise.resolve();
    expect(sims.map(({ failure }) => failure?.rule)).toEqual(['RealIo', 'RealIo']);
  });

  test('a stream that starts its job later fails the run', async () => {
    let stream = null;
    const reported = expectReport(() => void (stream = createGzip()), 'a job in the thread pool');
    await Promise.resolve();
    stream.end('a');
    await reported;
  });

  test('an unhandled rejection fails the run', async () => {
    const sim = start(({ sleep }) => void sleep(100).then(() => JSON.parse('{')), simulateGlobals);
    await expect(sim.advance(1000)).rejects.toThrow(/^client 1: an unhandled rejection.*SyntaxError/);
    expect(sim.now).toBe(100);
  });

  test('a new connection, and a write to one that the test opened, fail the run', async () => {
    const server = createServer((peer) => peer.resume()).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const socket = connect(server.address().port, '127.0.0.1');
    await once(socket, 'connect');
    await expectReport(() => socket.write('query'), 'network I/O');
    await expectReport(() => connect(server.address().port, '127.0.0.1').end(), 'network I/O');
    await once(socket.end(), 'close');
    await once(server.close(), 'close');
  });

  test('synchronous calls and logging are not reported', async () => {
    // A test runner sends the output to its main process with a timeout.
    const log = vi.spyOn(console, 'log').mockImplementation(() => void clearTimeout(setTimeout(() => {})));
    let isDone = false;
    const sim = start(() => {
      console.log(readFileSync(THIS_FILE), randomBytes(4), pbkdf2Sync('a', 'b', 1, 8, 'sha1'), gzipSync('a'));
      process.stdout.write('');
      for (const later of [queueMicrotask, process.nextTick, setImmediate]) later(() => {});
      isDone = true;
    }, simulateGlobals);
    await sim.advance(1000);
    expect(console.log).toHaveBeenCalledOnce();
    expect([isDone, warnings, log.mock.calls.length]).toEqual([true, [], 1]);
  });
});

test('the asynchronous work of a native addon gets a warning', () => {
  // Rollup, which tsup installs, has a native parser.
  start(() => parseAstAsync('1'));
  expect(warnings).toEqual([expect.stringMatching(/native addon.*real-waits/s)]);
});

describe('an exploration that would test nothing', () => {
  const scenario = async () => {};

  test.each([Number.NaN, -1, '10', undefined])('is refused with the seeds %s', async (seeds) => {
    await expect(explore({ seeds, scenario })).rejects.toMatchObject({ code: 'BAD_OPTIONS' });
  });

  test('gets a warning for a scenario that takes no time', async () => {
    await explore({ seeds: 2, faults: false, scenario });
    expect(warnings).toEqual([expect.stringContaining('a scenario ended before any simulated time')]);
  });
});

describe('the real process', () => {
  test('is not ended by a program', async () => {
    const sim = start(({ sleep }) => sleep(100).then(() => process.exit()));
    await expect(sim.advance(1000)).rejects.toMatchObject({ rule: 'RealIo', message: expect.stringContaining('exit') });
  });

  test('gets no signal handler from a program', async () => {
    const before = process.listenerCount('SIGTERM');
    await start(() => void process.once('SIGTERM', () => {})).advance(1000);
    expect(process.listenerCount('SIGTERM')).toBe(before);
    expect(warnings).toEqual([expect.stringContaining('handles a signal')]);
  });
});

test('advance refuses what would stop the clock for good', () => {
  expect(() => start(() => {}).advance({ duration: 1 })).toThrow('advance takes a number of ms');
});
