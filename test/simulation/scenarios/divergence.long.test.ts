import { expect, test } from 'vitest';
import { fileStorage } from '../../../src/io/storage/file-storage.ts';
import { forceMembers } from '../../../src/operations/zoo-cfg/forced-members.ts';
import { createSimulation } from '../../../src/testing/simulator.ts';
import { copyDirectory, OUTSIDE, outsiders, runEpoch, write } from '../sim/outsiders.ts';

const TIMES = { tickTime: 200 };
const paths = (prefix, count) => Array.from({ length: count }, (_, i) => `/${prefix}-${i}`);
const textOf = ({ host: { disk } }, folder) =>
  disk
    .list(`${OUTSIDE}/version-2${folder}`)
    .map((path) => Buffer.from(disk.get(path)).toString('latin1'))
    .join();

/** An ensemble and its copy each make so many znodes in the same epoch. Server 1 is down, with the copy's directory. */
async function forked(own, copied, options) {
  const sim = createSimulation({ seed: own });
  const [servers, copies] = [10, 20].map((host) => outsiders(sim, host, [1, 2, 3], { ...TIMES, ...options }));
  await runEpoch(servers, '/common');
  for (const server of servers) server.kill();
  for (const [i, { host }] of servers.entries()) copyDirectory(host.disk, OUTSIDE, copies[i].host.disk);
  const [odd, ...healthy] = servers;
  await runEpoch(copies, ...paths('copy', copied));
  await runEpoch(healthy, ...paths('own', own));
  expect(copies[0].node.epoch).toBe(healthy[0].node.epoch);
  copyDirectory(copies[0].host.disk, OUTSIDE, odd.host.disk);
  return { sim, odd, healthy };
}

const FORKS = [
  ['at the same zxid', 3, 3, {}],
  ['behind the leader', 6, 3, {}],
  ['behind what the leader has in memory', 9, 3, { commitLogCount: 2 }],
  ['ahead of the leader', 3, 6, {}],
];

const REPAIRING_FORKS = FORKS.map(([where, own, copied, options]) => [
  `${where}, with selfRepair,`,
  own,
  copied,
  { ...options, selfRepair: true },
]);

test.each([...FORKS, ...REPAIRING_FORKS])(
  'a diverged server %s stops, and keeps its files',
  async (_where, own, copied, options) => {
    const { sim, odd } = await forked(own, copied, options);
    odd.start();
    await sim.until(() => odd.fatal !== undefined || odd.node.serving);
    expect(odd.fatal).toMatchObject({ name: 'ZabError', code: 'DIVERGED' });
    expect([odd.errors, odd.node.metrics().divergences]).toEqual([[`DIVERGED: ${odd.fatal.message}`], 1]);
    expect(odd.lines).toContain(odd.fatal.message);
    expect(textOf(odd, '')).toContain('/copy-2');
    expect(textOf(odd, '')).not.toContain('/own-');
    expect(textOf(odd, '/quarantine')).toBe('');
  },
);

test.each([500, 1])(
  'a diverged server does not pass for a former leader (commitLogCount %i)',
  async (commitLogCount) => {
    const { sim, odd, healthy } = await forked(3, 6, {});
    for (const server of healthy) server.options.commitLogCount = commitLogCount;
    await runEpoch(healthy, ...paths('later', 3));
    // Without the record of its commits, only the entry at the fork shows the difference.
    odd.host.disk.remove(`${OUTSIDE}/version-2/zab-ensemble.watermark`);
    odd.start();
    await sim.until(() => odd.fatal !== undefined || odd.node.serving);
    expect(odd.fatal).toMatchObject({ code: 'DIVERGED', message: expect.stringContaining('different transactions') });
    expect(textOf(odd, '')).toContain('/copy-5');
  },
);

test.each(['fast', 'basic'])('a diverged server that wins a %s election gets no followers', async (election) => {
  const { sim, odd, healthy } = await forked(3, 6, { election, selfRepair: true });
  const { names } = healthy[0];
  healthy[1].kill();
  await sim.until(() => !healthy[0].node.serving);
  odd.start();
  await sim.advance(10_000);
  expect([odd.node.serving, healthy[0].node.serving]).toEqual([false, false]);
  expect(healthy[0].errors[0]).toMatch(/^DIVERGED: .*Waiting for a quorum that agrees on a history/);
  await write([healthy[0], healthy[1].start()]);
  expect(healthy.map((server) => server.names)).toEqual([names, names]);
  await sim.until(() => odd.fatal?.code === 'DIVERGED');
});

test.each([500, 2])(
  'a copy in a later epoch does not replace the writes of a restarted quorum (commitLogCount %i)',
  async (commitLogCount) => {
    const sim = createSimulation({ seed: 1 });
    const [servers, copies] = [10, 20].map((host) => outsiders(sim, host, [1, 2, 3], { ...TIMES, commitLogCount }));
    await runEpoch(servers, '/common');
    for (const [i, { host }] of servers.entries()) copyDirectory(host.disk, OUTSIDE, copies[i].host.disk);
    await write(servers, '/own');
    await runEpoch(copies, ...paths('copy', 5));
    for (const server of servers) server.kill();
    const [odd, ...healthy] = servers;
    copyDirectory(copies[0].host.disk, OUTSIDE, odd.host.disk);
    for (const server of servers) {
      server.start();
      await sim.advance(1000);
    }
    await write(healthy);
    expect(healthy[0].names).toEqual(['common', 'own']);
    await sim.until(() => odd.fatal?.code === 'DIVERGED');
  },
);

test('a server whose committed writes a rolled-back majority lacks does not truncate them', async () => {
  const sim = createSimulation({ seed: 1 });
  const [[intact, ...others], [, ...images]] = [10, 20].map((host) => outsiders(sim, host, [1, 2, 3], TIMES));
  await runEpoch([intact, ...others], '/early');
  for (const [i, { host }] of others.entries()) copyDirectory(host.disk, OUTSIDE, images[i].host.disk);
  await write([intact, ...others], '/late');
  sim.network.partition([10], [11, 12]);
  for (const [i, server] of others.entries()) {
    server.kill();
    copyDirectory(images[i].host.disk, OUTSIDE, server.host.disk);
  }
  await runEpoch(others);
  sim.heal();
  await sim.until(() => intact.fatal !== undefined);
  expect(intact.fatal.message).toMatch(/it has committed 0x\w+, which the leader does not have/);
  expect(textOf(intact, '')).toContain('/late');
});

/** Forces these members on a stopped server. */
async function force({ sim, host, options }, ids) {
  host.machine.boot();
  const storage = fileStorage({ dataDir: OUTSIDE, fs: host.disk });
  await sim.run(forceMembers({ ...options, storage, clock: host.machine.clock, logger: () => {} }, ids, true));
}

/** Two of three disks go back to before /late was acknowledged in epoch 3. All servers are down. */
async function rolledBack() {
  const sim = createSimulation({ seed: 1 });
  const options = { ...TIMES, selfRepair: true, snapCount: 10, commitLogCount: 2 };
  const [servers, [, ...images]] = [10, 20].map((host) => outsiders(sim, host, [1, 2, 3], options));
  const [intact, ...others] = servers;
  await runEpoch(servers, '/early', '/busy');
  for (const [i, { host }] of others.entries()) copyDirectory(host.disk, OUTSIDE, images[i].host.disk);
  await runEpoch(servers);
  await runEpoch(servers, '/late');
  await sim.advance(1000);
  for (const server of servers) server.kill();
  for (const [i, { host }] of others.entries()) copyDirectory(images[i].host.disk, OUTSIDE, host.disk);
  return { sim, intact, others };
}

test.each([
  ['is in an earlier epoch', 1, 0, 'ahead of the leader'],
  ['has reused its zxids', 2, 9, 'different transactions'],
  ['has purged the log of that time', 4, 30, 'its snapshot lacks the change 0x300000002 of /'],
])('self-repair keeps committed writes from a rolled-back majority that %s', async (_how, epochs, count, evidence) => {
  const { sim, intact, others } = await rolledBack();
  for (let i = 0; i < epochs; i++) await runEpoch(others, ...paths(`busy/${i}`, count));
  intact.start();
  await sim.until(() => intact.fatal !== undefined || intact.node.serving);
  expect(intact.fatal).toMatchObject({ code: 'DIVERGED', message: expect.stringContaining(evidence) });
  expect(intact.fatal.message).toContain('`zab-ensemble members DATA_DIR --force`');

  for (const server of [intact, ...others]) server.kill();
  await force(intact, [1]);
  await runEpoch([intact]);
  expect(intact.names).toEqual(['busy', 'early', 'late']);
});

test('a survivor repairs itself if the forced members have continued without its writes', async () => {
  const { intact, others } = await rolledBack();
  for (const server of [intact, ...others]) await force(server, [1, 2, 3]);
  await runEpoch(others, '/chosen');
  await write([intact.start(), ...others]);
  expect(intact.names).toEqual(['busy', 'chosen', 'early']);
});

/** Three servers with digests. In memory the tree of the one with this role goes wrong. */
async function withWrongTree(role, selfRepair) {
  const sim = createSimulation({ seed: 2 });
  const servers = outsiders(sim, 10, [1, 2, 3], { ...TIMES, digest: true, selfRepair });
  await runEpoch(servers, '/a');
  const wrong = servers.find(({ node }) => node.role === (role === 'leader' ? 'leading' : 'following'));
  wrong.replica.tree.sum.add(1);
  // A leader takes the digest from its tree when it begins to lead.
  if (role === 'leader') {
    const others = servers.filter((server) => server !== wrong);
    for (const server of others) server.kill();
    await sim.until(() => !wrong.node.serving);
    // The first has the lowest id, and so cannot win.
    others[0].start();
    await sim.until(() => wrong.node.serving);
    others[1].start();
    await sim.until(() => wrong.node.role === 'leading' && others.every(({ node }) => node.serving));
  }
  for (let i = 0; i < 5; i++) {
    servers[0].node.openSession().catch(() => {});
    await sim.advance(3000);
  }
  return { servers, wrong };
}

test('a digest mismatch is logged and emitted once, and counted', async () => {
  const { wrong } = await withWrongTree('follower', false);
  expect(wrong.errors).toEqual([expect.stringMatching(/^DIVERGED: digest mismatch at 0x/)]);
  expect(wrong.lines.filter((line) => line.startsWith('digest mismatch'))).toHaveLength(1);
  expect(wrong.node.metrics()).toMatchObject({ digestMismatches: 5, divergences: 5, repairs: 0 });
});

test.each(['follower', 'leader'])(
  'of trees that differ only the wrong one is repaired: that of the %s',
  async (role) => {
    const { servers, wrong } = await withWrongTree(role, true);
    await write(servers, '/b');
    expect(servers.map(({ node }) => node.metrics().repairs)).toEqual(
      servers.map((server) => Number(server === wrong)),
    );
    expect(new Set(servers.map(({ replica }) => String(replica.tree.digest()))).size).toBe(1);
  },
);
