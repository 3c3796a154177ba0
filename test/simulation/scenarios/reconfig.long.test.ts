import { expect, test } from 'vitest';
import type { ServerSpec, Session, ZabError } from '../../../src/index.ts';
import { finale } from '../../../src/testing/explore/finale.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { bring, bringLedBy3, create, isPacket, level, linesOf, names, stage } from './kit.ts';
import { Held } from './seen.ts';

/*
 * Changes of members that have failed in Apache ZooKeeper, under the names of the reports. Server 3 leads 1, 2 and 3 at
 * first.
 */

const ensemble = { reconfigEnabled: true, skipAcl: true, standaloneEnabled: false };

const specs = (sim: Simulator, ...ids: number[]): ServerSpec[] => sim.specs.filter(({ id }) => ids.includes(id));

const membersAt = (sim: Simulator, id: number): number[] => sim.node(id).members.servers.map((server) => server.id);

async function begin(
  seed: number,
): Promise<{ sim: Simulator; session: Session; seen: ReturnType<typeof stage>['seen'] }> {
  const { sim, seen } = stage({ seed, ensemble });
  await bringLedBy3(sim);
  const session = await sim.openSession(3, { timeout: 60_000 });
  await create(session, '/before');
  return { sim, session, seen };
}

const codeOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'done',
    (error: ZabError) => error.code,
  );

test('ZOOKEEPER-2172: a server that is added between its snapshot and UPTODATE is a member, also after a restart', async () => {
  const { sim, session, seen } = await begin(2172);
  const acks = new Held();
  sim.filterSends((from, _to, message, send) => from !== 4 || !isPacket(message, 'ACK') || acks.keep(send));
  const four = sim.addServer({ id: 4 });
  await sim.until(() => acks.count > 0);
  await session.reconfigure({ add: [four] });
  expect(seen.has('4<3 UPTODATE')).toBe(false);
  sim.filterSends(null);
  acks.release();
  await sim.settled();
  expect(membersAt(sim, 4)).toEqual([1, 2, 3, 4]);
  for (const id of sim.servers) sim.crash(id, { power: true });
  await sim.start();
  // In the report the next server could not be added any more.
  const five = sim.addServer({ id: 5 });
  await sim.settled();
  await sim.run(sim.node(4).reconfigure({ add: [five] }));
  await finale(sim);
  expect([membersAt(sim, 4), names(sim, 5)]).toEqual([[1, 2, 3, 4, 5], ['before']]);
});

test('ZOOKEEPER-1699: a leader that loses the new quorum steps down, although it has the old one', async () => {
  const { sim, session } = await begin(1699);
  const joiners = [4, 5].map((id) => sim.addServer({ id }));
  await sim.settled();
  sim.filterSends((from, _to, message) => from <= 3 || !isPacket(message, 'ACK'));
  const { lastZxid } = sim.treeOf(3);
  const change = codeOf(session.reconfigure({ servers: [...specs(sim, 3), ...joiners] }));
  await sim.until(() => [1, 2, 3].every((id) => sim.durable.of(id).gt(lastZxid)));
  sim.partition([4, 5], [1, 2, 3]);
  const since = sim.now;
  expect(await sim.run(change)).toBe('CONNECTION_LOSS');
  // syncLimit is 5 ticks.
  expect(sim.now - since).toBeLessThan(7 * sim.tickTime);
  sim.filterSends(null);
  sim.heal();
  await finale(sim);
  expect(membersAt(sim, 1)).toEqual([3, 4, 5]);
});

test('ZOOKEEPER-1939: old members that have logged a reconfiguration do nothing without a quorum of the new ones', async () => {
  const { sim, session } = await begin(1939);
  const joiners = [4, 5].map((id) => sim.addServer({ id }));
  await sim.settled();
  // The new members may have continued among themselves, and the old ones cannot know.
  sim.filterSends((_from, to, message) => to > 3 || !isPacket(message, 'COMMITANDACTIVATE'));
  await session.reconfigure({ servers: joiners });
  await sim.until(() => [4, 5].includes(sim.leader ?? 0));
  await create(await sim.openSession(sim.leader!), '/elsewhere');
  for (const id of sim.servers) sim.crash(id, { power: true });
  sim.filterSends(null);
  for (const id of [1, 2]) sim.restart(id);
  await sim.advance(60 * sim.tickTime);
  expect([sim.leader, sim.isUp(1), sim.isUp(2)]).toEqual([undefined, true, true]);
  await bring(sim, 4, 5);
  sim.restart(3);
  await finale(sim);
  expect([membersAt(sim, 1), names(sim, 1)]).toEqual([
    [4, 5],
    ['before', 'elsewhere'],
  ]);
});

test('ZOOKEEPER-2202: an unreachable observer is added, and blocks no server', async () => {
  const { sim, session, seen } = await begin(2202);
  const four = sim.addServer({ id: 4, role: 'observer' });
  // Its machine is off: a connection to it is not refused, but runs into a timeout.
  sim.crash(4, { power: true });
  const from = seen.lines.length;
  await session.reconfigure({ add: [four] });
  for (let k = 0; k < 20; k++) {
    const before = sim.now;
    await create(session, `/w${k}`);
    expect(sim.now - before).toBeLessThan(50);
    await sim.advance(sim.tickTime);
  }
  expect(linesOf(seen, /looking|serves no more/, from)).toEqual([]);
  sim.crash(1);
  const restarted = sim.now;
  await bring(sim, 1);
  expect(sim.now - restarted).toBeLessThan(1000);
  sim.restart(4);
  await finale(sim);
  expect(sim.node(4).role).toBe('observing');
});

test('ZOOKEEPER-4708: a leader whose name resolves to another address than at its start stays the leader', async () => {
  const { sim } = await begin(4708);
  sim.crash(3, { power: true });
  sim.network.readdress(3, '10.1.0.3');
  sim.restart(3);
  // Server 1 learns by a timeout alone that the old address is silent.
  await sim.until(
    () => sim.leader === 3 && [1, 2].every((id) => sim.serves(id, 3) && sim.node(id).epoch === sim.node(3).epoch),
  );
  const { epoch } = sim.node(3);
  const session = await sim.openSession(3);
  const four = sim.addServer({ id: 4 });
  await sim.settled();
  await session.reconfigure({ add: [four], remove: [1] });
  await create(session, '/after');
  expect([sim.leader, sim.node(3).epoch]).toEqual([3, epoch]);
  await finale(sim);
});

test('ZOOKEEPER-2847, 3540: a server whose client port is named for the first time keeps it open', async () => {
  const { sim, session } = await begin(2847);
  const client = await sim.connect({ servers: [1] });
  const binds = sim.network.counts.get('network: listen') ?? 0;
  const named = specs(sim, 1).map((server) => ({ ...server, client: { host: '0.0.0.0', port: 2181 } }));
  await session.reconfigure({ add: named });
  await sim.until(() => sim.node(1).members.servers.some((server) => server.client !== undefined));
  await create(client, '/same-connection');
  await create(await sim.connect({ servers: [1] }), '/next-connection');
  expect(sim.network.counts.get('network: listen') ?? 0).toBe(binds);
  await finale(sim);
});

test('ZOOKEEPER-2746: when the designated leader dies immediately, another one leads without waiting for it', async () => {
  const { sim, session } = await begin(2746);
  const joiners = [4, 5].map((id) => sim.addServer({ id }));
  await sim.settled();
  await session.reconfigure({ add: joiners });
  const { lastZxid } = sim.treeOf(3);
  session.reconfigure({ remove: [3] }).catch(() => {});
  await sim.until(() => sim.treeOf(3).lastZxid.gt(lastZxid));
  await sim.until(() => [1, 2, 4, 5].some((id) => sim.treeOf(id).lastZxid.gt(lastZxid)));
  const since = sim.now;
  const named = Number(/server (\d) leads/.exec(sim.story(100))?.[1]);
  expect([1, 2, 4, 5]).toContain(named);
  sim.crash(named);
  await sim.until(() => sim.leader !== undefined && sim.leader !== 3);
  // initLimit is 10 ticks.
  expect(sim.now - since).toBeLessThan(sim.tickTime);
  await create(await sim.openSession(sim.leader!), '/after');
  sim.restart(named);
  await finale(sim);
  expect(membersAt(sim, 3)).toEqual([1, 2, 4, 5]);
});

test('ZOOKEEPER-2865: a server joins with an outdated list in which one member still has its address', async () => {
  const { sim, session } = await begin(2865);
  const moved = specs(sim, 2, 3).map((server) => ({
    ...server,
    quorumPort: 2900 + server.id,
    electionPort: 3900 + server.id,
  }));
  for (const server of moved) await sim.run(sim.node(1).reconfigure({ add: [server] }));
  await sim.settled();
  const four = sim.addServer({ id: 4 });
  await sim.until(() => sim.isUp(4) && sim.node(4).serving);
  expect(sim.node(4).members.servers.find(({ id }) => id === 3)).toMatchObject({
    quorumPort: 2903,
    electionPort: 3903,
  });
  await sim.run(sim.node(4).reconfigure({ add: [four] }));
  await session.ready();
  await create(session, '/after');
  await finale(sim);
  expect(names(sim, 4)).toEqual(['after', 'before']);
});

test('ZOOKEEPER-2193: a server at the address of another one is refused, and nothing has changed', async () => {
  const { sim, session, seen } = await begin(2193);
  const { version } = await session.getConfig();
  const four = sim.addServer({ id: 4 });
  await sim.settled();
  const from = seen.lines.length;
  const [second] = specs(sim, 2);
  for (const wrong of [
    { ...four, host: second.host },
    { ...second, electionPort: second.quorumPort },
  ]) {
    expect(await codeOf(session.reconfigure({ add: [wrong] }))).toBe('BAD_ARGUMENTS');
  }
  expect((await session.getConfig()).version).toEqual(version);
  expect(linesOf(seen, /looking/, from)).toEqual([]);
  await session.reconfigure({ add: [four] });
  await level(sim, 3, 1, 2, 4);
  await finale(sim);
});

test('ZOOKEEPER-1806: all voters become observers, and the joining servers lead', async () => {
  const { sim, session } = await begin(1806);
  const joiners = [4, 5].map((id) => sim.addServer({ id }));
  await sim.settled();
  const observers = specs(sim, 1, 2, 3).map((server) => ({ ...server, role: 'observer' as const }));
  await session.reconfigure({ servers: [...joiners, ...observers] });
  await sim.until(() => [1, 2, 3].every((id) => sim.node(id).role === 'observing' && sim.node(id).serving));
  expect([4, 5]).toContain(sim.leader);
  await session.ready();
  await create(session, '/after');
  for (const id of sim.servers) sim.crash(id, { power: true });
  await sim.start();
  await finale(sim);
  expect([names(sim, 5), sim.node(3).role]).toEqual([['after', 'before'], 'observing']);
});

test('ZOOKEEPER-3814: without reconfigEnabled a server with a different list changes no server’s membership', async () => {
  const { sim, seen } = stage({ seed: 3814 });
  await bringLedBy3(sim);
  const from = seen.lines.length;
  sim.addServer({ id: 4 });
  await sim.advance(10 * sim.tickTime);
  expect(sim.node(4).serving).toBe(false);
  expect(linesOf(seen, /^[123] .*(looking|serves no more)/, from)).toEqual([]);
  // A server that looks for a leader hears server 4 as well.
  sim.crash(3);
  await sim.until(() => sim.leader === 2 && sim.serves(1, 2));
  expect([1, 2].map((id) => membersAt(sim, id))).toEqual([
    [1, 2, 3],
    [1, 2, 3],
  ]);
});
