import { AsyncLocalStorage } from 'node:async_hooks';
import { beforeAll, describe, expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import { Group, type GroupOptions, type KeptSession, keepSession, type Member, Membership } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

let sim: Simulator;
let options: { clock: Simulator['clock'] };
beforeAll(async () => {
  sim = createSimulation({ seed: 12 });
  await sim.start();
  options = { clock: sim.machine(1).clock };
});

const open = (): Promise<Session> => sim.openSession(1);
const keep = (): KeptSession => keepSession((signal) => sim.node(1).openSession({ signal }), options);

/** Ends a session as if it had been silent for its timeout. */
async function expire({ id, password }: Session): Promise<void> {
  const other = await sim.node(1).openSession({ resume: { id, password } });
  await other.close();
}

const show = (members: readonly Member[]): string => members.map(({ id, znode }) => `${id}=${znode.text()}`).join(' ');
const sees = (expected: string) => (members: readonly Member[]) => show(members) === expected;

describe.each(['in process', 'over the wire'])('%s', (place) => {
  const path = `/groups/${place.replaceAll(' ', '-')}`;
  const connect = (): Promise<Session> => (place === 'in process' ? open() : sim.connect());

  it('a group lists its members by id, with their data', async () => {
    const group = new Group(await connect(), path, options);
    const told: string[] = [];
    group.on('change', (members, before) => told.push(`${show(before)} -> ${show(members)}`));
    expect(group.isCurrent).toBe(false);
    expect(await sim.run(group.when(() => true))).toEqual([]);
    const b = new Membership(await open(), path, 'b', { ...options, data: '2' });
    await sim.run(group.when(sees('b=2')));
    const data = Buffer.from('1');
    const a = group.join('a', data);
    // The caller may reuse its buffer immediately.
    data.fill('x');
    await sim.run(group.when(sees('a=1 b=2')));
    await sim.run(b.update('3'));
    await sim.run(group.when(sees('a=1 b=3')));
    await sim.run(a.close());
    await sim.run(group.when(sees('b=3')));
    expect(told).toEqual([' -> b=2', 'b=2 -> a=1 b=2', 'a=1 b=2 -> a=1 b=3', 'a=1 b=3 -> b=3']);
    expect([show(group.members), group.isCurrent]).toEqual(['b=3', true]);
    await sim.run(group.close());
    await sim.run(b.close());
    expect([show(group.members), group.isCurrent, told.length]).toEqual(['b=3', false, 4]);
    await expect(sim.run(group.when(() => true))).rejects.toMatchObject({ code: 'ABORTED' });
  });

  it('a wait for a condition can be aborted, and rejects if the condition throws', async () => {
    await using group = new Group(await connect(), `${path}/none`, options);
    const many = (members: readonly Member[]) => members.length >= 3;
    await expect(sim.run(group.when(many, { timeout: 100 }))).rejects.toMatchObject({ code: 'OPERATION_TIMEOUT' });
    await expect(sim.run(group.when(many, { signal: AbortSignal.abort() }))).rejects.toMatchObject({ code: 'ABORTED' });
    const wrong = () => {
      throw new Error('a mistake of the application');
    };
    await expect(sim.run(group.when(wrong))).rejects.toThrow('a mistake');
    await expect(sim.run(group.when(undefined as unknown as () => boolean))).rejects.toMatchObject({
      code: 'BAD_ARGUMENTS',
    });
    await sim.run(group.close());
  });
});

it('continues in the next session, and ends with a session that is not replaced', async () => {
  const kept = keep();
  const session = await open();
  const [group, single] = [new Group(kept, '/next', options), new Group(session, '/next', options)];
  const member = group.join('a', '1');
  const others = new Membership(await open(), '/next', 'b', { ...options, data: '1' });
  await sim.run(Promise.all([group.when(sees('a=1 b=1')), single.when(sees('a=1 b=1'))]));
  const [, b] = group.members;
  const never = expect(single.when(() => false)).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
  await sim.run(Promise.all([expire(kept.current!), expire(session)]));
  await sim.run(never);
  await sim.run(member.update('2'));
  // What has not changed is the same object.
  expect((await sim.run(group.when(sees('a=2 b=1'))))[1]).toBe(b);
  expect(single.isCurrent).toBe(false);
  await sim.run(Promise.all([member.close(), others.close(), group.close(), kept.close()]));
});

it('catches up after a reconnect', async () => {
  const client = sim.client();
  const group = new Group(await client.connect({ timeout: 30_000 }), '/missed', {
    clock: sim.machine(client.id).clock,
  });
  const there = new Membership(await open(), '/missed', 'there', options);
  const gone = new Membership(await open(), '/missed', 'gone', options);
  await sim.run(group.when((members) => members.length === 2));
  sim.isolate(client.id);
  await sim.until(() => !group.isCurrent);
  await sim.run(Promise.all([gone.close(), there.update('changed')]));
  const next = new Membership(await open(), '/missed', 'new', options);
  await sim.run(next.ready());
  expect(group.members).toHaveLength(2);
  sim.heal();
  await sim.run(group.when(sees('new= there=changed')));
  await sim.run(Promise.all([group.close(), there.close(), next.close()]));
});

it('a listener that throws changes nothing', async () => {
  const group = new Group(await open(), '/listeners', options);
  const errors: string[] = [];
  group.on('listenerError', (_, listener) => errors.push(listener));
  group.on('change', () => {
    throw new Error('a mistake of the application');
  });
  const member = group.join('a');
  await sim.run(group.when((members) => members.length === 1));
  await sim.run(member.close());
  await sim.run(group.when((members) => members.length === 0));
  expect(errors).toEqual(['event change', 'event change']);
  await sim.run(group.close());
});

it('reports why a group or a member cannot be read', async () => {
  const [session, owner] = [await open(), await open()];
  await owner.addAuth('digest', 'owner:secret');
  const acl = [{ perms: 31, scheme: 'auth', id: '' }];
  await owner.create('/private', '', { acl });
  const group = new Group(session, '/private', options);
  await expect(sim.run(group.when(() => true))).rejects.toMatchObject({ code: 'NO_AUTH' });
  await owner.setAcl('/private', [{ perms: 31, scheme: 'world', id: 'anyone' }]);
  const unreadable: string[] = [];
  group.on('unreadable', (path, error) => unreadable.push(`${path} ${(error as { code: string }).code}`));
  await owner.create('/private/secret', '', { acl, mode: 'ephemeral' });
  const member = group.join('open');
  await sim.run(group.when(sees('open=')));
  expect(unreadable).toEqual(['/private/secret NO_AUTH']);
  await sim.run(Promise.all([member.close(), group.close()]));
});

it('follows a member that changes and leaves while it is read', async () => {
  const session = await open();
  let released = Promise.resolve();
  let release = (): void => {};
  const holdReads = (): void => {
    released = new Promise((resolve) => void (release = resolve));
  };
  const slow = new Proxy(session, {
    get(target, name) {
      const value: unknown = Reflect.get(target, name);
      if (typeof value !== 'function') return value;
      if (name !== 'getData') return value.bind(target);
      return async (...args: unknown[]) => {
        const znode: unknown = await value.apply(target, args);
        await released;
        return znode;
      };
    },
  });
  const group = new Group(slow, '/changing', options);
  await sim.run(group.when(() => true));
  holdReads();
  const member = group.join('a', '1');
  await sim.run(member.ready());
  await sim.advance(10);
  await sim.run(member.update('2'));
  release();
  await sim.run(group.when(sees('a=2'), { timeout: 100 }));
  holdReads();
  await sim.run(member.update('3'));
  await sim.advance(10);
  await sim.run(member.close());
  release();
  await sim.advance(10);
  expect(group.members).toEqual([]);
  await sim.run(group.close());
});

it('reads each change once, however many members there are', async () => {
  const session = await open();
  const calls = new Map<string, number>();
  const counted = new Proxy(session, {
    get(target, name) {
      const value: unknown = Reflect.get(target, name);
      if (typeof value !== 'function') return value;
      return (...args: unknown[]) => {
        calls.set(String(name), (calls.get(String(name)) ?? 0) + 1);
        return value.apply(target, args);
      };
    },
  });
  const group = new Group(counted, '/large', options);
  await sim.run(group.when(() => true));
  const members = Array.from({ length: 300 }, (_, i) => new Membership(session, '/large', `m${i}`, options));
  await sim.run(group.when(({ length }) => length === members.length));
  expect(group.members.map(({ id }) => id)).toEqual(members.map(({ id }) => id).sort());
  await sim.run(Promise.all(members.slice(1).map((member) => member.close())));
  await sim.run(group.when(({ length }) => length === 1));
  expect([calls.get('watch'), calls.get('getChildren'), calls.get('getData')]).toEqual([1, 1, members.length]);
  await sim.run(Promise.all([members[0].close(), group.close()]));
});

describe('layouts of kazoo', () => {
  const of = async (layout: GroupOptions['layout']) => new Group(await open(), `/${layout}`, { ...options, layout });

  it('a party has its ids as data, and may have an id twice', async () => {
    const group = await of('kazoo');
    const members = [group.join('b/c'), group.join('a'), group.join('a')];
    const all = await sim.run(group.when(({ length }) => length === 3));
    expect(all.map(({ id }) => id)).toEqual(['a', 'a', 'b/c']);
    await sim.run(members[0].update('0'));
    await sim.run(group.when(([first]) => first.id === '0'));
    for (const name of sim.node(1).tree.getChildren('/kazoo')!) expect(name).toContain('__party__');
    expect(() => group.join('a', 'data')).toThrow('not supported in the layout kazoo');
    await sim.run(Promise.all([...members, group].map((one) => one.close())));
  });

  it('a shallow party has its ids in the names', async () => {
    const group = await of('kazoo-shallow');
    const members = [group.join('b-c', 'data'), group.join('a')];
    await sim.run(group.when(sees('a= b-c=data')));
    for (const name of sim.node(1).tree.getChildren('/kazoo-shallow')!) expect(name).toMatch(/^[^-]+-(a|b-c)$/);
    await sim.run(Promise.all([...members, group].map((one) => one.close())));
  });
});

it('rejects invalid arguments at once', async () => {
  const session = await open();
  const refused = (make: () => unknown, reason: string) =>
    expect(make).toThrow(expect.objectContaining({ code: 'BAD_ARGUMENTS', message: expect.stringContaining(reason) }));
  refused(() => new Group(session, 'bad', options), 'does not begin with /');
  refused(() => new Group(undefined as unknown as Session, '/bad', options), 'must be a session');
  refused(
    () => new Group(session, '/bad', { ...options, layout: 'party' as 'kazoo' }),
    'curator, kazoo, kazoo-shallow, not "party"',
  );
  refused(() => new Membership(session, '/bad', 'a/b', options), 'must not contain a slash');
  refused(() => new Membership(session, '/bad', '', options), 'invalid path');
  refused(() => new Membership(session, '/bad', 7 as unknown as string, options), 'must be a string');
  expect(sim.node(1).tree.exists('/bad')).toBeUndefined();
});

async function fill(path: string, count: number): Promise<void> {
  const session = await open();
  await session.createPath(path);
  await session.multi(Array.from({ length: count }, (_, i) => ({ type: 'create', path: `${path}/member-${i}` })));
  await sim.advance(100);
}

it('reads more members than the session may have calls in flight', async () => {
  await fill('/groups/large', 1000);
  await using group = new Group(await sim.connect({ maxOutstanding: 300 }), '/groups/large', options);
  expect(await sim.run(group.when(() => true))).toHaveLength(1000);
});

it('gives one clear error for a list over the reply limit, and does not fetch it repeatedly', async () => {
  await fill('/groups/too-large', 200);
  await using group = new Group(await sim.connect({ maxReplyBytes: 1024 }), '/groups/too-large', options);
  const failures: unknown[] = [];
  group.on('failed', (error) => failures.push(error));
  await sim.advance(30_000);
  await expect(group.when(() => true)).rejects.toMatchObject({ code: 'MARSHALLING_ERROR', path: '/groups/too-large' });
  expect(failures).toHaveLength(1);
});

it('awaits a condition, and calls it in the async context of its caller', async () => {
  await using group = new Group(await open(), '/groups/context', options);
  const tenant = new AsyncLocalStorage<string>();
  const seen = new Set<string>();
  const wait = (name: string) =>
    tenant.run(name, () => group.when(async ({ length }) => seen.add(`${name} ${tenant.getStore()}`) && length > 0));
  const waits = Promise.all([wait('a'), wait('b')]);
  await sim.advance(100);
  group.join('one');
  expect((await sim.run(waits)).map(show)).toEqual(['one=', 'one=']);
  expect([...seen]).toEqual(['a a', 'b b']);
});
