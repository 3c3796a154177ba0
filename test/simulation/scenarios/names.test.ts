import { expect, test } from 'vitest';
import { finale } from '../../../src/testing/explore/finale.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { bring, create, linesOf, names, stage } from './kit.ts';
import { Held } from './seen.ts';

/*
 * Names that are not found for a while, as in a cluster whose name service is slower than its servers.
 */

/** Names of all servers fail, or only of some. */
function failNames(sim: Simulator, ids: readonly number[], ms?: number): void {
  for (const id of ids) sim.network.failLookups(`server${id}`, ms);
}

/** A write at each of these servers is committed; at all that are up, if none is named. */
async function allWrite(sim: Simulator, ids = sim.servers.filter((id) => sim.isUp(id))): Promise<void> {
  for (const id of ids) await create(await sim.openSession(id), `/by-${id}`);
}

test('ZOOKEEPER-3756, 3320: servers whose own names do not resolve at startup listen as soon as they do', async () => {
  const { sim, seen } = stage({ seed: 3756 });
  failNames(sim, [1, 2, 3], 3000);
  for (const id of sim.servers) sim.restart(id);
  await sim.until(() => sim.story(200).includes("Couldn't bind to server1:2888, trying again"));
  await sim.advance(2900);
  expect(linesOf(seen, /serves/)).toEqual([]);
  const found = sim.now;
  await sim.settled();
  expect(sim.now - found).toBeLessThan(3000);
  expect(linesOf(seen, /stops|dies/)).toEqual([]);
  await allWrite(sim);
  await finale(sim);
});

test('ZOOKEEPER-3320: a server whose own name never resolves stops with an error that says so, and the others continue', async () => {
  const { sim } = stage({ seed: 3320 });
  failNames(sim, [3]);
  for (const id of sim.servers) sim.restart(id);
  await sim.until(() => !sim.isUp(3));
  expect(sim.errorOf(3)?.message).toMatch(/cannot listen on server3:2888: .*ENOTFOUND server3/);
  await sim.until(() => sim.leader === 2 && sim.serves(1, 2));
  await allWrite(sim);
  // Not half alive: its supervisor starts it again, and it is one of them.
  sim.heal();
  sim.restart(3);
  await finale(sim);
  expect(names(sim, 3)).toEqual(['by-1', 'by-2']);
});

test('ZOOKEEPER-3320: with electionPortBindRetry=0 a server waits for its own name as long as it takes, and can be stopped', async () => {
  const { sim, seen } = stage({ seed: 33201, ensemble: { electionPortBindRetry: 0 } });
  failNames(sim, [1, 2, 3]);
  for (const id of sim.servers) sim.restart(id);
  await sim.advance(600_000);
  expect(linesOf(seen, /stops|dies/)).toEqual([]);
  await sim.node(3).stop();
  sim.heal();
  await sim.settled();
  sim.restart(3);
  await finale(sim);
});

test('a port used by another process is waited for, and one that stays in use is an error that names it', async () => {
  const { sim } = stage({ seed: 3321 });
  sim.network.takePort(1, 3888, 1500);
  sim.network.takePort(2, 2888);
  for (const id of sim.servers) sim.restart(id);
  await sim.until(() => !sim.isUp(2));
  expect(sim.errorOf(2)?.message).toMatch(/cannot listen on server2:2888: .*EADDRINUSE/);
  await sim.settled();
  sim.heal();
  sim.restart(2);
  await finale(sim);
});

test('ZOOKEEPER-1506: servers that come back at new addresses, one after another, are found', async () => {
  const { sim } = stage({ seed: 1506 });
  await bring(sim, 1, 2, 3);
  for (const id of sim.servers) {
    sim.crash(id, { power: true });
    sim.network.readdress(id, `10.1.0.${id}`);
    sim.restart(id);
    await sim.settled();
    await create(await sim.openSession(id), `/moved-${id}`);
  }
  await finale(sim);
});

test('strimzi 8675: a server whose name does not resolve is not elected, and joins through its outgoing connections', async () => {
  const { sim, seen } = stage({ seed: 8675, servers: 5 });
  // Server 5 would be designated. Its name resolved when it began to listen, and resolves for no server afterwards.
  sim.restart(5);
  await sim.advance(100);
  failNames(sim, [5]);
  for (const id of [1, 2, 3, 4]) sim.restart(id);
  await sim.settled();
  expect(sim.network.counts.get('network: failed lookup')).toBeGreaterThan(0);
  expect([sim.leader, sim.node(5).leaderId]).toEqual([4, 4]);
  await allWrite(sim);
  expect(linesOf(seen, / (dies|stops)/)).toEqual([]);
  sim.heal();
  await finale(sim);
});

test('strimzi 8675: an elected leader whose name no longer resolves is reached at its last address', async () => {
  const { sim, seen } = stage({ seed: 86750, servers: 5 });
  // All have their election links, and only then may they vote.
  const votes = new Held();
  sim.filterVotes((_from, _to, _message, send) => votes.keep(send));
  for (const id of sim.servers) sim.restart(id);
  await sim.until(() => seen.count(/did electionLinkUp/) === 20);
  failNames(sim, [5]);
  sim.filterVotes(() => true);
  votes.release();
  await sim.settled();
  expect(sim.leader).toBe(5);
  expect(sim.story(2000)).toMatch(/Cannot resolve server5; using its last known address 10\.0\.0\.5/);
  await allWrite(sim);
  sim.heal();
  await finale(sim);
});

test('ZOOKEEPER-3756: peers that do not resolve at startup are found later, without any restart', async () => {
  const { sim, seen } = stage({ seed: 37560 });
  // At its start each server can resolve only its own name.
  for (const id of sim.servers) {
    sim.heal();
    failNames(
      sim,
      sim.servers.filter((other) => other !== id),
    );
    sim.restart(id);
    await sim.advance(50);
  }
  failNames(sim, sim.servers);
  await sim.advance(60_000);
  expect(linesOf(seen, / serves$/)).toEqual([]);
  expect(sim.servers.every((id) => sim.node(id).role === 'looking')).toBe(true);
  sim.heal();
  const found = sim.now;
  await sim.settled();
  expect(sim.now - found).toBeLessThan(5000);
  expect(linesOf(seen, / (dies|stops)/)).toEqual([]);
  await allWrite(sim);
  await finale(sim);
});

test('ZOOKEEPER-3320: a running ensemble does not need DNS, even to reconnect', async () => {
  const { sim } = stage({ seed: 33200 });
  await bring(sim, 1, 2, 3);
  const leader = sim.leader!;
  const [away, stays] = sim.servers.filter((id) => id !== leader);
  failNames(sim, sim.servers);
  await allWrite(sim);
  for (const other of [leader, stays]) sim.network.reset(away, other);
  await sim.until(() => sim.node(away).role === 'looking');
  await create(await sim.openSession(stays), '/without');
  await sim.until(() => sim.serves(away, leader));
  sim.heal();
  await finale(sim);
  expect(names(sim, away)).toEqual(['by-1', 'by-2', 'by-3', 'without']);
});

test('a failover needs no DNS, even when the new leader has moved since the others started', async () => {
  const { sim } = stage({ seed: 33202, servers: 5 });
  await bring(sim, 1, 2, 3, 4, 5);
  const leader = sim.leader!;
  const others = sim.servers.filter((id) => id !== leader);
  for (const id of others.toReversed()) {
    sim.crash(id, { power: true });
    sim.network.readdress(id, `10.1.0.${id}`);
    sim.restart(id);
    await sim.settled();
  }
  failNames(sim, sim.servers);
  sim.crash(leader);
  await sim.until(() => others.includes(sim.leader!) && others.every((id) => sim.serves(id, sim.leader!)));
  await allWrite(sim);
  sim.heal();
  sim.restart(leader);
  await finale(sim);
});
