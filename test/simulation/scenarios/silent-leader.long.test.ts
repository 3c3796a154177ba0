import { expect, test } from 'vitest';
import { finale } from '../../../src/testing/explore/finale.ts';
import type { SimulationOptions } from '../../../src/testing/simulation-options.ts';
import { createSimulation, type Simulator } from '../../../src/testing/simulator.ts';
import { Packet } from '../../../src/zab/messages.ts';
import { thorough } from '../../support/thorough.ts';
import { bringLedBy3, create } from './kit.ts';

const TIMEOUT = 600;
/** One more heartbeat, and an election that does not wait for `finalizeWait`. */
const FAILOVER = 1.2 * TIMEOUT + 100;

const simulation = (options: Partial<SimulationOptions> = {}): Simulator =>
  createSimulation({ seed: 1, ensemble: { leaderTimeout: TIMEOUT, autocreate: true }, ...options });

/** The others see this `leaderTimeout` of the server. Undefined: none, as of Apache ZooKeeper. */
function announce(sim: Simulator, id: number, leaderTimeout: number | undefined): void {
  sim.filterVotes((from, _to, message, send) => {
    if (from !== id || message.kind !== 'notification') return true;
    send({ ...message, extension: { ...message.extension, leaderTimeout } });
    return false;
  });
}

/** Cuts off the leader. Returns how long it takes until all others serve with a new one, ms. */
async function failover(sim: Simulator): Promise<number> {
  const [old, since] = [sim.leader!, sim.now];
  sim.isolate(old);
  await sim.until(() => sim.leader !== old && sim.servers.every((id) => id === old || sim.serves(id, sim.leader!)));
  return sim.now - since;
}

test.each([
  { servers: 3, observers: 0, bound: FAILOVER },
  { servers: 5, observers: 0, bound: FAILOVER },
  // An observer may have to ask for the leader again.
  { servers: 5, observers: 1, bound: FAILOVER + 200 },
])('$servers voters and $observers observers replace a silent leader in $bound ms', async ({ bound, ...shape }) => {
  const sim = simulation(shape);
  await sim.start();
  await sim.advance(5000);
  const old = sim.leader!;
  expect(await failover(sim)).toBeLessThan(bound);
  await sim.until(() => !sim.node(old).serving, TIMEOUT / 2);
  sim.heal();
  await finale(sim);
});

test('a leader that goes silent while it synchronises its followers is replaced as fast', async () => {
  const sim = simulation({ servers: 5 });
  await sim.start();
  let silent: { id: number; since: number } | undefined;
  sim.filterSends((from, _to, message) => {
    if (silent === undefined && message.type === Packet.NEWLEADER) {
      silent = { id: from, since: sim.now };
      sim.isolate(from);
    }
    return true;
  });
  sim.crash(sim.leader!);
  await sim.until(() => sim.leader !== undefined);
  expect(sim.leader).not.toBe(silent!.id);
  expect(sim.now - silent!.since).toBeLessThan(FAILOVER);
});

test('a follower that alone has lost the leader keeps its link and its calls', async () => {
  const sim = simulation();
  await bringLedBy3(sim);
  const session = await sim.openSession(1);
  sim.always('AllServe', () => sim.servers.every((id) => sim.node(id).serving));
  sim.partition([3], [1]);
  const created = session.create('/a', '');
  await sim.advance(5 * TIMEOUT);
  sim.heal();
  await created;
});

test('busy quorum links and slow disks do not count as silence', async () => {
  const sim = simulation();
  await bringLedBy3(sim);
  const session = await sim.openSession(3);
  sim.always('AllServe', () => sim.servers.every((id) => sim.node(id).serving));
  // Nothing arrives on a quorum link, as behind a large proposal.
  const held: (() => void)[] = [];
  sim.filterSends((_from, _to, _message, send) => held.push(send) === 0);
  for (const id of sim.servers) sim.disk(id).hang();
  const created = create(session, '/a');
  await sim.advance(5 * TIMEOUT);
  sim.filterSends(null);
  for (const send of held) send();
  for (const id of sim.servers) sim.disk(id).resume();
  await created;
});

test('with a voter that lacks the option, syncLimit applies', async () => {
  const sim = simulation();
  announce(sim, 1, undefined);
  await bringLedBy3(sim);
  await sim.advance(2 * TIMEOUT);
  sim.always('OthersServe', () => sim.node(2).serving && sim.node(3).serving);
  sim.isolate(3);
  await sim.advance(8000);
});

test('the longest timeout of the voters applies', async () => {
  const sim = simulation();
  announce(sim, 1, 4 * TIMEOUT);
  await bringLedBy3(sim);
  await sim.advance(2 * TIMEOUT);
  const since = sim.now;
  sim.isolate(3);
  await sim.until(() => !sim.node(3).serving, 5 * TIMEOUT);
  expect(sim.now - since).toBeGreaterThan(3.5 * TIMEOUT);
});

test.each([
  [TIMEOUT, 20],
  [0, 0],
])('an idle ensemble with leaderTimeout %i sends %i heartbeats in 600 ms', async (leaderTimeout, expected) => {
  const sim = simulation({ ensemble: { leaderTimeout } });
  await sim.start();
  await sim.advance(1000);
  let sent = 0;
  sim.filterVotes(() => ++sent > 0);
  await sim.advance(20 * TIMEOUT);
  expect(sent / 20).toBeCloseTo(expected, 0);
});

test('a timeout that is too short is refused', async () => {
  await expect(simulation({ ensemble: { leaderTimeout: 49 } }).start()).rejects.toThrow(
    /leaderTimeout.*0 or at least 50 ms/,
  );
});

test('the timeout grows with the ephemerals of the largest session, whose close blocks a leader', async () => {
  const sim = simulation({ ensemble: { leaderTimeout: 50 } });
  await sim.start();
  const [leader, { epoch }] = [sim.leader!, sim.node(1)];
  const session = await sim.openSession(leader);
  await session.multi(Array.from({ length: 8000 }, (_, i) => ({ type: 'create', path: `/e${i}`, mode: 'ephemeral' })));
  const stall = async () => {
    await sim.advance(100);
    sim.pause(leader, 150);
    await sim.advance(1000);
    return sim.node(1).epoch;
  };
  expect(await stall()).toBe(epoch);
  await session.close();
  expect(await stall()).toBe(epoch);
  await sim.advance(10_000);
  expect(await stall()).toBeGreaterThan(epoch);
});

thorough(test)('the timeout grows with the children of the largest parent, whose list blocks a leader', async () => {
  const sim = simulation({ ensemble: { leaderTimeout: 50 } });
  await sim.start();
  const [leader, { epoch }] = [sim.leader!, sim.node(1)];
  const session = await sim.openSession(leader);
  await session.create('/p');
  const change = async (type: 'create' | 'delete') => {
    for (let batch = 0; batch < 6; batch++)
      await session.multi(Array.from({ length: 10_000 }, (_, i) => ({ type, path: `/p/${batch}-${i}` })));
    await sim.advance(100);
    sim.pause(leader, 100);
    await sim.advance(1000);
    return sim.node(1).epoch;
  };
  expect(await change('create')).toBe(epoch);
  expect(await change('delete')).toBeGreaterThan(epoch);
});

test('a server logs once that a voter lacks the option', async () => {
  const sim = simulation({ story: 10_000 });
  announce(sim, 3, undefined);
  await sim.start();
  await sim.advance(5 * TIMEOUT);
  expect(sim.story(10_000).match(/server 1 .*server \d has no leaderTimeout/g)).toEqual([
    expect.stringContaining('server 3 has'),
  ]);
});

test('a voter without the option disables it, even if it announced that before it was a member', async () => {
  const sim = simulation({ servers: 4, ensemble: { leaderTimeout: TIMEOUT, reconfigEnabled: true } });
  await sim.start();
  announce(sim, 5, undefined);
  const spec = sim.addServer({ id: 5 });
  await sim.until(() => sim.isUp(5) && sim.node(5).serving);
  // Without the option it has no reason to send another notification.
  sim.filterVotes((from) => from !== 5);
  await sim.node(sim.leader!).reconfigure({ add: [spec] });
  await sim.advance(2000);
  const { epoch } = sim.node(1);
  sim.pause(sim.leader!, 3 * TIMEOUT);
  await sim.advance(5 * TIMEOUT);
  expect(sim.servers.map((id) => sim.node(id).epoch)).toEqual(Array(5).fill(epoch));
});
