import { tcpTransport } from '../../../src/io/transport/tcp.ts';
import type { Sockets } from '../../../src/seams/sockets.ts';
import { together } from '../../../src/testing/explore/finale.ts';
import type { RunControl } from '../../../src/testing/explore/run.ts';
import { Violation } from '../../../src/testing/probes/probe.ts';
import type { ProcessParts, SharedOptions } from '../../../src/testing/simulation-options.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { copyDirectory, type Host, newHost, OUTSIDE, Outsider, outsiders, runEpoch, specAt } from './outsiders.ts';
import { type Plan, proof, type Variation } from './proof.ts';
import { drawOptions } from './vary.ts';

/* Plans in which members lose their disks or their addresses, at the worst moment. */

interface Scene {
  readonly sim: Simulator;
  readonly chance: Chance;
  readonly control: RunControl;
  /** What all members have in common. */
  readonly options: SharedOptions;
  readonly victim: number;
  /** The victim's machine. */
  readonly host: Host;
  hostOf(id: number): Host;
}

function accident(script: (scene: Scene) => Promise<void>, variation: Variation = {}): Plan {
  return (seed) => {
    const drawn = new Chance(seed, 'accident');
    const ensemble = { selfRepair: drawn.chance(0.5), reconfigEnabled: drawn.chance(0.3), ...variation.ensemble };
    const options = { ...drawOptions(seed).ensemble, ...ensemble };
    const sockets = new Map<number, Sockets>();
    const transport = (parts: ProcessParts) => {
      sockets.set(parts.id, parts.sockets);
      return tcpTransport(parts);
    };
    return proof(seed, {
      ticks: 40,
      faults: () => false,
      ...variation,
      ensemble,
      simulation: { servers: drawn.pick([3, 3, 3, 4, 5]), transport, storage: undefined },
      async script(sim, chance, control) {
        const victim = chance.pick(sim.participants);
        const hostOf = (id: number): Host => ({
          name: `server${id}`,
          machine: sim.machine(id),
          disk: sim.disk(id),
          sockets: sockets.get(id)!,
        });
        await ticks(sim, chance.between(0, 4));
        await script({ sim, chance, control, options, victim, host: hostOf(victim), hostOf });
        control.calm();
        await sim.settled(200 * sim.tickTime);
      },
    });
  };
}

const ticks = (sim: Simulator, count: number): Promise<void> => sim.advance(count * sim.tickTime);

/** Kills the leader, which is restarted, and waits for a later epoch. */
async function forceElection(sim: Simulator): Promise<void> {
  await sim.until(() => sim.leader !== undefined);
  const { epoch, id } = sim.node(sim.leader!);
  sim.crash(id);
  await sim.until(() => sim.leader !== undefined && sim.node(sim.leader).epoch > epoch, 120_000);
}

/**
 * A minority lags while the others commit. Then the victim goes down, and all others that have those writes. The
 * servers that lag return, and lack only the victim's vote. Returns those that have the writes.
 */
async function leaveLaggards({ sim, chance, control, victim }: Scene): Promise<number[]> {
  const others = chance.shuffle(sim.participants.filter((id) => id !== victim));
  const lagging = others.splice(0, (sim.participants.length - 1) >> 1);
  control.calmExcept(lagging);
  await sim.settled(200 * sim.tickTime);
  await ticks(sim, chance.between(3, 8));
  if (chance.chance(0.5)) await sim.stop(victim);
  control.calmExcept([victim, ...others]);
  return others;
}

export const emptyDisk = accident(async (scene) => {
  const { sim, chance, control, victim, host } = scene;
  const absent = await leaveLaggards(scene);
  sim.checks.ledger.forgot(victim);
  host.disk.remove('/data');
  control.calmExcept(absent);
  await ticks(sim, chance.between(2, 15));
  // The victim may crash during its synchronisation, and the others right after it.
  control.calm();
  host.disk.crashAt(chance.between(5, 60), 'after', () => {
    sim.crash(victim);
    sim.kernel.after(0, null, 'fault', () => control.calmExcept(absent));
  });
  await ticks(sim, 10);
});

/** NeverEmpty: a quorum starts without its volumes while all other servers are down. The volumes then return. */
export const emptyQuorum = accident(async ({ sim, chance, control, options, hostOf }) => {
  const ids = chance.shuffle([...sim.participants]).slice(0, (sim.participants.length >> 1) + 1);
  control.calmExcept(sim.servers);
  const empty = ids.map((id) => new Outsider(sim, hostOf(id), { ...options, id, servers: sim.specs }).start());
  await ticks(sim, chance.between(5, 15));
  const founder = empty.find(({ node }) => node.serving);
  if (founder !== undefined) throw new Violation('NeverEmpty', `server ${founder.node.id} serves without the data`);
  for (const server of empty) server.kill();
});

export const flippedBit = accident(async (scene) => {
  const { sim, chance, control, victim, host, options } = scene;
  const absent = await leaveLaggards(scene);
  const files = host.disk.list('/data/version-2').filter((path) => !path.includes('/quarantine/'));
  const logs = files.filter((path) => path.includes('/log.'));
  const path = chance.chance(0.6) ? (logs.at(-1) ?? files[0]) : chance.pick(files);
  const bytes = host.disk.get(path)!;
  bytes[chance.below(Math.max(1, bytes.findLastIndex((byte) => byte !== 0) + 1))] ^= 1 << chance.below(8);
  sim.note(`a bit flips in ${path} of server ${victim}`);
  sim.checks.ledger.forgot(victim);
  host.disk.put(path, bytes);
  let isRefused = false;
  sim.addProbe({ stopped: (id, error) => void (isRefused ||= id === victim && error !== null) });
  control.calmExcept(absent);
  await ticks(sim, chance.between(10, 20));
  if (!isRefused) return;
  if (options.selfRepair)
    throw new Violation('SelfRepair', `server ${victim} has stopped instead of repairing ${path}`);
  // The operator replaces the disk.
  sim.crash(victim);
  host.disk.remove('/data');
});

/** The victim starts on the directory of a server of another ensemble, whose history may be longer. */
export const foreignDisk = accident(async (scene) => {
  const { sim, chance, control, victim, host, options } = scene;
  // Without an identity, as an earlier release leaves it, a directory is kept out only while the leader stays.
  const hasIdentity = chance.chance(0.7);
  if (hasIdentity && chance.chance(0.5)) await leaveLaggards(scene);
  else {
    control.calmExcept([victim]);
    await ticks(sim, 10);
    await sim.settled();
  }
  const [other] = outsiders(sim, 200, [victim], { ...options, reconfigEnabled: false });
  const epochs = chance.between(1, 4) + (hasIdentity ? 0 : sim.node(sim.leader!).epoch);
  for (let i = 0; i < epochs; i++) await runEpoch([other], `/foreign-${i}`);
  other.kill();
  copyDirectory(other.host.disk, OUTSIDE, host.disk);
  if (!hasIdentity)
    for (const name of ['identity', 'watermark']) host.disk.remove(`${OUTSIDE}/version-2/zab-ensemble.${name}`);
  const intruder = new Outsider(sim, host, { ...options, id: victim, servers: sim.specs }).start();
  const release = sim.always('ForeignStaysOut', () => !intruder.node.serving);
  await ticks(sim, chance.between(5, 15));
  if (hasIdentity) {
    control.calmExcept([victim]);
    intruder.start();
    await forceElection(sim);
  }
  await sim.until(() => intruder.errors.length > 0);
  release();
  intruder.kill();
});

/** A server of a second ensemble gets the address of the dead victim. Then both ensembles hold elections. */
export const reusedAddress = accident(
  async ({ sim, chance, control, victim, host, options }) => {
    control.calmExcept([victim]);
    const hosts = [newHost(sim, 200), newHost(sim, 201), host];
    const ids = chance.shuffle(
      chance.pick([
        [1, 2, 3],
        [11, 12, 13],
        [1, 2, 1000],
      ]),
    );
    const servers = hosts.map((one, i) => specAt(one, ids[i]));
    // The first two found their ensemble without the third.
    const second = hosts.map((one, i) => new Outsider(sim, one, { ...options, id: ids[i], servers, autocreate: true }));
    const [a, b, heir] = second;
    await runEpoch([a, b], '/foreign');
    for (let i = chance.below(5); i > 0; i--) await runEpoch([a, b]);
    await sim.run(a.node.reconfigure({ add: [{ ...servers[0], client: { host: '0.0.0.0', port: 2181 } }] }));
    // As `join` starts it.
    heir.start({ ensembleId: a.node.ensembleId });
    for (let i = chance.between(1, 3); i > 0; i--) {
      await ticks(sim, chance.between(0, 10));
      const restarted = chance.pick([a, b]);
      restarted.kill();
      restarted.start();
      await forceElection(sim);
    }
    await sim.until(() => second.every(({ node }) => node.serving), 120_000);
    for (const { names, node } of second) {
      const seen = `${names} with ${node.members.servers.map((server) => server.host).sort()}`;
      if (seen !== `foreign with ${hosts.map(({ name }) => name)}`)
        throw new Violation('EnsemblesStayApart', `the second one has ${seen}`);
    }
    for (const server of second) server.kill();
  },
  { ensemble: { reconfigEnabled: true } },
);

/**
 * A copy of all directories runs elsewhere and gives out the same zxids. The victim returns with the copy's directory.
 */
export const divergedDisk = accident(
  async ({ sim, chance, control, victim, host, options }) => {
    const paths = (prefix: string): string[] =>
      Array.from({ length: chance.between(1, 6) }, (_, i) => `/${prefix}-${i}`);
    const create = async (prefix: string): Promise<void> => {
      const session = await sim.openSession(sim.leader!);
      for (const path of paths(prefix)) await session.create(path);
      await session.close();
      await sim.until(() => together(sim));
    };
    await create('common');
    control.calmExcept(sim.servers);
    const copies = outsiders(sim, 200, sim.servers, options);
    for (const copy of copies) copyDirectory(sim.disk(copy.options.id), '/data', copy.host.disk);
    for (let i = chance.pick([1, 1, 1, 3]); i > 0; i--) await runEpoch(copies, ...paths(`copy${i}`));
    for (const copy of copies) copy.kill();
    control.calm();
    await sim.settled(200 * sim.tickTime);
    await create('own');
    control.calmExcept([victim]);
    await ticks(sim, 10);
    await sim.settled();

    copyDirectory(copies[sim.servers.indexOf(victim)].host.disk, OUTSIDE, host.disk);
    const returned = new Outsider(sim, host, { ...options, id: victim, servers: sim.specs }).start();
    await sim.until(() => returned.node.serving || returned.fatal !== undefined);
    const own = sim
      .treeOf(sim.leader!)
      .getChildren('/')!
      .filter((name) => name !== 'zookeeper');
    if (returned.fatal !== undefined) {
      if (!returned.errors[0]?.startsWith('DIVERGED')) throw returned.fatal;
    } else if (returned.node.metrics().repairs > 0)
      throw new Violation('CommittedIsKept', `server ${victim} has repaired itself`);
    else if (`${returned.names}` !== `${own.sort()}`)
      throw new Violation('DivergenceIsDetected', `server ${victim} serves ${returned.names}`);
    else if (host.disk.list(`${OUTSIDE}/version-2/quarantine`).length === 0)
      throw new Violation('HistoryIsQuarantined', 'it was deleted');
    returned.kill();
    // Its own directory does not know what the copy has promised.
    sim.checks.ledger.forgot(victim, 0);
  },
  { ensemble: { reconfigEnabled: false }, places: () => [], clients: 0 },
);
