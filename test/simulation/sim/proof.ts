import type { ServerSpec } from '../../../src/api/members.ts';
import { Op } from '../../../src/base/model/codes.ts';
import { ZabError } from '../../../src/base/model/errors.ts';
import { compareZxid, followsInHistory, formatZxid, type Zxid } from '../../../src/base/model/zxid.ts';
import { fileStorage } from '../../../src/io/storage/file-storage.ts';
import type { Storage } from '../../../src/seams/storage.ts';
import { txnOf } from '../../../src/server/replica/replica-state.ts';
import { together } from '../../../src/testing/explore/finale.ts';
import type { RunControl, RunOptions } from '../../../src/testing/explore/run.ts';
import { type Deed, NoopProbe, type Probe, Violation } from '../../../src/testing/probes/probe.ts';
import type { ProcessParts, SharedOptions, SimulationOptions } from '../../../src/testing/simulation-options.ts';
import { specsOf } from '../../../src/testing/simulation-options.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { serversIn } from '../../../src/zab/ensemble-config.ts';
import { Packet } from '../../../src/zab/messages.ts';
import { QuorumRules } from '../../../src/zab/quorum.ts';
import { drawPlan, type WorkloadPlan } from '../workload/plan.ts';
import { Workload, type WorkloadStatistics } from '../workload/workload.ts';
import { drawMix, type Stage } from './fault-plans.ts';
import { grayMinority } from './majority-commits.ts';
import { snapshotsForTails } from './tail-snapshots.ts';
import { drawOptions } from './vary.ts';

/** Draws runs of one kind. A plan brings together events that chance alone seldom does. */
export type Plan = (seed: number) => RunOptions;

/** What a plan fixes in a run. Everything else is drawn from the seed. */
export interface Variation {
  readonly simulation?: Omit<SimulationOptions, 'seed' | 'ensemble'>;
  /** With `reconfigEnabled` the members also change at the end of the run. */
  readonly ensemble?: SharedOptions;
  /** How long faults happen, ticks. */
  readonly ticks?: number;
  readonly faults?: (chance: Chance, stage: Stage) => RunOptions['faults'];
  /** Runs beside the faults, for those that depend on the state of the ensemble. The faults end only after it. */
  readonly script?: (sim: Simulator, chance: Chance, control: RunControl) => Promise<void>;
  /**
   * Whether learners need all answers in the order of their requests, as Apache's do. @default in some runs, once they
   * have connected again
   */
  readonly linkOrder?: boolean;
  /** Whether a snapshot replaces a former leader's tail, as with Apache's servers. @default in some runs */
  readonly tailSnapshots?: boolean;
  /** Whether cuts drop packets, and TCP backs off. @default in some runs without a `script` */
  readonly backoff?: boolean;
  readonly workload?: Partial<WorkloadPlan>;
  /** About how many calls the clients make at most. */
  readonly calls?: number;
  /** How many processes have their sessions over the wire. */
  readonly clients?: number;
  /** The servers that have clients in their own processes. */
  readonly places?: (sim: Simulator) => readonly number[];
}

function drawEnsemble(seed: number, variation: Variation): SimulationOptions {
  const drawn = { ...drawOptions(seed), ...variation.simulation };
  const ensemble = {
    ...drawn.ensemble,
    earlyCommit: new Chance(seed, 'early commit').chance(0.75),
    ...variation.ensemble,
  };
  const storage = new Chance(seed, 'folders').chance(0.1) ? movingLog(drawn) : undefined;
  return { storage, ...drawThreads(seed), ...drawn, ensemble };
}

/** Each start of a process names another directory for the log, which must cost nothing. */
export function movingLog({
  preAllocSize = 65536,
  logSizeLimit,
}: Pick<SimulationOptions, 'preAllocSize' | 'logSizeLimit'>): (parts: ProcessParts) => Storage {
  return ({ fs, chance }) =>
    fileStorage({
      dataDir: '/data',
      dataLogDir: chance.pick(['/data', '/data/a', '/data/b']),
      fs,
      preAllocSize,
      logSizeLimit,
    });
}

/** In some runs every application has its replica in another thread, at times behind a slow link. */
function drawThreads(seed: number): Pick<SimulationOptions, 'threadLatency'> {
  const chance = new Chance(seed, 'threads');
  return chance.chance(0.1) ? { threadLatency: [0.01, chance.pick([0.1, 5, 500])] } : {};
}

/** The proof of the replica under one seed: a drawn ensemble, clients, faults, then calm. */
export function proof(seed: number, variation: Variation = {}): RunOptions {
  const options = drawEnsemble(seed, variation);
  const { ensemble = {} } = options;
  const { tickTime = 2000, initLimit = 10, syncLimit = 5 } = ensemble;
  const servers = specsOf(options).map(({ id }) => id);
  const chance = new Chance(seed, 'proof');
  const duration = (variation.ticks ?? chance.between(20, 120)) * tickTime;
  return {
    simulation: options,
    duration,
    faults: (variation.faults ?? drawMix)(chance, { duration, servers, tickTime, syncLimit }),
    setup: async (sim) => {
      sim.network.backoff = variation.backoff ?? (!variation.script && new Chance(seed, 'backoff').chance(0.3));
      if (variation.tailSnapshots ?? new Chance(seed, 'tail snapshots').chance(0.25)) snapshotsForTails(sim);
      if (variation.linkOrder ?? new Chance(seed, 'link order').chance(0.4)) askForLinkOrder(sim);
      if (variation.linkOrder) for (const id of sim.servers) if (id !== sim.leader) sim.network.reset(sim.leader!, id);
      for (let i = variation.clients ?? drawClients(seed); i > 0; i--) sim.client();
    },
    scenario: (sim, control) =>
      run(
        sim,
        control,
        { ...variation, simulation: options, ensemble },
        8 * initLimit * tickTime + 4 * syncLimit * tickTime + 20_000,
      ),
  };
}

/** From their next connection on, learners do not announce that the order of each session is enough. */
function askForLinkOrder(sim: Simulator): void {
  sim.filterSends((_from, _to, message) => {
    if (message.type === Packet.FOLLOWERINFO || message.type === Packet.OBSERVERINFO)
      Object.assign(message.extension ?? {}, {
        sessionOrder: undefined,
        cumulativeCommits: undefined,
        syncPoints: undefined,
      });
    return true;
  });
}

/** How many processes have their sessions over the wire. */
const drawClients = (seed: number): number => new Chance(seed, 'clients').pick([0, 0, 1, 2, 3]);

/**
 * Where clients are in the servers' processes: mostly everywhere. With clients at one server alone nothing covers up
 * what only that server has; and with none of them those over the wire are alone.
 */
function drawPlaces(sim: Simulator): readonly number[] {
  const chance = new Chance(sim.seed, 'places');
  if (sim.clients.length > 1 && chance.fork('none').chance(0.4)) return [];
  if (chance.chance(0.6)) return sim.servers;
  return [chance.chance(0.7) ? Math.max(...sim.participants) : chance.pick(sim.servers)];
}

/** Starts the clients, and the checks that only this library's runs have. */
export function startWorkload(sim: Simulator, duration: number, variation: Variation): Workload {
  const workload = new Workload({
    chance: new Chance(sim.seed, 'workload'),
    plan: { ...drawBounded(sim, duration, variation), ...variation.workload },
    now: () => sim.now,
    report: (violation) => sim.kernel.fail(violation),
    tickTime: sim.tickTime,
    // A write waits for two batches of the log, which can each take three syncs, and for six messages.
    bounds: { write: 6 * sim.disk(sim.servers[0]).latency.durable[1] + 6 * sim.network.latency.max },
  });
  sim.addProbe(workload.probe);
  sim.addProbe(new CleanLinks(sim));
  sim.addProbe(noGapAfterTrunc(sim));
  // A system without durable writes takes a write and a sync.
  if (new Chance(sim.seed, 'disks').chance(0.3)) for (const id of sim.servers) sim.disk(id).durableWrites = false;
  for (const id of sim.servers) sim.disk(id).chainsWrites = new Chance(sim.seed, `chained writes ${id}`).chance(0.3);
  for (const id of (variation.places ?? drawPlaces)(sim)) sim.spawn(id, (program) => workload.boot(program));
  for (const client of sim.clients) client.spawn((program) => workload.bootClient(program));
  return workload;
}

async function run(
  sim: Simulator,
  control: RunControl,
  variation: Variation,
  patience: number,
): Promise<Map<string, number>> {
  const { reconfigEnabled: changesMembers = false } = variation.ensemble ?? {};
  const workload = startWorkload(sim, control.duration, variation);
  await Promise.all([sim.advance(control.duration), variation.script?.(sim, new Chance(sim.seed, 'script'), control)]);
  await core(sim, control, changesMembers, patience);
  control.calm();
  // A server that stands still shows what it was before.
  await sim.advance(Math.max(0, ...sim.servers.map((id) => sim.machine(id).pausedUntil - sim.now)));
  if (changesMembers) await guideStrays(sim, patience);
  const allServe = (): boolean => sim.leader !== undefined && sim.servers.every((id) => sim.serves(id, sim.leader!));
  await within(sim, patience, 'everybody serves', allServe);
  const gray = new Chance(sim.seed, 'gray');
  if (!changesMembers && gray.chance(0.25)) {
    await grayMinority(
      sim,
      gray,
      drawLost(sim, gray, new QuorumRules(sim.specs.filter(isVoter))),
      variation.ensemble ?? {},
    );
    await within(sim, patience, 'everybody serves after gray failures', allServe);
  }
  return finishWorkload(sim, workload, variation, patience);
}

/** Lets the clients run without faults, ends them, and returns their counts. */
export async function finishWorkload(
  sim: Simulator,
  workload: Workload,
  variation: Variation,
  patience: number,
): Promise<Map<string, number>> {
  const { containerCheckInterval = 60_000 } = variation.ensemble ?? {};
  // The clients' pauses run out as well.
  workload.calm(Math.max(sim.now, ...sim.clients.map(({ machine }) => machine.pausedUntil)));
  await sim.advance(25 * sim.tickTime);
  workload.quiet();
  // The last write can cost an application in another thread its tree. Then a call takes four round trips between the
  // threads: that write, the new tree, the revalidation of the session, and the call itself.
  await sim.advance(10 * sim.tickTime + 8 * (variation.simulation?.threadLatency?.[1] ?? 0));
  await within(sim, patience, 'everybody has the same', () => together(sim));
  if (containerCheckInterval < patience / 4)
    await within(sim, patience, 'empty containers are gone', () => sim.servers.every((id) => isClean(sim, id)));
  return countsOf(workload.finish());
}

/** NoBadInput: servers that are all right never send what can't be read, wherever the stream is torn. */
class CleanLinks extends NoopProbe {
  readonly #sim: Simulator;

  constructor(sim: Simulator) {
    super();
    this.#sim = sim;
  }

  override did(server: number, what: Deed): void {
    if (what === 'badInput')
      this.#sim.kernel.fail(new Violation('NoBadInput', `server ${server} can't read what another has sent`));
  }
}

/**
 * NoGapAfterTrunc: proposals continue where a TRUNC has cut. A follower hides a gap by reconnecting, so no other check
 * sees it.
 */
function noGapAfterTrunc(sim: Simulator): Partial<Probe> {
  const cuts = new Map<number, { link: number; zxid: Zxid }>();
  return {
    booted: (server) => cuts.delete(server),
    received: (_from, to, link, message) => {
      if (message.type === Packet.TRUNC) cuts.set(to, { link, zxid: message.zxid });
      const cut = cuts.get(to);
      if (message.type !== Packet.PROPOSAL || cut?.link !== link) return;
      cuts.delete(to);
      const { zxid } = message.entry;
      if (compareZxid(zxid, cut.zxid) > 0 && !followsInHistory(cut.zxid, zxid))
        sim.kernel.fail(
          new Violation(
            'NoGapAfterTrunc',
            `server ${to} gets ${formatZxid(zxid)} after a TRUNC to ${formatZxid(cut.zxid)}`,
          ),
        );
    },
  };
}

/** Whether a server's tree has no container that had children and has none. */
function isClean(sim: Simulator, id: number): boolean {
  const tree = sim.treeOf(id);
  return [...tree.owners.containers].every((slot) => !tree.isCleanable(slot, 0, true));
}

/** Many small runs find more than a few large ones: clients pause long enough for about so many calls in a run. */
const CALLS = 1500;

function drawBounded(sim: Simulator, duration: number, { calls = CALLS }: Variation): WorkloadPlan {
  const plan = drawPlan(new Chance(sim.seed, 'plan'));
  const clients = plan.clientsPerServer * (sim.servers.length + sim.clients.length);
  const pause = Math.ceil((2 * clients * (duration + 35 * sim.tickTime)) / calls);
  return { ...plan, pause: [0, Math.max(plan.pause[1], pause)] };
}

/**
 * Safety is not enough: with nothing but a quorum left there must be progress, and whoever is cut off from it must know
 * that.
 */
async function core(sim: Simulator, control: RunControl, changesMembers: boolean, patience: number): Promise<void> {
  const chance = new Chance(sim.seed, 'core');
  if (!control.mayLose) return;
  let members: readonly ServerSpec[] = sim.specs;
  let next: readonly ServerSpec[] = [];
  if (changesMembers) {
    control.calm();
    await guideStrays(sim, patience);
    await within(sim, patience, 'everybody knows the same members', () => membersOf(sim) !== null);
    // A change that was asked for before ends before these writes.
    for (const id of sim.servers) await writes(sim, chance.fork('before'), [id], patience);
    await within(sim, patience, 'everybody knows the same members', () => membersOf(sim) !== null);
    members = membersOf(sim)!;
    if (chance.chance(0.7)) next = await beginChange(sim, chance, members, patience);
  }
  const lost = drawLost(sim, chance, new QuorumRules(members.filter(isVoter), next.filter(isVoter)));
  const cutOff = lost.length > 0 && chance.chance(0.5);
  const voters = members.filter(isVoter).map(({ id }) => id);
  sim.kernel.note(0, `only a quorum of the participants ${voters} goes on, without ${lost}`);
  control.calmExcept(cutOff ? [] : lost);
  const core = sim.servers.filter((id) => !lost.includes(id));
  if (cutOff) sim.partition(lost, core);
  if (changesMembers && chance.chance(0.5)) {
    // Those that are left know the members from their disks alone.
    for (const id of core) sim.crash(id);
    for (const id of core) sim.restart(id);
  }
  await within(sim, patience, `a quorum goes on without ${lost}`, () =>
    core.some((id) => sim.isUp(id) && sim.leader !== undefined && sim.serves(id, sim.leader)),
  );
  await writes(sim, chance, core, patience);
  const givenUp = (id: number): boolean => !sim.isUp(id) || sim.node(id).role === 'looking';
  await within(sim, patience, `nobody of ${lost} serves any more`, () => lost.every(givenUp));
}

/** Servers that know nobody at the present addresses can't find the ensemble by themselves. */
async function guideStrays(sim: Simulator, patience: number): Promise<void> {
  try {
    await sim.until(() => membersOf(sim) !== null, patience);
  } catch {
    if (sim.failure !== null) throw sim.failure;
  }
  const { leader } = sim;
  if (leader === undefined || membersOf(sim) !== null) return;
  const { members } = sim.node(leader);
  for (const id of sim.servers) {
    if (sim.isUp(id) && !sim.serves(id, leader) && !knowsOneOf(sim.node(id).members.servers, members.servers, id))
      sim.guide(id, members);
  }
}

/** Whether server `id` knows another one where it is, as a participant: it asks no others for the leader. */
const knowsOneOf = (known: readonly ServerSpec[], present: readonly ServerSpec[], id: number): boolean =>
  present.some(
    (server) =>
      server.id !== id &&
      known.some((one) => isVoter(one) && one.id === server.id && one.electionPort === server.electionPort),
  );

/** Somebody can open and close a session. */
async function writes(sim: Simulator, chance: Chance, servers: readonly number[], patience: number): Promise<void> {
  const deadline = sim.now + patience;
  for (;;) {
    const id = chance.pick(servers);
    try {
      if (sim.isUp(id)) {
        const session = await sim.openSession(id);
        // A session that could not be closed would be kept alive.
        await session.close().catch((error: unknown) => session.detach().then(() => Promise.reject(error)));
        return;
      }
    } catch (error) {
      if (sim.failure !== null || !(error instanceof ZabError)) throw error;
    }
    if (sim.now > deadline)
      throw new Violation('Liveness', `servers ${servers} alone can write nothing within ${patience} ms`);
    await sim.advance(100);
  }
}

/** The members that all servers know and serve with; null if they do not agree. */
function membersOf(sim: Simulator): readonly ServerSpec[] | null {
  const { leader, servers } = sim;
  if (leader === undefined || !servers.every((id) => sim.isUp(id) && sim.serves(id, leader))) return null;
  const [text, ...others] = new Set(servers.map((id) => sim.treeOf(id).getData('/zookeeper/config')?.text() ?? ''));
  return others.length === 0 ? serversIn(text) : null;
}

const isVoter = ({ role }: ServerSpec): boolean => role !== 'observer';

/** Asks for other members. Returns them when their change may be in some logs, before or after its commit. */
async function beginChange(
  sim: Simulator,
  chance: Chance,
  members: readonly ServerSpec[],
  patience: number,
): Promise<readonly ServerSpec[]> {
  const { leader, specs } = sim;
  const drawn = chance.shuffle(specs).slice(0, chance.between(1, specs.length));
  const next = drawn.map((spec) => members.find(({ id }) => id === spec.id) ?? spec);
  let isUnderWay = false;
  const begun = (): void => {
    isUnderWay = true;
  };
  sim.addProbe({
    appending: (_server, entries) => entries.some((entry) => txnOf(entry).header.type === Op.reconfig) && begun(),
  });
  sim.node(leader!).reconfigure({ servers: next }).then(begun, begun);
  await within(sim, patience, 'the leader answers a change of members', () => isUnderWay);
  await sim.advance(chance.between(0, chance.pick([2, 10, 50])));
  sim.kernel.note(0, `a change to the members ${next.map(({ id }) => id)} is under way`);
  return next;
}

/** Servers to give up, so that a quorum is left. */
function drawLost(sim: Simulator, chance: Chance, quorum: QuorumRules): number[] {
  const lost: number[] = [];
  for (const id of chance.shuffle(sim.servers)) {
    const left = quorum.ids.filter((other) => other !== id && !lost.includes(other));
    const bits = left.reduce((sum, other) => sum | quorum.bit(other), 0);
    if (quorum.isQuorum(bits)) lost.push(id);
  }
  return lost;
}

async function within(sim: Simulator, ms: number, what: string, condition: () => boolean): Promise<void> {
  try {
    await sim.until(condition, ms);
  } catch (error) {
    throw (
      sim.failure ??
      new Violation(
        'Liveness',
        `not within ${ms} simulated ms after the faults: ${what}; ${sim.states()} (${(error as Error).name})`,
      )
    );
  }
}

function countsOf(statistics: WorkloadStatistics): Map<string, number> {
  const counts = new Map<string, number>();
  for (const [kind, outcomes] of Object.entries(statistics.calls))
    for (const [outcome, count] of Object.entries(outcomes)) counts.set(`${kind}: ${outcome}`, count);
  const { committed, sessions, resumed, expired, watchEvents, untold } = statistics;
  for (const [name, count] of Object.entries({ committed, sessions, resumed, expired, watchEvents, untold }))
    counts.set(name, count);
  return counts;
}
