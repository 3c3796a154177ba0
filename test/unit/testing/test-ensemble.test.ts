import { createHook } from 'node:async_hooks';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { createConnection } from 'node:net';
import { afterEach, describe, expect, test } from 'vitest';
import { connect, formatZxid, memoryStorage, type Session } from '../../../src/index.ts';
import { json, keepSession, Lock, Queue } from '../../../src/recipes/index.ts';
import { createTestEnsemble, type TestEnsemble, type TestEnsembleOptions } from '../../../src/testing/index.ts';
import { eventually, passes } from '../../support/waiting.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function start(options?: number | TestEnsembleOptions): Promise<TestEnsemble> {
  const ensemble = await createTestEnsemble(options);
  cleanups.push(() => ensemble.close());
  return ensemble;
}

async function clientOf(servers: string): Promise<Session> {
  const client = await connect(servers, { backoff: { min: 5, max: 20 } });
  cleanups.push(() => client.close());
  return client;
}

const rolesOf = ({ nodes }: TestEnsemble): string[] => nodes.map(({ role }) => role).sort();
const holders = ({ nodes }: TestEnsemble, path: string): number[] =>
  nodes.filter(({ serving, tree }) => serving && tree.exists(path)).map(({ id }) => id);

describe('starting', () => {
  test.for([
    [undefined, ['following', 'following', 'leading']],
    [1, ['leading']],
    [{ size: 2, observers: 1 }, ['following', 'leading', 'observing']],
  ] as const)('%j gives the roles %j', async ([options, roles]) => {
    const ensemble = await start(options);
    expect(rolesOf(ensemble)).toEqual(roles);
    expect(ensemble.nodes.every(({ serving }) => serving)).toBe(true);
    expect(await ensemble.followers()).toEqual(ensemble.nodes.filter(({ role }) => role === 'following'));
    await (await ensemble.openSession()).create('/a');
  });

  test('node options apply to every node, also after a restart', async () => {
    const ensemble = await start({ tickTime: 500, procedures: { nothing: () => {} } });
    await ensemble.restart((await ensemble.leader()).id);
    for (const node of ensemble.nodes) {
      const session = await node.openSession({ timeout: 1 });
      expect(session.timeout).toBe(1000);
      await session.call('nothing');
    }
  });

  test.for([
    [{}, [4000, 40_000]],
    [{ maxSessionTimeout: 300 }, [300, 300]],
    [{ minSessionTimeout: 50_000 }, [50_000, 50_000]],
  ] as const)('%j grants session timeouts in the range %j', async ([options, range]) => {
    const ensemble = await start({ size: 1, ...options });
    const sessions = await Promise.all([1, 1e6].map((timeout) => ensemble.openSession({ timeout })));
    expect(sessions.map(({ timeout }) => timeout)).toEqual(range);
  });

  test.for([
    [{ sessionTimeout: 3000 }, 3000],
    [{ sessionTimeout: 60_000, fleet: true }, 60_000],
    [{ maxSessionTimeout: 3000 }, 3000],
  ] as const)('%j gives node.session a timeout of %i ms', async ([options, timeout]) => {
    const [{ session }] = (await start({ size: 1, ...options })).nodes;
    expect((await session.ready()).timeout).toBe(timeout);
  });

  test.for([
    [0, 'size'],
    [32, 'size'],
    [1.5, 'size'],
    ['3', '(all)'],
    [{ observers: -1 }, 'observers'],
    [{ clientPorts: 2181 }, 'clientPorts'],
    [{ tickTime: 0 }, 'tickTime'],
  ] as const)('%j is rejected', async ([options, name]) => {
    await expect(createTestEnsemble(options as number)).rejects.toMatchObject({
      code: 'BAD_OPTIONS',
      message: expect.stringContaining(`option ${name}:`),
    });
  });
});

describe('faults', () => {
  test.for(['stop', 'isolate'] as const)('leader() waits for the successor right after %s', async (fault) => {
    const ensemble = await start();
    const former = await ensemble.leader();
    const session = await ensemble.openSession();
    const done = ensemble[fault](former.id);
    const leader = await ensemble.leader();
    expect([leader.id === former.id, leader.role, former.serving]).toEqual([false, 'leading', false]);
    await session.create('/a');
    await done;
  });

  test('all nodes keep their data across a stop', async () => {
    const ensemble = await start();
    await (await ensemble.openSession()).create('/a');
    const before = ensemble.nodes;
    await Promise.all([1, 2, 3].map((id) => ensemble.stop(id)));
    await ensemble.stop(1);
    expect(rolesOf(ensemble)).toEqual(['stopped', 'stopped', 'stopped']);
    const first = await ensemble.restart(1);
    expect([first === ensemble.node(1), first === before[0], first.role]).toEqual([true, false, 'looking']);
    await Promise.all([2, 3, 3].map((id) => ensemble.restart(id)));
    expect(holders(ensemble, '/a')).toEqual([1, 2, 3]);
  });

  test('isolation lasts across restarts on both sides, until heal', async () => {
    const ensemble = await start();
    await Promise.all([2, 3].map((id) => ensemble.stop(id)));
    await ensemble.isolate(1);
    await Promise.all([2, 3].map((id) => ensemble.restart(id)));
    await ensemble.restart(1);
    await (await ensemble.openSession()).create('/a');
    expect(ensemble.node(1).role).toBe('looking');
    await ensemble.heal();
    expect(holders(ensemble, '/a')).toEqual([1, 2, 3]);
  });

  test('calls that need a quorum name the nodes that are missing', async () => {
    const ensemble = await start({ observers: 1 });
    const session = await ensemble.openSession();
    await ensemble.stop(1);
    await ensemble.isolate(2);
    const error = { code: 'CONNECTION_LOSS', message: expect.stringContaining('(stopped: 1; isolated: 2)') };
    for (const call of [ensemble.leader(), ensemble.followers(), ensemble.openSession(), ensemble.expire(session)])
      await expect(call).rejects.toMatchObject(error);
  });

  test('the only voter keeps leading when it is isolated from its observer', async () => {
    const ensemble = await start({ size: 1, observers: 1 });
    await ensemble.isolate(1);
    expect([(await ensemble.leader()).id, ensemble.node(2).serving]).toEqual([1, false]);
  });

  test('a node that the test shuts down itself counts as stopped', async () => {
    const ensemble = await start();
    const former = await ensemble.leader();
    await former.shutdown();
    expect((await ensemble.leader()).id).not.toBe(former.id);
    expect((await ensemble.restart(former.id)).role).toBe('following');
  });
});

describe('expire', () => {
  test('ends an in-process session on any node, and deletes its ephemeral znodes everywhere', async () => {
    const ensemble = await start({ observers: 1 });
    for (const node of ensemble.nodes) {
      const session = await node.openSession();
      await session.create('/a', null, { mode: 'ephemeral' });
      await ensemble.expire(session);
      expect([session.state, holders(ensemble, '/a')]).toEqual(['expired', []]);
      await expect(ensemble.expire(session)).rejects.toMatchObject({ code: 'UNKNOWN_SESSION' });
    }
  });

  test('ends the session of an isolated node, which learns of it after heal', async () => {
    const ensemble = await start();
    const session = await ensemble.node(1).openSession();
    await ensemble.isolate(1);
    await ensemble.expire(session);
    expect(session.state).toBe('suspended');
    await ensemble.heal();
    expect(session.state).toBe('expired');
  });

  test('expires the current session of node.session', async () => {
    const ensemble = await start(1);
    const { session } = ensemble.node(1);
    await expect(ensemble.expire(session)).rejects.toMatchObject({ code: 'UNKNOWN_SESSION' });
    const first = await session.ready();
    await ensemble.expire(session);
    expect(first.state).toBe('expired');
    expect(await session.ready()).not.toBe(first);
  });

  test('accepts an id in every form, and rejects anything else', async () => {
    const ensemble = await start(1);
    const forms = [(s: Session) => s.id, (s: Session) => s.id.toBigInt(), (s: Session) => formatZxid(s.id)];
    for (const form of forms) {
      const session = await ensemble.openSession();
      await ensemble.expire(form(session));
      expect(session.state).toBe('expired');
    }
    const kept = keepSession(() => ensemble.openSession());
    cleanups.push(() => kept.close());
    for (const bad of [undefined, 'one', new Uint8Array(7), kept])
      await expect(ensemble.expire(bad as string)).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  });
});

describe('client ports', () => {
  test('a session survives a restart of its server, which keeps its port', async () => {
    const ensemble = await start({ clientPorts: true });
    const addresses = ensemble.connectString.split(',');
    const client = await clientOf(addresses[0]);
    await client.create('/a', null, { mode: 'ephemeral' });
    const port = ensemble.node(1).ports.client!;
    await ensemble.stop(1);
    await once(createConnection(port, '127.0.0.1').resume(), 'close');
    await ensemble.restart(1);
    expect(ensemble.nodes.map(({ ports }) => `127.0.0.1:${ports.client}`)).toEqual(addresses);
    await eventually(
      'the client owns the znode',
      passes(async () => expect((await client.exists('/a'))?.ephemeralOwner).toEqual(client.id)),
      { timeout: 10_000 },
    );

    await ensemble.expire(client);
    await eventually(
      'the session expires',
      passes(() => expect(client.state).toBe('expired')),
      { timeout: 10_000 },
    );
  });

  test('node-zookeeper-client connects, and sees its session expire', async () => {
    const ensemble = await start({ clientPorts: true });
    const zookeeper = createRequire(import.meta.url)('node-zookeeper-client');
    const client = zookeeper.createClient(ensemble.connectString, { spinDelay: 10 });
    cleanups.push(() => client.close());
    client.connect();
    await once(client, 'connected');
    await new Promise((created) => client.create('/a', zookeeper.CreateMode.EPHEMERAL, created));
    await ensemble.leader();
    expect(holders(ensemble, '/a')).toEqual([1, 2, 3]);
    await Promise.all([once(client, 'expired'), ensemble.expire(client.getSessionId())]);
    expect(holders(ensemble, '/a')).toEqual([]);
  });

  test('there is no connect string without the option', async () => {
    const ensemble = await start(1);
    expect(ensemble.node(1).ports).toEqual({});
    expect(() => ensemble.connectString).toThrow('option clientPorts');
  });
});

describe('misuse and closing', () => {
  test('an unknown node id is rejected', async () => {
    const ensemble = await start();
    const error = { code: 'BAD_ARGUMENTS', message: expect.stringContaining('from 1 to 3, not 4') };
    expect(() => ensemble.node(4)).toThrow(expect.objectContaining(error));
    for (const call of [ensemble.stop(4), ensemble.restart(4), ensemble.isolate(4)])
      await expect(call).rejects.toMatchObject(error);
  });

  test('close ends a running recipe as a shutdown does, without a rejection', async () => {
    const ensemble = await start();
    const queue = new Queue(await ensemble.openSession(), '/queue', { codec: json() });
    await queue.put(1);
    let working!: Promise<void>;
    await new Promise<void>((resolve) => {
      working = queue.work(() => resolve());
    });
    await Promise.all([ensemble.close(), expect(working).resolves.toBeUndefined()]);
  });

  test('close aborts a lock that is never released', async () => {
    const ensemble = await start();
    const hold = await new Lock(await ensemble.openSession(), '/lock').acquire();
    await ensemble.close();
    expect(hold.signal.aborted).toBe(true);
  });

  test('close is idempotent, ends pending calls and rejects later ones', async () => {
    const ensemble = await start();
    const pending = Promise.allSettled([ensemble.restart(1), ensemble.leader()]);
    expect(ensemble.close()).toBe(ensemble[Symbol.asyncDispose]());
    await ensemble.close();
    expect(rolesOf(ensemble)).toEqual(['stopped', 'stopped', 'stopped']);
    expect(await pending).toMatchObject(Array(2).fill({ reason: { code: 'NODE_STOPPED' } }));
    const calls = [ensemble.stop(1), ensemble.restart(1), ensemble.isolate(1), ensemble.heal(), ensemble.openSession()];
    for (const call of calls) await expect(call).rejects.toMatchObject({ code: 'NODE_STOPPED' });
  });
});

test('a closed ensemble leaves no pending promise or resource for a test runner to report', async () => {
  const pending = new Map<number, Error>();
  const hook = createHook({
    init: (id, type) => /^(?:PROMISE|PQueueTask)$/.test(type) && pending.set(id, new Error()),
    promiseResolve: (id) => pending.delete(id),
  }).enable();
  cleanups.push(() => hook.disable());
  const ensemble = await start({ fleet: true, storage: () => memoryStorage() });
  const queue = new Queue(ensemble.node(1).session, '/jobs', { codec: json() });
  await queue.put(1);
  const stopping = new AbortController();
  await queue.work(() => stopping.abort(), { signal: stopping.signal });
  await ensemble.close();
  await new Promise(setImmediate);
  hook.disable();
  expect([...pending.values()].map(({ stack }) => stack).filter((stack) => stack.includes('/src/'))).toEqual([]);
});
