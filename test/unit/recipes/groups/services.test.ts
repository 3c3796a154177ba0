import { beforeAll, expect, it } from 'vitest';
import type { Random, Session } from 'zab-ensemble';
import { ServiceDiscovery, type ServiceInstance, type ServiceInstances, uriOf } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

interface Payload {
  readonly version: number;
}

let sim: Simulator;
let options: { clock: Simulator['clock']; random: Random };
beforeAll(async () => {
  sim = createSimulation({ seed: 13 });
  await sim.start();
  options = { clock: sim.machine(1).clock, random: sim.chance };
});

const open = (): Promise<Session> => sim.openSession(1);
const discovery = async (path: string): Promise<ServiceDiscovery<Payload>> =>
  new ServiceDiscovery(await open(), path, options);

/** What Curator 5.4.0 stores. */
const BY_CURATOR =
  '{"name":"mail","id":"j","address":"10.0.0.9","port":25,"sslPort":465,"payload":{"@class":"app.Payload","version":3},' +
  '"registrationTimeUTC":5,"serviceType":"DYNAMIC","uriSpec":{"parts":[{"value":"scheme","variable":true},{"value":"://",' +
  '"variable":false},{"value":"address","variable":true},{"value":"/","variable":false},{"value":"[","variable":true}]}}';

it('instances are found by service name, with their details', async () => {
  const services = await discovery('/services');
  const mail = services.instancesOf('mail');
  expect(await sim.run(services.names())).toEqual([]);
  const b = services.register({ name: 'mail', id: 'b', address: '10.0.0.7', port: 25, payload: { version: 1 } });
  const a = services.register({ name: 'mail', id: 'a', address: '10.0.0.8' });
  const other = services.register({ name: 'web', id: 'c' });
  await sim.run(Promise.all([other.ready(), mail.when(({ length }) => length === 2)]));
  expect(mail.instances).toEqual([a.instance, b.instance]);
  expect(await sim.run(services.names())).toEqual(['mail', 'web']);
  await sim.run(b.update({ payload: { version: 2 }, port: undefined }));
  const [, next] = await sim.run(mail.when(([, second]) => second.payload?.version === 2));
  expect(next).toMatchObject({ id: 'b', address: '10.0.0.7', port: 25 });
  expect(b.instance).toEqual(next);
  await sim.run(Promise.all([a, b, other].map((one) => one.close())));
  expect(await sim.run(mail.when(({ length }) => length === 0))).toEqual([]);
  await sim.run(mail.close());
});

it('stores and reads instances as Curator does', async () => {
  const services = await discovery('/curator');
  const mail = services.instancesOf('mail');
  const session = await open();
  await session.createPath('/curator/mail/j', BY_CURATOR, { mode: 'ephemeral' });
  const [theirs] = await sim.run(mail.when(({ length }) => length === 1));
  expect(theirs).toEqual({
    name: 'mail',
    id: 'j',
    address: '10.0.0.9',
    port: 25,
    sslPort: 465,
    payload: { '@class': 'app.Payload', version: 3 },
    registrationTimeUTC: 5,
    serviceType: 'DYNAMIC',
    uriSpec: '{scheme}://{address}/{[}',
    enabled: true,
  });
  expect(uriOf(theirs)).toBe('https://10.0.0.9/{');
  const { id, name, address, port, sslPort, uriSpec } = theirs;
  const ours = services.register({ name, id: 'k', address, port, sslPort, uriSpec, payload: theirs.payload });
  await sim.run(ours.ready());
  const stored = sim.node(1).tree.getData('/curator/mail/k')!.json();
  expect(stored).toEqual({
    ...JSON.parse(BY_CURATOR),
    id: 'k',
    registrationTimeUTC: ours.instance.registrationTimeUTC,
  });
  expect(id).toBe('j');
  await sim.run(Promise.all([ours.close(), mail.close(), session.close()]));
});

it('skips and reports entries that are not instances', async () => {
  const services = await discovery('/odd');
  const session = await open();
  const mail = services.instancesOf('mail');
  const unreadable: string[] = [];
  mail.on('unreadable', (path, error) => unreadable.push(`${path}: ${(error as Error).name}`));
  for (const [id, data] of Object.entries({ text: 'x', list: '[]', none: null }))
    await session.createPath(`/odd/mail/${id}`, data);
  await session.create('/odd/mail/little', '{}');
  const [little] = await sim.run(mail.when(({ length }) => length === 1));
  expect(little).toMatchObject({ id: 'little', name: 'mail', address: null, enabled: true });
  await sim.until(() => unreadable.length === 3);
  expect(unreadable.sort()).toEqual([
    '/odd/mail/list: TypeError',
    '/odd/mail/none: TypeError',
    '/odd/mail/text: SyntaxError',
  ]);
  await sim.run(mail.close());
});

/** Ids of what is chosen next. */
const choose = (from: ServiceInstances<Payload>, times: number): string =>
  Array.from({ length: times }, () => from.choose()?.id ?? '-').join('');

it('chooses among the instances that are registered and enabled', async () => {
  const services = await discovery('/choices');
  const lists = {
    inTurn: services.instancesOf('s'),
    random: services.instancesOf('s', 'random'),
    sticky: services.instancesOf('s', 'sticky'),
    own: services.instancesOf('s', (instances) => instances[instances.length - 1]),
  };
  await sim.run(lists.inTurn.ready());
  expect(choose(lists.inTurn, 2)).toBe('--');
  const [a, b, c, d] = ['a', 'b', 'c', 'd'].map((id) => services.register({ name: 's', id, enabled: id !== 'd' }));
  const settled = (ids: string) =>
    sim.run(
      Promise.all(
        Object.values(lists).map((list) =>
          list.when((all) => all.map(({ id, enabled }) => (enabled ? id : '')).join('') === ids),
        ),
      ),
    );
  await settled('abc');
  expect('abcabcab').toContain(choose(lists.inTurn, 6));
  expect(new Set(choose(lists.random, 100))).toEqual(new Set('abc'));
  expect(choose(lists.own, 2)).toBe('cc');
  const [stuck] = choose(lists.sticky, 1);
  expect(choose(lists.sticky, 5)).toBe(stuck.repeat(5));
  const gone = { a, b, c }[stuck]!;
  await sim.run(Promise.all([gone.close(), d.update({ enabled: true })]));
  await settled('abcd'.replace(stuck, ''));
  const [next] = choose(lists.sticky, 1);
  expect(next).not.toBe(stuck);
  expect(choose(lists.sticky, 5)).toBe(next.repeat(5));
  expect(new Set(choose(lists.inTurn, 3))).toEqual(new Set('abcd'.replace(stuck, '')));
  await sim.run(Promise.all([a, b, c, d, ...Object.values(lists)].map((one) => one.close())));
});

it('avoids an instance for a time, unless there is no other', async () => {
  const services = await discovery('/avoided');
  const list = services.instancesOf('s');
  const instances = ['a', 'b'].map((id) => services.register({ name: 's', id }));
  const [a, b] = await sim.run(list.when(({ length }) => length === 2));
  list.avoid(a, 1000);
  expect(choose(list, 3)).toBe('bbb');
  list.avoid(b, 3000);
  expect(new Set(choose(list, 4))).toEqual(new Set('ab'));
  await sim.advance(1500);
  expect(choose(list, 3)).toBe('aaa');
  // It has come back as another process.
  await sim.run(instances[1].close());
  instances[1] = services.register({ name: 's', id: 'b' });
  await sim.run(
    list.when((all) =>
      all.some(({ id, registrationTimeUTC }) => id === 'b' && registrationTimeUTC > b.registrationTimeUTC),
    ),
  );
  expect(new Set(choose(list, 4))).toEqual(new Set('ab'));
  await sim.run(Promise.all([...instances, list].map((one) => one.close())));
});

it('rejects invalid arguments, and keeps the published record when an update is rejected', async () => {
  const services = await discovery('/refused');
  const refused = (make: () => unknown, reason: string) =>
    expect(make).toThrow(expect.objectContaining({ code: 'BAD_ARGUMENTS', message: expect.stringContaining(reason) }));
  refused(() => services.register({ name: 'a/b', id: 'a' }), 'the name of a service');
  refused(() => services.register({ name: 'a', id: '' }), 'the id of a service');
  refused(() => services.register({ name: 'a', id: 'a', port: 70_000 }), 'the port must be');
  refused(() => services.register({ name: 'a', id: 'a', address: 1 as unknown as string }), 'the address must be');
  refused(() => services.register({ name: 'a', id: 'a', uriSpec: '{scheme' }), 'braces');
  refused(() => services.register({ name: 'a', id: 'a', payload: 1n as unknown as Payload }), 'is a bigint');
  refused(() => services.instancesOf('a', 'first' as 'random'), 'round-robin, random, sticky');
  refused(() => services.instancesOf('a/b'), 'the name of a service');
  refused(() => new ServiceDiscovery(undefined as unknown as Session, '/x'), 'must be a session');
  const entry = services.register({ name: 'a', id: 'a', payload: { version: 1 } });
  await sim.run(entry.ready());
  const tooLarge = { version: 'x'.repeat(2_000_000) as unknown as number };
  await expect(sim.run(entry.update({ payload: tooLarge }))).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  await expect(sim.run(entry.update({ port: -1 }))).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  const found: ServiceInstance<Payload> = entry.instance;
  expect(found).toMatchObject({ port: null, payload: { version: 1 } });
  await sim.run(entry.close());
});
