import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { Op } from '../../../../src/base/model/codes.ts';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import { connect } from '../../../../src/index.ts';
import { ClientSessions } from '../../../../src/server/client-port/client-sessions.ts';
import { ListingCache } from '../../../../src/server/client-port/listing-cache.ts';
import { RequestLimiter } from '../../../../src/server/client-port/request-limiter.ts';
import { WatchTable } from '../../../../src/tree/watches.ts';
import { ask } from '../../../compatibility/interop/apache.ts';
import { bodyOf } from '../../../compatibility/interop/raw.ts';
import { resetThresholds } from '../../../simulation/sim/tiny-sizes.ts';
import { eventually } from '../../../support/waiting.ts';
import { PortRig } from './rig.ts';

/* With an allowance of 0 ms every slice has one step, so these tests count steps instead of measuring time. */

afterEach(() => {
  resetThresholds();
  vi.restoreAllMocks();
});

/** A server with 100 znodes below `/p`, and a count of the turns of the event loop. */
async function setUp() {
  const rig = await PortRig.start({ voters: 1, fourLetterWords: ['*'] });
  const loop = { turn: 0 };
  let next = setImmediate(function count() {
    loop.turn++;
    next = setImmediate(count);
  });
  onTestFinished(() => {
    clearImmediate(next);
    return rig.end();
  });
  const paths = Array.from({ length: 100 }, (_, i) => `/p/${i}`);
  await Promise.all(['/p', ...paths].map((path) => rig.node(1).session.create(path)));
  /** Returns a function that tells how often the method was called in its busiest turn. */
  const busiestTurn = (prototype, method: string) => {
    const [calls, original] = [[], prototype[method]];
    vi.spyOn(prototype, method).mockImplementation(function (...args) {
      calls[loop.turn] = (calls[loop.turn] ?? 0) + 1;
      return original.apply(this, args);
    });
    return () => Math.max(...Object.values(calls));
  };
  return { rig, paths, loop, busiestTurn };
}

test.each([false, true])('the lists of 20 clients take many turns (after a write: %s)', async (writes) => {
  const { rig, busiestTurn } = await setUp();
  const sessions = await Promise.all(Array.from({ length: 20 }, () => connect(`127.0.0.1:${rig.port(1)}`)));
  Object.assign(THRESHOLDS, { portTurnMs: 0, largeReadWeight: 1000, queuedReadWeight: 0 });
  const mostLists = busiestTurn(ListingCache.prototype, 'write');
  await Promise.all(
    sessions.map(async (session, i) => {
      const [, { children }] = await Promise.all([
        writes && session.create(`/p/before-${i}`),
        session.getChildren('/p'),
        session.create(`/p/after-${i}`),
      ]);
      expect([children.includes(`before-${i}`), children.includes(`after-${i}`)]).toEqual([writes, false]);
      await session.close();
    }),
  );
  expect(mostLists()).toBeLessThanOrEqual(2);
});

test('the watches of a closed connection are removed in slices, and no report shows them meanwhile', async () => {
  const { rig, paths, busiestTurn } = await setUp();
  const [staying, leaving] = [await rig.client(), await rig.client()];
  await Promise.all(paths.map((path) => leaving.call({ op: Op.exists, path, watch: true })));
  await staying.call({ op: Op.exists, path: '/p', watch: true });
  THRESHOLDS.portTurnMs = 0;
  const mostRemovals = busiestTurn(WatchTable.prototype, 'remove');
  await leaving.drop();
  expect(await ask(rig.port(1), 'wchs')).toBe('1 connections watching 1 paths\nTotal watches:1\n');
  await eventually('the watches are gone', () => rig.node(1).metrics().clientWatches === 1);
  expect(mostRemovals()).toBeLessThan(paths.length / 2);
});

test.each(['wchs', 'wchc', 'wchp'])('%s is made in slices, with the same result', async (word) => {
  const { rig, paths, loop } = await setUp();
  const client = await rig.client();
  await Promise.all(paths.map((path) => client.call({ op: Op.exists, path, watch: true })));
  const whole = await ask(rig.port(1), word);
  THRESHOLDS.portTurnMs = 0;
  const turns = new Set();
  const { entriesOf } = WatchTable;
  vi.spyOn(WatchTable, 'entriesOf').mockImplementation(function* (tables, kind) {
    for (const entry of entriesOf(tables, kind)) {
      turns.add(loop.turn);
      yield entry;
    }
  });
  expect(await ask(rig.port(1), word)).toBe(whole);
  expect(turns.size).toBeGreaterThan(3);
});

test('long reports are made one after the other, and one that fails says so', async () => {
  const { rig } = await setUp();
  THRESHOLDS.portTurnMs = 0;
  let order = '';
  const names = [...'ab'];
  vi.spyOn(WatchTable, 'entriesOf').mockImplementation(function* () {
    const name = names.shift();
    for (let i = 0; i < 2000; i++) {
      if (!order.endsWith(name)) order += name;
      yield ['/p', [{ sessionId: rig.node(1).session.id }]];
    }
    if (name === 'a') throw new Error('too long');
  });
  const responses = await Promise.all([ask(rig.port(1), 'wchs'), ask(rig.port(1), 'wchs')]);
  expect([order, ...responses.sort()]).toEqual([
    'ab',
    '1 connections watching 2000 paths\nTotal watches:2000\n',
    'wchs has failed: too long\n',
  ]);
});

test.each([
  [false, 100],
  [true, 10],
])('beside another writer (%s), a flood has %d writes in flight', async (hasCompany, most) => {
  const { rig } = await setUp();
  const [flooder, other] = [await rig.client(), await rig.client()];
  THRESHOLDS.requestWindowWrites = 10;
  // Without this, a slow machine ends the slice early, and commits some writes before it has read the last.
  THRESHOLDS.portTurnMs = Number.POSITIVE_INFINITY;
  let peak = 0;
  const { enter } = RequestLimiter.prototype;
  vi.spyOn(RequestLimiter.prototype, 'enter').mockImplementation(function (bytes) {
    enter.call(this, bytes);
    peak = Math.max(peak, this.requests);
  });
  const write = { op: Op.setData, path: '/p', data: null, version: -1 };
  // The other client's write never reaches the leader, so it stays pending.
  const held = vi.spyOn(ClientSessions.prototype, 'write').mockReturnValueOnce({});
  if (!hasCompany) held.mockRestore();
  else {
    void other.send(Op.setData, bodyOf(write));
    await eventually('it is pending', () => peak === 1);
  }
  await Promise.all(Array.from({ length: 100 }, () => flooder.call(write)));
  expect(peak).toBe(most + Number(hasCompany));
});
