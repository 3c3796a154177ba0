import { describe, expect, test } from 'vitest';
import type { EnsembleNode } from '../../../src/api/node.ts';
import type { Session } from '../../../src/api/session.ts';
import type { WatchEvent, Watcher } from '../../../src/api/watches.ts';
import { ZabError } from '../../../src/base/model/errors.ts';
import { ZXID_NONE } from '../../../src/base/model/zxid.ts';
import type { Program } from '../../../src/testing/program.ts';
import type { ZnodeData } from '../../../src/tree/znode-data.ts';
import type { Call } from '../../simulation/workload/call-history.ts';
import type { Handle } from '../../simulation/workload/handle.ts';
import { LostWatch } from '../../simulation/workload/lost-watch.ts';
import { type ClientRunOptions, clientRun, conclude, overlay, withSessions } from './clients-rig.ts';

/*
 * A checker that cannot fail proves nothing. Here something between the clients and a good ensemble breaks one promise
 * each, and the checker of that promise must say so.
 */

/** Runs clients until a rule is violated; returns its name and message. */
async function broken(options: ClientRunOptions, seed = 5): Promise<{ rule: string; what: string }> {
  // One call at a time, unless a test wants otherwise: the wrapper adds latency, and reordered responses would be
  // detected first.
  const run = clientRun(seed, { ...options, plan: { pipelined: 0, ...options.plan } });
  const { sim, violations } = run;
  try {
    await sim.start();
    await sim.advance(8000);
    await conclude(run);
  } catch (error) {
    if (violations.length === 0) throw error;
  }
  return violations.length === 0 ? { rule: 'none', what: '' } : violations[0];
}

const session = (change: (session: Session) => Partial<Session>) => ({
  between: (node: EnsembleNode) => withSessions(node, change),
});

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

describe('writes', () => {
  test('one that was acknowledged but not applied', async () => {
    const now = nth(20);
    let last: Awaited<ReturnType<Session['setData']>> | undefined;
    const { rule } = await broken(
      session((inner) => ({
        setData: async (...args) => {
          if (last !== undefined && now()) return { ...last, version: last.version + 1 };
          last = await inner.setData(...args);
          return last;
        },
      })),
    );
    expect(rule).toBe('AcknowledgedWrites');
  });

  test('one that was rejected but applied', async () => {
    const now = nth(20);
    const { rule, what } = await broken(
      session((inner) => ({
        create: async (...args) => {
          const result = await inner.create(...args);
          if (now()) throw new ZabError('NODE_EXISTS', 'a lie');
          return result;
        },
      })),
    );
    expect([rule, what]).toEqual(['AcknowledgedWrites', expect.stringContaining('refused')]);
  });

  test('one that was reported as OVERLOADED but applied', async () => {
    const now = nth(20);
    const { rule, what } = await broken(
      session((inner) => ({
        setData: async (...args) => {
          const result = await inner.setData(...args);
          if (now()) throw new ZabError('OVERLOADED', 'a lie', 'not-done');
          return result;
        },
      })),
    );
    // Or it is mistaken for the next write.
    expect(['AcknowledgedWrites', 'SessionOrder'], what).toContain(rule);
  });

  test('one that was applied twice', async () => {
    const now = nth(20);
    const { rule } = await broken(
      session((inner) => ({
        setData: (...args) => {
          if (now()) inner.setData(...args).catch(() => {});
          return inner.setData(...args);
        },
      })),
    );
    expect(rule).toBe('AcknowledgedWrites');
  });

  test('one with another value', async () => {
    const now = from(20);
    const { rule } = await broken(
      session((inner) => ({
        setData: (path, data, ...rest) => inner.setData(path, now() ? `${String(data)}!` : data, ...rest),
      })),
    );
    expect(rule).toBe('AcknowledgedWrites');
  });

  test('a version that was not checked', async () => {
    const now = from(20);
    const { rule } = await broken(
      session((inner) => ({
        delete: (path, options) => inner.delete(path, now() ? { ...options, version: -1 } : options),
      })),
    );
    expect(rule).toBe('AcknowledgedWrites');
  });

  test('a Stat with a wrong field', async () => {
    const now = nth(20);
    const { rule } = await broken(
      session((inner) => ({
        create: async (...args) => {
          const result = await inner.create(...args);
          return now() ? { ...result, stat: { ...result.stat, cversion: 1 } } : result;
        },
      })),
    );
    expect(rule).toBe('AcknowledgedWrites');
  });
});

describe('calls', () => {
  test('responses out of order', async () => {
    const now = nth(20);
    const { rule } = await broken({
      plan: { pipelined: 1 },
      between: (node, program) =>
        withSessions(node, (inner) => ({
          getData: async (...args) => {
            const result = await inner.getData(...args);
            if (now()) await program.sleep(20);
            return result;
          },
        })),
    });
    expect(rule).toBe('SessionOrder');
  });

  test('reordered writes', async () => {
    const now = nth(5);
    const { rule } = await broken({
      plan: { pipelined: 1, pipeline: 20, aborted: 0 },
      between: (node, program) =>
        withSessions(node, (inner) => ({
          setAcl: async (...args) => {
            if (now()) await program.sleep(30);
            return inner.setAcl(...args);
          },
        })),
    });
    expect(['SessionOrder', 'AcknowledgedWrites']).toContain(rule);
  });

  test('a call that is never answered', async () => {
    const now = nth(20);
    const { rule } = await broken({
      plan: { clientsPerServer: 1 },
      ...session((inner) => ({ setData: (...args) => (now() ? new Promise(() => {}) : inner.setData(...args)) })),
      ensemble: { tickTime: 50 },
    });
    expect(rule).toBe('NoHang');
  });

  test('an error of an unexpected type', async () => {
    const now = nth(20);
    const { rule } = await broken(
      session((inner) => ({
        exists: (...args) => (now() ? Promise.reject(new TypeError('oops')) : inner.exists(...args)),
      })),
    );
    expect(rule).toBe('OnlyZabErrors');
  });
});

describe('reads', () => {
  /** Reads of each path that come back once more, much later. */
  function rememberingReads(when: () => boolean): (inner: Session) => Partial<Session> {
    const before = new Map<string, ZnodeData>();
    return (inner) => ({
      getData: async (path, options) => {
        const old = before.get(path);
        const now = await inner.getData(path, options);
        before.set(path, now);
        if (old === undefined || old.stat.mzxid.equals(now.stat.mzxid)) return now;
        return when() ? old : now;
      },
    });
  }

  test('time goes backwards', async () => {
    const { rule } = await broken(session(rememberingReads(nth(5))));
    expect(['MonotonicReads', 'ReadYourWrites', 'SyncedReads', 'ReadsAreCommitted']).toContain(rule);
  });

  test('a value that was never written', async () => {
    const now = nth(20);
    const { rule, what } = await broken(
      session((inner) => ({
        exists: async (...args) => {
          const stat = await inner.exists(...args);
          return stat !== null && now() ? { ...stat, version: stat.version + 1 } : stat;
        },
      })),
    );
    expect([rule, what]).toEqual(['ReadsAreCommitted', expect.stringContaining('never existed')]);
  });

  test('a child is missing', async () => {
    const now = nth(5);
    const { rule } = await broken(
      session((inner) => ({
        getChildren: async (...args) => {
          const result = await inner.getChildren(...args);
          return result.children.length > 1 && now() ? { ...result, children: result.children.slice(1) } : result;
        },
      })),
    );
    // No order of the session's calls shows such children either.
    expect(['ReadsAreCommitted', 'SessionOrder']).toContain(rule);
  });

  test('a sync that waits for nothing, on a server that lags behind', async () => {
    const lagging = (node: EnsembleNode, program: Program): EnsembleNode =>
      program.server === 1
        ? withSessions(node, (inner) => ({ sync: async () => void inner.sync().catch(() => {}) }))
        : node;
    const { rule } = await broken({ latency: [5, 60], between: lagging });
    expect(rule).toBe('SyncedReads');
  });
});

describe('watches', () => {
  const watching = (change: (deliver: Watcher, event: WatchEvent) => void, recursive: boolean) =>
    session((inner) => ({
      watch: ((path: string, listener: Watcher, options: object) =>
        typeof listener === 'function' && ('recursive' in options && options.recursive) === recursive
          ? inner.watch(path, (event) => change(listener, event), options)
          : inner.watch(path, listener as never, options)) as Session['watch'],
    }));

  test.each([false, true])('an event is lost (recursive: %s)', async (recursive) => {
    const now = nth(5);
    const { rule } = await broken(watching((deliver, event) => now() || deliver(event), recursive));
    expect(rule).toBe('Watches');
  });

  test('an event is delivered twice', async () => {
    const now = nth(5);
    const { rule } = await broken(
      watching((deliver, event) => {
        deliver(event);
        if (now()) deliver(event);
      }, true),
    );
    expect(rule).toBe('Watches');
  });

  test('an event is delivered too late', async () => {
    const now = nth(5);
    const late = (node: EnsembleNode, program: Program): EnsembleNode =>
      overlay(node, {
        watch: ((path: string, listener: Watcher, options: object) => {
          const deliver = (event: WatchEvent): void => {
            if (now()) void program.sleep(200).then(() => listener(event));
            else listener(event);
          };
          return node.watch(path, deliver, options);
        }) as EnsembleNode['watch'],
      });
    expect((await broken({ between: late })).rule).toBe('Watches');
  });

  test('an event has the wrong zxid', async () => {
    const now = nth(5);
    const { rule } = await broken(
      watching((deliver, event) => deliver(now() ? { ...event, zxid: event.zxid.add(1) } : event), true),
    );
    expect(rule).toBe('Watches');
  });
});

describe('one-shot watches', () => {
  const oneShot = (change: (deliver: Watcher, event: WatchEvent) => void) =>
    session((inner) => ({
      getData: (path, options) => {
        const { watch } = options ?? {};
        return inner.getData(
          path,
          watch === undefined ? options : { ...options, watch: (event) => change(watch, event) },
        );
      },
    }));

  test('a one-shot watch never fires', async () => {
    const now = from(5);
    const { rule, what } = await broken(oneShot((deliver, event) => now() || deliver(event)));
    expect([rule, what]).toEqual(['Watches', expect.stringMatching(/one-shot.*did not get/)]);
  });

  test('a one-shot watch fires twice', async () => {
    const now = nth(5);
    const { rule, what } = await broken(
      oneShot((deliver, event) => {
        deliver(event);
        if (now()) deliver(event);
      }),
    );
    expect([rule, what]).toEqual(['Watches', expect.stringMatching(/one-shot/)]);
  });

  test('a one-shot watch gets the wrong event', async () => {
    const now = nth(5);
    const { rule } = await broken(oneShot((deliver, event) => deliver(now() ? { ...event, type: 'created' } : event)));
    expect(rule).toBe('Watches');
  });

  test('a one-shot watch gets a false notification that its session is lost', async () => {
    const now = from(5);
    const { rule, what } = await broken(
      oneShot((deliver, event) => deliver(now() ? { ...event, type: 'overflow' } : event)),
    );
    expect([rule, what]).toEqual(['Watches', expect.stringMatching(/got overflow while the session is connected/)]);
  });

  test('a one-shot watch is not notified that its session has expired', () => {
    const said: string[] = [];
    const handle = { name: 'a', state: 'expired', session: { state: 'expired' } } as Handle;
    const watches = ['/told', '/untold', '/failed'].map(
      (path) => new LostWatch((_rule, what) => said.push(what), handle, path),
    );
    for (const [index, watch] of watches.entries()) watch.settled({ outcome: index === 2 ? 'error' : 'ok' } as Call);
    expect(watches[0].isChange({ type: 'overflow', path: '/told', zxid: ZXID_NONE })).toBe(false);
    for (const watch of watches) watch.finish();
    expect(said).toEqual(['one-shot watch of a on /untold did not get overflow when its session expired']);
  });
});

describe('iterators', () => {
  test('an iterator silently drops an event', async () => {
    const now = from(5);
    const { rule, what } = await broken(
      session((inner) => ({
        watch: ((path: string, ...rest: [object]) => {
          const stream = inner.watch(path, ...rest) as unknown as AsyncIterableIterator<WatchEvent>;
          if (typeof rest[0] === 'function') return stream;
          return overlay(stream, {
            next: async () => (now() ? stream.next().then(() => stream.next()) : stream.next()),
          });
        }) as Session['watch'],
      })),
    );
    expect([rule, what]).toEqual(['Watches', expect.stringMatching(/iterator/)]);
  });

  test('an iterator reports a false overflow', async () => {
    const now = from(5);
    const { rule, what } = await broken(
      session((inner) => ({
        watch: ((path: string, ...rest: [object]) => {
          const stream = inner.watch(path, ...rest) as unknown as AsyncIterableIterator<WatchEvent>;
          if (typeof rest[0] === 'function') return stream;
          const next = async (): Promise<IteratorResult<WatchEvent>> => {
            const { value, done } = await stream.next();
            return !done && now() ? { done, value: { ...value, type: 'overflow' } } : { done, value };
          };
          return overlay(stream, { next });
        }) as Session['watch'],
      })),
    );
    expect([rule, what]).toEqual(['Watches', expect.stringMatching(/iterator.*overflow/)]);
  });
});
