import { expect, test } from 'vitest';
import { finale } from '../../../src/testing/explore/finale.ts';
import { runSeed } from '../../../src/testing/explore/run.ts';
import { createSimulation } from '../../../src/testing/simulator.ts';
import { bring, bringLedBy3, create, names } from './kit.ts';

const tickTime = 200;

function wipe(sim, id) {
  sim.checks.ledger.forgot(id);
  sim.crash(id);
  sim.disk(id).remove('/data');
}

const initialize = (sim, id) => sim.disk(id).put('/data/initialize', new Uint8Array(0));

test.each(['fast', 'basic'])(
  'an empty server and one that lags wait for the one with the writes (%s)',
  async (election) => {
    const sim = createSimulation({ seed: 1, ensemble: { tickTime, election, autocreate: true }, story: 100_000 });
    await bringLedBy3(sim);
    sim.crash(1);
    await create(await sim.openSession(3), '/a');
    sim.crash(3);
    wipe(sim, 2);
    for (const id of [1, 2]) sim.restart(id);
    await sim.advance(20_000);
    expect(sim.leader).toBeUndefined();
    expect(sim.story(100_000)).toMatch(
      /has no history, so it does not vote|without history \(2\) do not count towards a quorum/,
    );
    await bring(sim, 1, 2, 3);
    sim.crash(3);
    await sim.until(() => sim.leader !== undefined);
    expect(names(sim, sim.leader)).toEqual(['a']);
  },
);

test.each([
  ['following', 1, 3],
  ['leading', 3, 1],
])(
  'a server that crashes as soon as it is %s does not bootstrap again with an empty one',
  async (role, early, writer) => {
    const sim = createSimulation({ seed: 1, ensemble: { tickTime, autocreate: true } });
    for (const id of sim.servers) sim.restart(id);
    await sim.until(() => sim.node(early).serving);
    expect(sim.node(early).role).toBe(role);
    sim.crash(early, { power: true });
    await sim.until(() => sim.leader !== undefined && sim.node(writer).leaderId === sim.leader);
    await create(await sim.openSession(writer), '/a');
    sim.crash(writer);
    wipe(sim, 2);
    for (const id of [early, 2]) sim.restart(id);
    await sim.advance(20_000);
    expect(sim.leader).toBeUndefined();
    await bring(sim, 1, 2, 3);
    expect(names(sim, early)).toEqual(['a']);
  },
);

test('a leader that was deposed with a server’s help does not resynchronise its empty disk', async () => {
  const sim = createSimulation({
    seed: 2,
    ensemble: { tickTime, syncLimit: 100, election: 'basic', autocreate: true },
  });
  await bringLedBy3(sim);
  sim.isolate(3);
  for (const id of [1, 2]) sim.crash(id, { power: true });
  await bring(sim, 1, 2);
  await create(await sim.openSession(1), '/a');
  sim.crash(1);
  wipe(sim, 2);
  sim.network.heal(2, 3);
  sim.network.heal(3, 2);
  let hasAsked = false;
  sim.addProbe({ received: (from, to, _link, { type }) => (hasAsked ||= from === 2 && to === 3 && type === 18) });
  sim.restart(2);
  await sim.advance(5000);
  expect([hasAsked, sim.node(3).role, sim.node(2).serving]).toEqual([true, 'leading', false]);
  sim.heal();
  await bring(sim, 1, 2, 3);
  await finale(sim);
  expect(names(sim, 2)).toEqual(['a']);
});

test.each([2, 4])('half of %i voters have every write, so they resynchronise an empty one', async (servers) => {
  const sim = createSimulation({ seed: 3, servers, ensemble: { tickTime } });
  await sim.start();
  await create(await sim.openSession(1), '/a');
  if (servers === 4) sim.crash(3);
  wipe(sim, servers);
  await bring(sim, servers);
  expect(names(sim, servers)).toEqual(['a']);
});

test.each([1, 2, 3])(
  'two empty servers wait beside survivor %i until the operator gives one a vote',
  async (survivor) => {
    const sim = createSimulation({ seed: survivor, ensemble: { tickTime }, story: 100_000 });
    await sim.start();
    await create(await sim.openSession(survivor), '/a');
    const lost = sim.servers.filter((id) => id !== survivor);
    for (const id of lost) wipe(sim, id);
    for (const id of lost) sim.restart(id);
    await sim.advance(20_000);
    expect(sim.leader).toBeUndefined();
    expect(sim.story(100_000)).toMatch(
      new RegExp(`server ${survivor} .*those without history \\(${lost.join(', ')}\\)`),
    );
    sim.crash(lost[0]);
    initialize(sim, lost[0]);
    await bring(sim, 1, 2, 3);
    expect(lost.map((id) => names(sim, id))).toEqual([['a'], ['a']]);
  },
);

test.each(['fast', 'basic'])(
  'without autocreate only servers with the file initialize bootstrap an ensemble (%s)',
  async (election) => {
    const sim = createSimulation({ seed: 4, ensemble: { tickTime, election, autocreate: false } });
    initialize(sim, 1);
    for (const id of sim.servers) sim.restart(id);
    await sim.advance(20_000);
    expect(sim.leader).toBeUndefined();
    sim.crash(2);
    initialize(sim, 2);
    await bring(sim, 1, 2, 3);
    expect(sim.disk(1).get('/data/initialize')).toBeUndefined();
  },
);

test.each([true, false])(
  'a server that waits for its first quorum shows no empty tree to read-only clients (wiped: %s)',
  async (isWiped) => {
    const sim = createSimulation({ seed: 5, servers: 5, ensemble: { tickTime, readOnlyMode: true } });
    await sim.start();
    await create(await sim.openSession(1), '/a');
    await sim.node(2).sync();
    for (const id of [1, 3, 4, 5]) sim.crash(id);
    if (isWiped) wipe(sim, 1);
    sim.restart(1);
    await sim.advance(10_000);
    const read = async (id) => (await (await sim.connect({ servers: [id], readOnly: true })).getData('/a')).text();
    expect(await read(2)).toBe('/a');
    await expect(read(1)).rejects.toMatchObject({ code: 'CONNECTION_LOSS' });
  },
);

test('the fault bitRot with selfRepair ends in a repair, which no check reports as data loss', async () => {
  const { failure } = await runSeed(1, {
    simulation: { ensemble: { tickTime, selfRepair: true }, preAllocSize: 0 },
    faults: [1, 2].map((id) => ({ at: 2000 * id, kind: 'bitRot', servers: [id], ms: 10 })),
    async scenario(sim) {
      await create(await sim.openSession(3), '/a', '/b', '/c', '/d');
      await sim.until(() => [1, 2].some((id) => sim.isUp(id) && sim.node(id).metrics().repairs === 1));
    },
  });
  expect(failure).toBeNull();
});

test('initialize does not bootstrap an empty ensemble while an observer has the data', async () => {
  const sim = createSimulation({ seed: 6, observers: 1, ensemble: { tickTime }, story: 100_000 });
  await sim.start();
  await create(await sim.openSession(4), '/a');
  for (const id of sim.participants) wipe(sim, id);
  for (const id of sim.participants) {
    initialize(sim, id);
    sim.restart(id);
    await sim.advance(5000);
  }
  expect(sim.leader).toBeUndefined();
  expect(sim.story(100_000)).toContain('not bootstrapping a new ensemble, because server 4 has a history');
});

test.each([1, 2, 3])(
  'empty voters that start together ask an observer before they bootstrap an ensemble (seed %i)',
  async (seed) => {
    const sim = createSimulation({ seed, observers: 1, ensemble: { tickTime }, story: 100_000 });
    await sim.start();
    await create(await sim.openSession(4), '/a');
    for (const id of sim.participants) wipe(sim, id);
    // By now the observer retries only rarely.
    await sim.advance(10_000);
    for (const id of sim.participants) sim.restart(id);
    await sim.advance(10_000);
    expect(sim.leader).toBeUndefined();
    expect(sim.story(100_000)).toContain('this server has no history, so it does not vote');
  },
);
