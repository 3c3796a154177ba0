import { expect, test } from 'vitest';
import { createSimulation } from '../../../../src/testing/index.ts';
import { failure, Lab } from './fake-servers.ts';

const ADDRESSES = ['10.0.0.1', '10.0.0.2', '10.0.0.3'];

/** A client whose only name has these addresses. */
function named(addresses: readonly string[] | Error | null = ADDRESSES): Lab {
  const lab = new Lab();
  lab.sockets.names.set('zk', addresses);
  return lab;
}

const dialled = (lab: Lab): string[] => lab.sockets.dialled.map(({ host, port }) => `${host} ${port}`);

/** The client dials each address in turn, and all refuse. */
async function refuse(lab: Lab, times: number): Promise<void> {
  for (let i = 0; i < times; i++) {
    const before = lab.sockets.dialled.length;
    lab.server.close('refused');
    while (lab.sockets.dialled.length === before) await lab.clock.advance(10);
  }
}

test('every address of a name counts as a server', async () => {
  const lab = named();
  const opening = lab.connect('zk:7');
  await lab.clock.turn();
  await refuse(lab, 2);
  expect(dialled(lab)).toEqual(ADDRESSES.map((address) => `${address} 7`));
  expect(lab.sockets.asked).toEqual(['zk']);
  lab.server.accept();
  lab.server.welcome();
  expect((await opening).state).toBe('connected');
});

test('a name is resolved again in each round: new addresses are tried, removed ones are not', async () => {
  const lab = named(['10.0.0.1', '10.0.0.2']);
  void failure(lab.connect('zk:7'));
  await lab.clock.turn();
  await refuse(lab, 1);
  lab.sockets.names.set('zk', ['10.0.0.2', '10.0.0.9']);
  await refuse(lab, 4);
  expect(dialled(lab)).toEqual(['10.0.0.1 7', '10.0.0.2 7', '10.0.0.2 7', '10.0.0.9 7', '10.0.0.2 7', '10.0.0.9 7']);
});

test('a session that has lost its server finds the replacement', async () => {
  const lab = named();
  const { server, states } = await lab.session({}, 'zk:7');
  // All have been replaced since: none of the addresses known before is worth a try.
  lab.sockets.names.set('zk', ['10.0.0.9']);
  server.close();
  expect((await lab.redial()).host).toBe('10.0.0.9');
  lab.server.welcome();
  await lab.clock.turn();
  expect(states).toEqual(['suspended', 'connected']);
});

test.each([
  ['fails', new Error('getaddrinfo EAI_AGAIN zk')],
  ['gets no answer', null],
])('a lookup that %s during a session: the previous addresses are used', async (_how, found) => {
  const lab = named();
  const { server, states } = await lab.session({}, 'zk:7');
  lab.sockets.names.set('zk', found);
  server.close();
  const lostAt = lab.clock.now();
  expect((await lab.redial()).host).toBe('10.0.0.2');
  expect(lab.clock.now() - lostAt).toBeLessThan(1000);
  lab.server.welcome();
  await lab.clock.turn();
  expect(states).toEqual(['suspended', 'connected']);
  // The watch for an overdue answer has ended by then, and only the ping is due.
  await lab.clock.advance(2000);
  expect(lab.clock.timers.size).toBe(1);
});

test('a lookup that hangs does not delay other servers, and is repeated', async () => {
  const lab = named(null);
  const opening = lab.connect('zk:7,10.0.0.9:8', { openTimeout: 60_000 });
  await lab.clock.advance(600);
  expect(dialled(lab)).toEqual(['10.0.0.9 8']);
  await refuse(lab, 3);
  expect(lab.sockets.asked).toEqual(['zk']);
  lab.sockets.names.set('zk', ADDRESSES);
  await lab.clock.advance(11_000);
  await refuse(lab, 2);
  expect(lab.sockets.asked.length).toBeGreaterThan(1);
  expect(dialled(lab)).toContain('10.0.0.1 7');
  lab.server.accept();
  lab.server.welcome();
  await opening;
});

test('names that never resolve: the error says so, with outcome not-done', async () => {
  const lab = named(new Error('getaddrinfo ENOTFOUND zk'));
  lab.sockets.names.set('slow', null);
  const opening = failure(lab.connect('zk:7,slow:7', { openTimeout: 30_000 }));
  await lab.clock.advance(30_000);
  expect(await opening).toMatchObject({ code: 'CONNECTION_LOSS', outcome: 'not-done' });
  expect((await opening).message).toContain('zk: getaddrinfo ENOTFOUND zk; slow: DNS lookup still in progress');
  expect([lab.clock.timers.size, dialled(lab)]).toEqual([0, []]);
});

test('two names of one server count once, and IPv6 and IPv4 addresses can be mixed', async () => {
  const lab = named(['10.0.0.1', '::1']);
  void failure(lab.connect('zk:7,10.0.0.1:7,[::1]:7,[::1]:8'));
  await lab.clock.turn();
  await refuse(lab, 3);
  expect(dialled(lab)).toEqual(['10.0.0.1 7', '::1 7', '::1 8', '10.0.0.1 7']);
});

test('a read-only session probes every address of the name for a quorum', async () => {
  const lab = named();
  const opening = lab.connect('zk:7', { readOnly: true });
  await lab.clock.turn();
  await refuse(lab, 3);
  lab.server.accept();
  lab.server.welcome({ readOnly: true });
  const session = await opening;
  const words: string[] = [];
  while (words.length < 3) {
    const before = lab.sockets.dialled.length;
    while (lab.sockets.dialled.length === before) await lab.clock.advance(10);
    lab.server.accept();
    words.push(`${lab.server.host} ${lab.server.word}`);
    lab.server.raw(new TextEncoder().encode(words.length === 3 ? 'rw' : 'ro'));
  }
  expect(words.sort()).toEqual(ADDRESSES.map((address) => `${address} isro`));
  const { host } = lab.server;
  expect((await lab.redial()).host).toBe(host);
  lab.server.welcome();
  await lab.clock.turn();
  expect([session.state, session.readOnly]).toEqual(['connected', false]);
});

test('with one name for the whole ensemble, the session leaves a server that has lost its quorum', async () => {
  using simulation = createSimulation({ seed: 14, ensemble: { tickTime: 500 } });
  await simulation.start();
  const session = await simulation.connect({ servers: 'ensemble', timeout: 6000 });
  const states: string[] = [];
  session.on('state', (state) => states.push(state));
  await session.create('/mine', null, { mode: 'ephemeral' });
  for (const id of simulation.servers) {
    const others = simulation.servers.filter((other) => other !== id);
    simulation.partition([id], others);
    // Its address is gone as well, as that of a server that is not ready.
    simulation.network.alias('ensemble', others);
    await simulation.advance(10_000);
    await simulation.until(() => session.state === 'connected');
    expect((await session.exists('/mine'))?.ephemeralOwner.eq(session.id)).toBe(true);
    simulation.heal();
    simulation.network.alias('ensemble', simulation.servers);
    await simulation.settled();
  }
  expect(states.length).toBeGreaterThan(0);
  expect(states).not.toContain('expired');
});
