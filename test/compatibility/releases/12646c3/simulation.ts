import { MemoryNetwork, memoryStorage, nodeSockets, systemClock } from 'zab-ensemble';
import {
  type Chance,
  checkLinearizable,
  clockConformance,
  createSimulation,
  drawOptions,
  ExplorationFailed,
  explore,
  FAULT_KINDS,
  finale,
  type Machine,
  type Operation,
  ProcessDied,
  type Program,
  type RunOptions,
  replay,
  report,
  runSeed,
  type Scenario,
  type SequentialModel,
  type SimClient,
  type SimDisk,
  type SimNetwork,
  type Simulation,
  type SimulationOptions,
  shrink,
  socketsConformance,
  storageConformance,
  traceOf,
  transportConformance,
  Violation,
  Workload,
} from 'zab-ensemble/testing';

/* Tests of an application: every call of a simulation, exploration, the checks and the conformance suites. */

const show = (title: string, ...values: unknown[]): void =>
  console.log(title, values.map((value) => JSON.stringify(value)).join(' '));

// One simulation by hand.
const options: SimulationOptions = {
  seed: 3,
  servers: 3,
  observers: 1,
  ensemble: { tickTime: 200 },
  latency: [0.1, 1],
  diskLatency: [0.1, 1],
  story: 100,
};
const sim: Simulation = createSimulation(options);
const applied = new Set<number>();
sim.addProbe({
  applied: (server, { header }, tree) => void (tree.has('/a') && !header.zxid.isZero() && applied.add(server)),
});
const end = sim.always('OneTree', () => sim.now >= 0);
await sim.start();
show(
  'started',
  sim.seed,
  sim.servers,
  sim.participants,
  sim.specs.length,
  sim.tickTime,
  sim.failure,
  sim.isUp(1),
  sim.errorOf(1),
);
const leader = sim.leader ?? 0;
const other = sim.participants.find((id) => id !== leader) ?? 0;
const session = await sim.openSession(other, { timeout: 4000 });
await session.create('/a', 'x');
await sim.until(() => applied.size === 4);
show(
  'applied',
  [...applied].sort(),
  sim.treeOf(other).getData('/a')?.text(),
  sim.serves(other, leader),
  sim.node(leader).role,
);

const client: SimClient = sim.client('client');
client.spawn(async ({ connect, sleep, chance, note, clock, name, servers }) => {
  const mine = await connect({ timeout: 4000, servers });
  await sleep(chance.between(1, 10));
  // After a restart it is there, and the connection may end at any time.
  await mine.create('/client', `${name} ${clock.now() >= 0}`).catch(() => {});
  note('done');
});
await sim.until(() => sim.node(other).tree.exists('/client') !== undefined);
const wired = await sim.connect({ chroot: '/a' });
show(
  'clients',
  sim.clients.length,
  client.name,
  sim.node(other).tree.getData('/client')?.text(),
  (await wired.getData('/')).text(),
);
client.crash({ power: true });
client.restart();
show('client', (await (await client.connect()).exists('/a'))?.version);

let lives = 0;
sim.spawn(other, async ({ node, server, note }: Program) => {
  lives++;
  await node.start();
  note(`server ${server} serves`);
});
sim.filterSends((_from, _to, _message, _send) => true);
sim.filterVotes((_from, _to, _message, _send) => true);
const disk: SimDisk = sim.disk(other);
disk.failOn(/^nothing$/, 'EIO');
const machine: Machine = sim.machine(other);
machine.jumpWall(1000);
machine.setClockRate(1.01);
sim.pause(other, 100);
sim.partition([other], [leader], { oneWay: true });
const network: SimNetwork = sim.network;
network.slow(other, leader, { bytesPerMs: 100 });
sim.heal();
network.heal();
const dead = session.setData('/a', 'y').catch((error: unknown) => error instanceof ProcessDied && error.code);
sim.crash(other, { power: true, remains: 'nothing' });
show('died', await sim.run(dead), sim.isUp(other));
sim.restart(other);
await sim.settled();
await sim.stop(other);
sim.restart(other);
sim.isolate(leader);
await sim.until(() => sim.leader !== undefined && sim.leader !== leader);
sim.heal();
disk.heal();
sim.filterSends(null);
sim.filterVotes(null);
await sim.advance(1000);
await sim.run(() => (sim.clock.now() >= 0 ? Promise.resolve() : Promise.reject(new Error())));
await sim.settled();
await finale(sim);
const chance: Chance = sim.chance;
show('inside', sim.kernel.now === sim.now, sim.durable.of(other).isZero(), sim.checks !== undefined);
sim.note('the end');
show(
  'ended',
  lives > 1,
  sim.story(5).includes('the end'),
  sim.states().length > 0,
  sim.digest.length,
  chance.between(1, 1),
);
end();
sim.close();
{
  using broken = createSimulation({ ...drawOptions(5), seed: 5 });
  broken.always('Never', () => broken.now < 10);
  const failure = await broken.start().catch((error: unknown) => error);
  show('broken', failure instanceof Violation && failure.rule, broken.failure === failure);
}

// Many seeds.
const scenario: Scenario = async (run, { duration, calm, mayLose }) => {
  const { leader: first } = run;
  run.always('TheLeaderLives', () => run.isUp(first ?? 0) || !mayLose);
  await run.advance(duration);
  calm();
};
const runs: RunOptions = { duration: 1000, faults: [{ at: 100, kind: 'crash', servers: [0] }], scenario };
const failed = await explore({ ...runs, seeds: 2, shrinkRuns: 5, print: () => {}, onRun: () => {} }).catch(
  (error: unknown) => error,
);
if (!(failed instanceof ExplorationFailed)) throw new Error('nothing found');
const { result } = failed;
const again = await replay(result.seed, runs);
show('explored', result.seed, result.failure instanceof Violation, again.digest.length, report(result, 5).length > 3);
show(
  'replayed',
  (await replay(traceOf(again), runs)).digest === again.digest,
  (await shrink(again, runs, 3)).faults.length,
);
const fine = await runSeed(1, {
  duration: 500,
  faults: { kinds: ['pause'], density: 5, longest: 100 },
  setup: (run) => run.openSession(1),
  scenario: (run) => run.advance(100),
});
show('fine', fine.failure, fine.events > 0, fine.simulatedMs > 0, FAULT_KINDS.includes('crash'));

// The clients of the simulator, and its search for an order.
{
  using busy = createSimulation({ seed: 9 });
  const work = new Workload({
    chance: busy.chance,
    now: () => busy.now,
    tickTime: busy.tickTime,
    report: (violation) => {
      throw violation;
    },
  });
  busy.addProbe(work.probe);
  for (const id of busy.servers) busy.spawn(id, (program) => work.boot(program));
  busy.client('far').spawn((program) => work.bootClient(program));
  await busy.start();
  await busy.advance(2000);
  work.calm();
  work.quiet();
  await busy.advance(30_000);
  const { committed, linearizability } = work.finish();
  show('workload', committed > 10, linearizability.violations);
}
const register: SequentialModel<number> = { initial: 0, key: String };
const operations: Operation<number>[] = [
  { name: 'write 1', called: 1, returned: 2, step: () => 1 },
  { name: 'read 0', called: 3, returned: 4, step: (state) => (state === 0 ? state : undefined) },
];
show(
  'order',
  checkLinearizable(register, operations, 1000).kind,
  checkLinearizable(register, operations.slice(1), 1000).kind,
);

// The conformance suites, a case of each.
const clock = systemClock();
const sleep = (ms: number): Promise<void> => new Promise((resolve) => void clock.setTimer(ms, resolve));
const storage = memoryStorage();
const inMemory = new MemoryNetwork(clock);
const sockets = nodeSockets();
const suites = {
  clock: clockConformance(() => ({ clock })),
  storage: storageConformance(async () => ({ storage, clock, reopen: () => storage, dispose: async () => {} })),
  transport: transportConformance(
    async () => ({
      clock,
      addresses: async (ids) => ids.map((id) => ({ id, host: 'memory', quorumPort: id, electionPort: id })),
      transport: () => inMemory.transport(),
    }),
    { cuts: false },
  ),
  sockets: socketsConformance(async () => ({
    near: sockets,
    far: sockets,
    address: '127.0.0.1',
    name: 'localhost',
    unknownName: 'unknown.invalid',
    foreignAddress: '127.0.0.2',
    freePort: async () => 1,
    sleep,
    dispose: async () => {},
  })),
};
for (const [name, cases] of Object.entries(suites)) {
  if (name !== 'sockets') await cases[0].run();
  show('suite', name, cases.length > 3, typeof cases[0].name);
}
