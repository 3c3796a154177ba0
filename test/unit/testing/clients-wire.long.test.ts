import { describe, expect, test } from 'vitest';
import type { Session } from '../../../src/api/session.ts';
import type { WatchEvent, Watcher, WatchOptions } from '../../../src/api/watches.ts';
import { ZabError } from '../../../src/base/model/errors.ts';
import { thorough } from '../../support/thorough.ts';
import { type ClientRun, type ClientRunOptions, clientRun, conclude, PLAN } from './clients-rig.ts';

/*
 * Clients whose sessions are over the wire, and the checks on what they see. A checker that cannot fail proves nothing:
 * so something between the clients and their sessions breaks one promise each.
 */

/** Servers and clients are killed and cut off, one after the other. */
async function trouble({ sim }: ClientRun): Promise<void> {
  await sim.start();
  const [one, two] = sim.clients.map(({ id }) => id);
  await sim.advance(1500);
  sim.crash(1, { power: true });
  sim.network.reset(one, 2);
  await sim.advance(1500);
  sim.restart(1);
  sim.isolate(one);
  await sim.advance(1500);
  sim.heal();
  sim.crash(two);
  await sim.advance(1500);
  sim.restart(two);
  sim.isolate(sim.leader ?? 1);
  await sim.advance(4000);
  sim.heal();
  sim.pause(one, 1500);
  await sim.advance(1000);
  for (const id of sim.servers) sim.network.reset(two, id);
  await sim.advance(3000);
}

test('clients see no violation over the wire, whatever happens to servers and connections', async () => {
  const ensemble = { snapCount: 50, commitLogCount: 10, maxSessionTimeout: 5000 };
  const run = clientRun(7, { overWire: 2, observers: 1, plan: { resumed: 0.3 }, ensemble });
  await trouble(run);
  const statistics = await conclude(run);
  const { calls, linearizability, untold } = statistics;
  expect(run.violations).toEqual([]);
  expect(linearizability).toMatchObject({ linearizable: 3, undecided: 0, violations: [] });
  expect(calls.create).toMatchObject({
    ok: expect.any(Number),
    refused: expect.any(Number),
    unknown: expect.any(Number),
  });
  for (const kind of [
    'setData',
    'delete',
    'getData',
    'exists',
    'getChildren',
    'sync',
    'close',
    'detach',
    'resume',
  ] as const)
    expect(calls[kind]?.ok, kind).toBeGreaterThan(0);
  expect(calls.nodeSync).toBeUndefined();
  expect(linearizability.operations).toBeGreaterThan(300);
  expect(statistics.watchEvents).toBeGreaterThan(300);
  expect(statistics.expired).toBeGreaterThan(0);
  // The wire protocol exposes the xid of every request.
  expect(untold).toBe(0);
});

/** Runs clients until a rule is violated; returns its name and message. Not every run has a chance to violate it. */
async function broken(
  betweenWire: ClientRunOptions['betweenWire'],
  options: ClientRunOptions = {},
  seed = 6,
): Promise<{ rule: string; what: string }> {
  const run = clientRun(seed, {
    overWire: 2,
    betweenWire,
    ...options,
    plan: { pipelined: 0, sessionCalls: [50, 100], ...options.plan },
  });
  try {
    await trouble(run);
    await conclude(run);
  } catch (error) {
    if (run.violations.length === 0) throw error;
  }
  if (run.violations.length > 0) return run.violations[0];
  return seed < 10 ? broken(betweenWire, options, seed + 1) : { rule: 'none', what: '' };
}

/** Counts calls, and is true from the nth on. */
function from(n: number): () => boolean {
  let count = 0;
  return () => ++count >= n;
}

/** True at the nth call only. */
function nth(n: number): () => boolean {
  let count = 0;
  return () => ++count === n;
}

describe('calls', () => {
  test('a write that is sent again after its connection was lost', async () => {
    const { rule } = await broken((inner) => ({
      setData: (...args) =>
        inner.setData(...args).catch((error: ZabError) => {
          if (error.code !== 'CONNECTION_LOSS' || error.outcome !== 'unknown') throw error;
          return new Promise((resolve, reject) =>
            inner.once('state', (state) =>
              state === 'connected' ? inner.setData(...args).then(resolve, reject) : reject(error),
            ),
          );
        }),
    }));
    // Or it is mistaken for the next write.
    expect(['OneAttempt', 'SessionOrder']).toContain(rule);
  });

  test('a stale response', async () => {
    const first = new Map<string, Awaited<ReturnType<Session['getData']>>>();
    const { rule } = await broken((inner) => ({
      getData: async (path, options) => {
        const data = await inner.getData(path, options);
        if (!first.has(path)) first.set(path, data);
        return first.get(path) ?? data;
      },
    }));
    expect(['ReadsAreCommitted', 'MonotonicReads', 'ReadYourWrites', 'SyncedReads']).toContain(rule);
  });

  test('a lost write that is reported as not-done', async () => {
    const { rule } = await broken((inner) => ({
      setData: (...args) =>
        inner.setData(...args).catch((error: ZabError) => {
          throw new ZabError(error.code, error.message, 'not-done');
        }),
    }));
    // Or it is mistaken for the next write.
    expect(['AcknowledgedWrites', 'SessionOrder']).toContain(rule);
  });

  test('a close that rejects', async () => {
    const close = () => Promise.reject(new ZabError('CONNECTION_LOSS', 'there is no connection'));
    const { rule } = await broken(() => ({ close }), { plan: { sessionCalls: [1, 3] } });
    expect(rule).toBe('CloseResolves');
  });
});

/** Intercepts events between a session and the listeners of its persistent watches. */
const onEvents =
  (change: (event: WatchEvent, listener: Watcher) => void) =>
  (inner: Session): Partial<Session> => ({
    watch: ((path: string, listener: Watcher | WatchOptions, options?: WatchOptions) =>
      typeof listener === 'function'
        ? inner.watch(path, (event) => change(event, listener), options)
        : inner.watch(path, listener)) as Session['watch'],
  });

describe('watches', () => {
  test('an event that is not delivered', async () => {
    const now = from(40);
    const { rule, what } = await broken(onEvents((event, listener) => (now() ? undefined : listener(event))));
    expect([rule, what]).toEqual(['Watches', expect.stringMatching(/is due|did not get/)]);
  });

  test('an event that is delivered twice', async () => {
    const now = nth(40);
    const { rule } = await broken(
      onEvents((event, listener) => {
        listener(event);
        if (now()) listener(event);
      }),
    );
    expect(rule).toBe('Watches');
  });

  test('missed events without an overflow', async () => {
    const { rule, what } = await broken(
      onEvents((event, listener) => (event.type === 'overflow' ? undefined : listener(event))),
    );
    expect([rule, what]).toEqual(['Watches', expect.stringContaining('missed')]);
  });

  test('a one-shot watch that never fires', async () => {
    const now = from(10);
    const { rule, what } = await broken((inner) => ({
      getData: (path, options) =>
        inner.getData(path, options?.watch !== undefined && now() ? { ...options, watch: () => {} } : options),
    }));
    expect([rule, what]).toEqual(['Watches', expect.stringContaining('one-shot data watch')]);
  });
});

describe('sessions', () => {
  /** Listeners of the session's state hear what `tell` makes of it. */
  const saying = (tell: (state: string, say: (state: string) => void) => void) => (inner: Session) =>
    ({
      on: (event: 'state', listener: (state: string) => void) => inner.on(event, (state) => tell(state, listener)),
    }) as unknown as Partial<Session>;

  test('one that the client abandons too early', async () => {
    // Its watches would be found first.
    const plan = { mix: { ...PLAN.mix, watch: 0 }, oneShot: 0 };
    const lies = saying((state, say) => {
      say(state);
      if (state === 'suspended') say('expired');
    });
    const { rule, what } = await broken(lies, { plan });
    expect([rule, what]).toEqual(['SessionExpiry', expect.stringContaining('was expired locally after 0 ms')]);
  });

  thorough(test)('one that the client never abandons', async () => {
    const lies = saying((state, say) => (state === 'expired' ? undefined : say(state)));
    const { rule, what } = await broken(lies, { plan: { timeout: [2, 3] } });
    expect([rule, what]).toEqual(['NoHang', expect.stringContaining('is still suspended')]);
  });
});
