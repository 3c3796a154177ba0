import { expect, test, vi } from 'vitest';
import { ElectionManager } from '../../../src/io/transport/tcp-election.ts';
import { TcpQuorumLink } from '../../../src/io/transport/tcp-quorum.ts';
import { finale } from '../../../src/testing/explore/finale.ts';
import { createSimulation } from '../../../src/testing/simulator.ts';
import { Packet } from '../../../src/zab/messages.ts';
import { begin, create, level, names } from './kit.ts';

/** A serving ensemble with a fleet's timing, on a network that drops packets. */
async function ensemble(servers, options = {}) {
  const sim = createSimulation({ seed: 1, servers, ensemble: { leaderTimeout: 1000, ...options } });
  sim.network.backoff = true;
  await sim.start();
  await create(await sim.openSession(sim.leader), '/a');
  await level(sim, sim.leader, ...sim.servers);
  return { sim, leader: sim.leader, others: sim.servers.filter((id) => id !== sim.leader) };
}

function separate(sim, ids) {
  for (const [i, id] of ids.entries()) sim.partition([id], ids.slice(i + 1));
}

/** Requires that all of these serve under one new leader within `ms`, and that it stays. Resolves to that leader. */
async function elected(sim, ids, old, ms) {
  const { epoch } = sim.node(old);
  await sim.until(() => ids.every((id) => sim.node(id).serving && sim.node(id).epoch > epoch), ms);
  const term = () => ids.map((id) => [sim.node(id).leaderId, sim.node(id).epoch]);
  const before = term();
  await sim.advance(25_000);
  await (await sim.openSession(ids[0])).setData('/a', 'written');
  expect(term()).toEqual(before);
  return sim.node(ids[0]).leaderId;
}

test.each([4000, 30_000, 120_000])('every server serves within 3 s of the end of an outage of %d ms', async (ms) => {
  const { sim } = await ensemble(3);
  separate(sim, sim.servers);
  await sim.advance(ms);
  const { epoch } = sim.node(1);
  sim.heal();
  await sim.until(() => sim.servers.every((id) => sim.node(id).serving && sim.node(id).epoch > epoch), 3000);
  await finale(sim);
});

test('the voters leave a leader whose quorum port is blocked, and it follows their new one', async () => {
  const { sim, leader, others } = await ensemble(3);
  sim.network.block(leader, sim.node(leader).members.servers[0].quorumPort);
  expect(others).toContain(await elected(sim, sim.servers, leader, 5000));
});

test('a server whose quorum port works again can lead, if no other can', async () => {
  const { sim, leader, others } = await ensemble(5);
  sim.network.block(leader, sim.node(leader).members.servers[0].quorumPort);
  const next = await elected(sim, sim.servers, leader, 5000);
  sim.heal();
  separate(sim, others);
  expect(await elected(sim, sim.servers, next, 5000)).toBe(leader);
});

test('a quorum port that was blocked long ago does not give the lead to one that is blocked now', async () => {
  const { sim, leader, others } = await ensemble(3);
  const { quorumPort } = sim.node(leader).members.servers[0];
  sim.network.block(leader, quorumPort);
  const next = await elected(sim, sim.servers, leader, 5000);
  const third = others.find((id) => id !== next);
  await level(sim, ...sim.servers);
  sim.heal();
  sim.network.block(third, quorumPort);
  sim.crash(next);
  // With equal histories the higher id wins, so the blocked port costs no attempt.
  expect(await elected(sim, [leader, third], leader, 900)).toBe(leader);
});

test('the best candidate stands down if it reaches only one other voter', async () => {
  const { sim, leader, others } = await ensemble(5);
  const [a, b, bridge, best] = others;
  sim.partition([best], [a, b]);
  sim.isolate(leader);
  expect(await elected(sim, others, leader, 5000)).toBe(bridge);
});

test('quorum loss: the only server that the others reach becomes the leader', async () => {
  const { sim, leader, others } = await ensemble(5);
  separate(sim, [leader, ...others.slice(1)]);
  expect(await elected(sim, sim.servers, leader, 5000)).toBe(others[0]);
});

test.each(['from', 'to', 'from and to'])(
  'a follower stays if its link resumes within the timeout after an outage of the path %s the leader',
  async (direction) => {
    const { sim, leader, others } = await ensemble(3);
    sim.network.backoff = false;
    sim.network.retransmit = { min: 1, max: 1 };
    const [follower] = others;
    const { quorumPort } = sim.node(leader).members.servers[0];
    const session = await sim.openSession(leader);
    sim.always('the follower serves', () => sim.node(follower).serving);
    // The first reply after an outage can come at any moment between two heartbeats, which are 200 ms apart.
    for (let phase = 0; phase < 200; phase += 40) {
      if (direction !== 'to') sim.partition([leader], [follower], { oneWay: true });
      if (direction !== 'from') sim.partition([follower], [leader], { oneWay: true });
      await session.setData('/a', 'in flight');
      await sim.advance(3000 + phase);
      sim.heal();
      sim.network.block(leader, quorumPort);
      await sim.advance(990);
      sim.heal();
      await sim.advance(1000);
    }
  },
);

test('chain: a follower that loses only the leader causes no election', async () => {
  const { sim, leader, others } = await ensemble(3);
  const { epoch } = sim.node(leader);
  sim.partition([leader], [others[0]]);
  await sim.advance(60_000);
  await create(await sim.openSession(others[1]), '/b');
  expect([sim.leader, sim.node(leader).epoch]).toEqual([leader, epoch]);
});

/** The centre misses three acknowledged writes. The leader is then cut off, and the others reach only the centre. */
async function outdatedCentre(options) {
  const { sim, leader, others } = await ensemble(5, options);
  const [centre, ...leaves] = others;
  sim.partition([centre], [leader]);
  await create(await sim.openSession(leader), '/x', '/y', '/z');
  await level(sim, leader, ...leaves);
  sim.isolate(leader);
  separate(sim, leaves);
  return { sim, leader, others, centre };
}

test.each([
  ['DIFF', {}],
  ['DISK', { commitLogCount: 1 }],
])('constrained election: an outdated centre fetches the history by %s, and leads', async (plan, options) => {
  const { sim, leader, others, centre } = await outdatedCentre(options);
  await sim.until(() => sim.story(100).includes(`fetching the history of server`), 5000);
  await sim.until(() => new RegExp(`synchronising server ${centre} from \\S+ by ${plan}`).test(sim.story(100)), 100);
  expect(await elected(sim, others, leader, 1000)).toBe(centre);
  expect(names(sim, centre)).toEqual(['a', 'x', 'y', 'z']);
  sim.heal();
  await finale(sim);
});

test('a centre with an uncommitted write of an earlier epoch drops it for the history that it fetches', async () => {
  const { sim, leader: centre, others } = await ensemble(5);
  const session = await sim.openSession(centre);
  sim.isolate(centre);
  begin(session, '/uncommitted');
  const leader = await elected(sim, others, centre, 5000);
  await create(await sim.openSession(leader), '/b');
  const leaves = others.filter((id) => id !== leader);
  sim.heal();
  sim.isolate(leader);
  separate(sim, leaves);
  await sim.until(() => sim.serves(centre, centre), 5000);
  expect(names(sim, centre)).toEqual(['a', 'b']);
  sim.heal();
  await finale(sim);
});

test('a power loss at any step of a fetch loses no write', async () => {
  for (let step = 1; ; step++) {
    const { sim, others, centre } = await outdatedCentre();
    sim.disk(centre).crashAt(step, 'after', () => sim.crash(centre, { power: true }));
    await sim.until(() => !sim.isUp(centre) || sim.serves(centre, centre));
    if (sim.isUp(centre)) return expect(step).toBeGreaterThan(5);
    sim.restart(centre);
    await sim.until(() => others.every((id) => sim.serves(id, centre)), 5000);
    expect(names(sim, centre), `step ${step}`).toEqual(['a', 'x', 'y', 'z']);
  }
}, 60_000);

test('observers that wait for a leader open no links to each other while a voter responds', async () => {
  const sim = createSimulation({ seed: 1, servers: 3, observers: 4 });
  for (const id of sim.servers.slice(2)) sim.restart(id);
  await sim.advance(20_000);
  const pairs = () => sim.network.connections().filter(({ stands, from, to }) => stands && from > 3 && to > 3);
  expect(pairs()).toEqual([]);
  sim.crash(3);
  await sim.until(() => pairs().length === 6, 10_000);
});

test('a blocked server with the longest history does not depose a new leader whose follower is slow', async () => {
  const { sim, leader, others } = await ensemble(3);
  const session = await sim.openSession(leader);
  sim.network.block(leader, sim.node(leader).members.servers[0].quorumPort);
  await sim.advance(1200);
  begin(session, '/uncommitted');
  for (const [from, to] of [others, others.toReversed()]) sim.network.slow(from, to, { latency: { min: 80, max: 80 } });
  expect(others).toContain(await elected(sim, sim.servers, leader, 4000));
});

test('a leader whose links stall at each proposal is replaced, although its followers can reconnect', async () => {
  const { sim, leader, others } = await ensemble(3);
  const session = await sim.openSession(leader);
  // As on a path that drops large packets: the bytes count as sent, and neither they nor later ones arrive.
  const { send } = TcpQuorumLink.prototype;
  const stalled = new Set();
  using _spy = vi.spyOn(TcpQuorumLink.prototype, 'send').mockImplementation(function (message, isUrgent) {
    if (message.type === Packet.PROPOSAL && message.entry.bytes.length > 1400) stalled.add(this);
    if (stalled.has(this)) this.bytesSent++;
    else send.call(this, message, isUrgent);
  });
  session.create('/large', 'x'.repeat(5000)).catch(() => {});
  expect(others).toContain(await elected(sim, sim.servers, leader, 5000));
});

test('the best candidate gets no votes that would not arrive, even if its own messages do', async () => {
  const { sim, leader, others } = await ensemble(3);
  // Its transport cannot replace a link, so the others keep hearing it.
  using _spy = vi.spyOn(ElectionManager.prototype, 'dropSilent').mockImplementation(() => {});
  sim.filterVotes((_from, to) => to !== leader);
  sim.filterSends((_from, to) => to !== leader);
  expect(others).toContain(await elected(sim, others, leader, 5000));
});

test.each([50, 200, 500])('one attempt reveals a blocked quorum port, with only a tickTime of %d', async (tickTime) => {
  const { sim, leader, others } = await ensemble(7, { leaderTimeout: 0, tickTime, syncLimit: 5, initLimit: 10 });
  sim.network.block(leader, sim.node(leader).members.servers[0].quorumPort);
  expect(others).toContain(await elected(sim, others, leader, (5 + 10 + 5) * tickTime));
});
