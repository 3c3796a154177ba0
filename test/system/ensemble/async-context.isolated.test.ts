import { AsyncLocalStorage } from 'node:async_hooks';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { connect, createEnsembleNode, type EnsembleNode, type Session, systemClock } from '../../../src/index.ts';
import { Group, json, keepSession, Lock, Queue, Schedule, SharedValue, text } from '../../../src/recipes/index.ts';
import { createSimulation } from '../../../src/testing/index.ts';
import { sample } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';
import { scratch } from '../../unit/operations/archive/server.ts';

setFlagsFromString('--expose-gc');
const collect: () => void = runInNewContext('gc');

const request = new AsyncLocalStorage<unknown>();
const clientPort = { clientHost: '127.0.0.1', clientPort: 0 };
const addressOf = (node: EnsembleNode): string => `127.0.0.1:${node.ports.client}`;

/** The contexts in which each callback has run. */
class Contexts {
  readonly seen: Record<string, unknown[]> = {};

  of(name: string): () => undefined {
    this.seen[name] = [];
    return () => {
      if (!this.seen[name].includes(request.getStore())) this.seen[name].push(request.getStore());
    };
  }

  allCalled(): Promise<true> {
    return eventually('every callback has run', () => Object.values(this.seen).every(({ length }) => length > 0));
  }

  except(...allowed: unknown[]): [string, unknown][] {
    return Object.entries(this.seen).flatMap(([name, stores]) =>
      stores.filter((store) => !allowed.includes(store)).map((store): [string, unknown] => [name, store]),
    );
  }
}

async function openWith(kind: string, logger?: () => void): Promise<{ node: EnsembleNode; session: Session }> {
  const node = await createEnsembleNode({
    dataDir: scratch()('data'),
    thread: kind === 'a thread',
    logger,
    ...clientPort,
  });
  onTestFinished(() => node.stop());
  const session = await (kind === 'connect' ? connect(addressOf(node), { logger }) : node.session.ready());
  onTestFinished(() => session.close().catch(() => {}));
  return { node, session };
}

describe.each(sample(['a node', 'a thread', 'connect'], 2))('with %s', (kind) => {
  const open = (logger?: () => void) => openWith(kind, logger);

  test('listeners and the logger run in no context', async () => {
    const contexts = new Contexts();
    const { node, session } = await request.run('first', open, contexts.of('logger'));
    const value = new SharedValue(session, '/value', { codec: json<number>(), initial: 0 });
    const group = request.run('first', () => new Group(session, '/group'));
    const live = await request.run('first', () => value.follow());
    live.on('change', contexts.of('value event'));
    group.on('change', contexts.of('group event'));
    node.watch('/watched', contexts.of('node.watch'));
    node.on('serving', contexts.of('node event'));
    session.on('state', contexts.of('session event'));
    await request.run('second', () => session.exists('/watched', { watch: contexts.of('one-shot watch') }));
    await Promise.all([
      request.run('visitor', () => session.create('/visit')),
      request.run('admin', () => Promise.all([session.create('/watched'), value.set(1), group.join('a').ready()])),
    ]);
    await group.when(({ length }) => length === 1);
    await eventually('the value has changed', () => live.current.value === 1);
    await request.run('last', async () => {
      await Promise.all([live.close(), group.close()]);
      await session.close();
      await node.shutdown();
    });
    await contexts.allCalled();
    expect(contexts.except(undefined)).toEqual([]);
  });

  test('a job runs in the context of its own call, or in none', async () => {
    const contexts = new Contexts();
    const { session } = await request.run('first', open);
    const queue = new Queue(session, '/queue', { codec: text });
    const lock = new Lock(session, '/lock');
    const stop = new AbortController();
    const { signal } = stop;
    await request.run('visitor', () => queue.put('before'));
    const hold = await request.run('visitor', () => lock.acquire());
    const [handled, worked] = [contexts.of('queue'), vi.fn()];
    const jobs = request.run('own', () => [
      queue.work(() => worked(handled()), { signal }),
      lock.run(contexts.of('lock')),
      new Schedule(session, '/schedule', { every: 100 }).run(contexts.of('schedule'), { signal }),
    ]);
    await request.run('visitor', () => Promise.all([queue.put('after'), hold.release()]));
    await contexts.allCalled();
    await eventually('both elements are handled', () => worked.mock.calls.length === 2);
    stop.abort();
    await Promise.allSettled(jobs);
    expect(contexts.except('own', undefined)).toEqual([]);
  });

  test('the request that has started it and written through it can be collected', async () => {
    const [user, opened] = await (async () => {
      const store = {};
      const result = await request.run(store, async () => {
        const { node, session } = await open();
        await session.create('/written');
        return { node, session };
      });
      return [new WeakRef(store), result] as const;
    })();
    await eventually(
      'the context is collected',
      async () => {
        await nextTurn();
        collect();
        return user.deref() === undefined;
      },
      { timeout: 10_000 },
    );
    expect(opened.node.serving).toBe(true);
  });
});

test('a procedure never runs in the context of another call', async () => {
  const seen: [unknown, unknown][] = [];
  const note = (_tree: unknown, caller: unknown): [] => {
    seen.push([caller, request.getStore()]);
  };
  await using node = await createEnsembleNode({ dataDir: scratch()('data'), procedures: { note } });
  // The first calls wait for the session, and are sent together.
  for (let round = 0; round < 2; round++)
    await Promise.all([1, 2, 3].map((caller) => request.run(caller, () => node.session.call('note', caller))));
  expect(seen).toHaveLength(6);
  expect(seen.filter(([caller, store]) => store !== undefined && store !== caller)).toEqual([]);
});

test('a node that a request starts, and the sessions that it keeps, do not inherit its context', async () => {
  const contexts = new Contexts();
  const servers = [{ id: 1, host: '127.0.0.1', quorumPort: 2888, electionPort: 3888 }];
  const audit = contexts.of('audit');
  await using node = createEnsembleNode({
    id: 1,
    servers,
    standalone: true,
    dataDir: scratch()('data'),
    audit,
    ...clientPort,
  });
  await request.run('first', () => node.start());
  const opening = contexts.of('open');
  await using kept = request.run('first', () => keepSession(() => opening() ?? connect(addressOf(node))));
  await request.run('visitor', async () => (await kept.ready()).create('/audited'));
  await contexts.allCalled();
  expect(contexts.except(undefined)).toEqual([]);
});

test('a listener that enters a context does not pass it to the next one', async () => {
  const contexts = new Contexts();
  await using node = await createEnsembleNode({ dataDir: scratch()('data') });
  node.watch('/watched', () => request.enterWith('entered'));
  node.watch('/watched', contexts.of('next'));
  await node.session.create('/watched');
  await node.session.delete('/watched');
  expect(contexts.seen).toEqual({ next: [undefined] });
});

test('the system clock calls back in no context', async () => {
  const contexts = new Contexts();
  const clock = systemClock();
  request.run('first', () => clock.defer(contexts.of('deferred')));
  request.run('second', () => clock.setTimer(0, contexts.of('timer')));
  await contexts.allCalled();
  expect(contexts.except(undefined)).toEqual([]);
});

test('a request that loads the package leaves no context behind', async () => {
  vi.resetModules();
  // The module must be evaluated within the request, whatever the loader does.
  const loaded = vi.fn(() => request.enterWith('loader'));
  vi.doMock('node:async_hooks', async (original) => {
    const hooks = await original<typeof import('node:async_hooks')>();
    return {
      get AsyncResource() {
        if (loaded.mock.calls.length === 0) loaded();
        return hooks.AsyncResource;
      },
    };
  });
  const { detached } = await import('../../../src/base/util/detached.ts');
  vi.doUnmock('node:async_hooks');
  expect(loaded).toHaveBeenCalled();
  expect(request.run('caller', () => detached(() => request.getStore()))).toBeUndefined();
});

test('in the simulator a listener loses the context of a request, and keeps simulated time', async () => {
  const sim = createSimulation({ seed: 1, servers: 1, simulateGlobals: true });
  onTestFinished(() => sim.close());
  await sim.start();
  const seen: unknown[] = [];
  sim.spawn(1, async ({ node, clock }) => {
    const session = await node.session.ready();
    session.once('state', () => seen.push(request.getStore(), Date.now() - clock.wall()));
    await request.run('visitor', () => session.close());
  });
  await sim.until(() => seen.length > 0);
  expect(seen).toEqual([undefined, 0]);
});
