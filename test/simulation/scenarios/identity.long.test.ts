import { expect, test } from 'vitest';
import { makeZxid } from '../../../src/base/model/zxid.ts';
import { memoryStorage } from '../../../src/io/storage/memory-storage.ts';
import { backup } from '../../../src/operations/archive/backup.ts';
import { restore } from '../../../src/operations/archive/restore.ts';
import { createSimulation } from '../../../src/testing/simulator.ts';
import { copyDirectory, newHost, OUTSIDE, Outsider, outsiders, runEpoch, specAt, write } from '../sim/outsiders.ts';
import { bring } from './kit.ts';

/** Several tests found an ensemble without one of its voters. */
const TIMES = { tickTime: 200, autocreate: true };
const idsOf = (servers) => [...new Set(servers.map(({ node }) => node.ensembleId))];
const ONE_ID = [expect.stringMatching(/^[0-9a-f]{16}$/)];

/** Leaves the directory as a release without identities would. */
function dropIdentity(server) {
  server.kill();
  for (const name of ['identity', 'watermark']) server.host.disk.remove(`${OUTSIDE}/version-2/zab-ensemble.${name}`);
}

test('existing directories acquire one identity, and keep it', async () => {
  const servers = outsiders(createSimulation({ seed: 1 }), 10, [1, 2, 3], TIMES);
  await runEpoch(servers, '/a');
  for (const server of servers) dropIdentity(server);
  await runEpoch(servers);
  const ids = idsOf(servers);
  expect(ids).toEqual(ONE_ID);
  // The next leader is the one that does not know it.
  dropIdentity(servers[2]);
  servers[1].kill();
  await runEpoch([servers[0], servers[2]]);
  expect([idsOf(servers), servers[2].node.role, servers[0].names]).toEqual([ids, 'leading', ['a']]);
});

test('a first leader that crashes at any step returns to its own ensemble', async () => {
  for (let step = 1; ; step++) {
    const sim = createSimulation({ seed: step, ensemble: TIMES });
    sim.disk(3).crashAt(step, 'after', () => sim.crash(3));
    for (const id of sim.servers) sim.restart(id);
    await sim.advance(3000);
    if (sim.isUp(3)) return expect(step).toBeGreaterThan(20);
    await bring(sim, 1, 2, 3);
    expect(idsOf(sim.servers.map((id) => ({ node: sim.node(id) }))), `step ${step}`).toEqual(ONE_ID);
  }
});

test('an identity is committed only when a quorum stores it', async () => {
  const sim = createSimulation({ seed: 2 });
  const servers = outsiders(sim, 10, [1, 2, 3], TIMES);
  servers[1].start({ storage: Object.assign(memoryStorage(), { keepIdentity: undefined }) });
  servers[2].start();
  await write(servers.slice(1), '/a');
  expect(idsOf(servers.slice(1))).toEqual([undefined]);
  servers[0].start();
  await write(servers);
  expect(idsOf([servers[0], servers[2]])).toEqual(ONE_ID);
});

/** Servers 2 and 3 serve. Server 1 is down and has the directory of an older ensemble. */
async function withForeignDirectory(options) {
  const sim = createSimulation({ seed: 3 });
  const [other] = outsiders(sim, 20, [1], TIMES);
  for (let i = 0; i < 6; i++) await runEpoch([other], `/foreign-${i}`);
  const [intruder, ...members] = outsiders(sim, 10, [1, 2, 3], { ...TIMES, ...options });
  await runEpoch(members, '/mine');
  copyDirectory(other.host.disk, OUTSIDE, intruder.host.disk);
  return { sim, other, intruder, members };
}

test.each(['fast', 'basic'])(
  'a foreign directory neither deposes the leader nor wins a %s election',
  async (election) => {
    const { sim, other, intruder, members } = await withForeignDirectory({ election, selfRepair: true });
    const { epoch, ensembleId } = members[0].node;
    intruder.start();
    await sim.advance(10_000);
    expect([members[0].node.epoch, members[0].node.serving]).toEqual([epoch, true]);
    const leader = members.find(({ node }) => node.role === 'leading');
    expect(leader.errors).toEqual([
      expect.stringMatching(`^FOREIGN: refusing server 1: .*${other.node.ensembleId}.*${ensembleId}`),
    ]);
    expect(leader.node.metrics().foreignRefusals).toBeGreaterThan(0);
    expect(intruder.errors[0]).toMatch(new RegExp(`^FOREIGN: .*${ensembleId}.*${other.node.ensembleId}`));
    await runEpoch(members, '/more');
    expect([members[0].names, intruder.node.serving, intruder.node.metrics().repairs]).toEqual([
      ['mine', 'more'],
      false,
      0,
    ]);
  },
);

test('a foreign directory without an identity does not depose the leader', async () => {
  const { sim, intruder, members } = await withForeignDirectory({});
  const { epoch } = members[0].node;
  dropIdentity(intruder);
  intruder.start();
  await sim.until(() => intruder.fatal !== undefined);
  expect(intruder.fatal).toMatchObject({ code: 'DIVERGED', message: expect.stringContaining('ahead of the leader') });
  expect([members[0].node.epoch, members[0].names]).toEqual([epoch, ['mine']]);
});

test.each([true, false])(
  'two ensembles stay apart when one reuses an address of the other (identities: %s)',
  async (hasIdentity) => {
    const sim = createSimulation({ seed: 4 });
    const options = { ...TIMES, reconfigEnabled: true };
    const [a, b, dead] = outsiders(sim, 10, [1, 2, 3], options);
    const [founder] = outsiders(sim, 20, [11], options);
    const storageOf = () =>
      hasIdentity ? {} : { storage: Object.assign(memoryStorage(), { keepIdentity: undefined }) };
    await write([a.start(storageOf()), b.start(storageOf())], '/mine');
    await write([founder.start(storageOf())], '/theirs');
    const spec = specAt(dead.host, 12);
    const heir = new Outsider(sim, dead.host, {
      ...options,
      id: 12,
      servers: [...founder.options.servers, { ...spec, role: 'observer' }],
    });
    await write([founder, heir.start(storageOf())]);
    await sim.run(founder.node.reconfigure({ add: [spec] }));
    b.kill();
    founder.kill();
    await sim.advance(20_000);
    const membersOf = ({ node }) => node.members.servers.map(({ id }) => id);
    expect([membersOf(a), a.names, membersOf(heir), heir.names]).toEqual([[1, 2, 3], ['mine'], [11, 12], ['theirs']]);
  },
);

test.each([
  { reconfigEnabled: false, hasIdentity: true },
  { reconfigEnabled: false, hasIdentity: false },
  { reconfigEnabled: true, hasIdentity: true },
])('a vote from another ensemble with the same ids changes no member: %o', async ({ reconfigEnabled, hasIdentity }) => {
  const sim = createSimulation({ seed: 5 });
  const mine = outsiders(sim, 10, [1, 2, 3], { ...TIMES, reconfigEnabled });
  await runEpoch(mine, '/mine');
  for (const server of mine) hasIdentity ? server.kill() : dropIdentity(server);
  mine[0].start();
  // The other ensemble has no identity, like Apache ZooKeeper. Its server 1 once had the address of ours.
  const [stray] = outsiders(sim, 22, [3], TIMES);
  await runEpoch([stray], '/theirs');
  dropIdentity(stray);
  const servers = [mine[0].host, newHost(sim, 21), stray.host].map((host, i) => specAt(host, i + 1));
  stray.start({ servers, configVersion: makeZxid(7, 5) });
  await sim.advance(3000);
  stray.kill();
  expect(mine[0].node.members.servers.map(({ host }) => host)).toEqual(mine.map(({ host }) => host.name));
  await runEpoch(mine, '/more');
  expect(mine.map(({ names }) => names)).toEqual(Array(3).fill(['mine', 'more']));
});

/** Replaces the directory of each target by a restore of the first backup of `source`. */
async function restoreAt(sim, source, targets) {
  const { disk, machine } = source.host;
  // The simulated disk gives directories no size.
  const stat = (path, done) =>
    disk.list(path).length > 0 ? machine.clock.defer(() => done(null, 0)) : disk.stat(path, done);
  const fs = new Proxy(disk, { get: (_, name) => (name === 'stat' ? stat : (disk[name]?.bind?.(disk) ?? disk[name])) });
  const parts = { fs, clock: machine.clock };
  if (disk.list('/restored').length === 0) {
    await sim.run(backup(OUTSIDE, '/backups', parts));
    await sim.run(restore('/backups', '/restored', parts));
  }
  for (const target of targets) {
    target.kill();
    copyDirectory(disk, '/restored', target.host.disk);
  }
}

test.each([
  ['fast', false],
  ['basic', false],
  ['fast', true],
])(
  'a restored member makes no quorum with one that lags (%s; all began from that backup: %s)',
  async (election, wasRestored) => {
    const sim = createSimulation({ seed: 5 });
    const servers = outsiders(sim, 10, [1, 2, 3], { ...TIMES, election, selfRepair: true });
    const [restored, lagging, intact] = servers;
    await runEpoch(servers, '/early');
    await restoreAt(sim, intact, wasRestored ? servers : []);
    await runEpoch(servers);
    lagging.kill();
    await runEpoch([restored, intact], '/late');
    await restoreAt(sim, intact, [restored]);
    intact.kill();
    for (const server of [restored, lagging]) server.start();
    await sim.advance(10_000);
    expect([restored.node.serving, lagging.node.serving]).toEqual([false, false]);
    await write([restored, lagging, intact.start()]);
    for (const server of servers) expect(server.names).toEqual(['early', 'late']);
  },
);

const aloneIn = ({ options }) => ({ servers: options.servers.filter(({ id }) => id === options.id) });

test('a member that has run alone does not replace what the others have committed meanwhile', async () => {
  const sim = createSimulation({ seed: 20 });
  const servers = outsiders(sim, 10, [1, 2, 3], { ...TIMES, snapCount: 4, commitLogCount: 1 });
  const [stray, ...others] = servers;
  await runEpoch(servers, '/common');
  const { ensembleId } = stray.node;
  const ownIds = [];
  for (const epoch of [1, 2, 3]) {
    stray.kill();
    await write([stray.start(aloneIn(stray))], ...Array.from({ length: 20 }, (_, i) => `/stray-${epoch}-${i}`));
    ownIds.push(stray.node.ensembleId);
  }
  await runEpoch(others, '/production');
  for (const server of servers) server.kill();
  for (const server of servers) server.start();
  await write(others);
  expect([others[0].names, idsOf(others)]).toEqual([['common', 'production'], [ensembleId]]);
  await sim.until(() => stray.errors.length > 0);
  expect([stray.errors[0], stray.node.serving]).toEqual([expect.stringMatching(/^FOREIGN/), false]);
  expect([...new Set(ownIds)]).toEqual(ONE_ID);
  expect(
    stray.lines.filter((line) => line.startsWith('this server is running without the other members')),
  ).toHaveLength(1);
});

test('a single server keeps its identity, even when it gets peers, until it runs without them', async () => {
  const sim = createSimulation({ seed: 21 });
  const [first, second] = outsiders(sim, 10, [1, 2], TIMES);
  await write([first.start(aloneIn(first))], '/a');
  const { ensembleId } = first.node;
  first.kill();
  await write([first.start({ ...aloneIn(first), ensembleId })]);
  await runEpoch([first, second]);
  expect(idsOf([first, second])).toEqual([ensembleId]);
  first.kill();
  first.start({ ...aloneIn(first), ensembleId });
  await sim.until(() => first.fatal !== undefined || first.node.serving);
  expect(first.fatal).toMatchObject({
    code: 'FOREIGN',
    message: expect.stringContaining('has other members, but the options list none'),
  });
});

test('the last member keeps the identity after the others have been removed', async () => {
  const servers = outsiders(createSimulation({ seed: 22 }), 10, [1, 2], { ...TIMES, reconfigEnabled: true });
  const [last] = servers;
  await runEpoch(servers);
  const { ensembleId } = last.node;
  await last.sim.run(last.node.reconfigure({ remove: [2] }));
  await write([last]);
  for (const server of servers) server.kill();
  await write([last.start(aloneIn(last))]);
  expect(last.node.ensembleId).toBe(ensembleId);
});
