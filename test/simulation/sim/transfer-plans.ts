import type { OwnRunOptions } from '../../../src/testing/explore/run.ts';
import { RESTORE_TIME } from '../../../src/testing/fleet/fleet.ts';
import { NoopProbe, Violation } from '../../../src/testing/probes/probe.ts';
import type { SharedOptions } from '../../../src/testing/simulation-options.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { Packet, type QuorumMessage } from '../../../src/zab/messages.ts';
import { majorityCommits } from './majority-commits.ts';
import { narrow, rounds, TICK } from './plan-kit.ts';
import { finishWorkload, type Plan, startWorkload, type Variation } from './proof.ts';

const INIT_TIME = 10 * TICK;
/** What a server misses, in bytes. */
const BALLAST = 200_000;
/** For a few elections and the slowest transfer, ms. */
const BOUND = 30 * INIT_TIME;

interface Transfer {
  readonly to: number;
  readonly kind: string;
  readonly isFetch: boolean;
  readonly began: number;
  hasArrived?: boolean;
  /** Set when the receiver has stored the history and its epoch. */
  took?: number;
}

/** Records the synchronisations and history fetches as their receivers see them. */
class Transfers extends NoopProbe {
  readonly all: Transfer[] = [];
  readonly #isFetching = new Map<number, boolean>();

  constructor(readonly sim: Simulator) {
    super();
  }

  override received(_from: number, to: number, _link: number, message: QuorumMessage): void {
    if (message.type === Packet.LEADERINFO) this.#isFetching.set(to, message.extension?.transfer === true);
    if (message.type === Packet.NEWLEADER) Object.assign(this.#lastTo(to) ?? {}, { hasArrived: true });
    const kind = (['DIFF', 'TRUNC', 'SNAP'] as const).find((name) => Packet[name] === message.type);
    if (kind !== undefined) this.all.push({ to, kind, isFetch: this.#isFetching.get(to)!, began: this.sim.now });
  }

  override epoch(server: number, which: 'accepted' | 'current'): void {
    const last = this.#lastTo(server);
    if (which === 'current' && last?.hasArrived) last.took ??= this.sim.now - last.began;
  }

  #lastTo(server: number): Transfer | undefined {
    return this.all.findLast(({ to }) => to === server);
  }

  since(time: number, server: number): Transfer[] {
    return this.all.filter(({ began, to }) => began >= time && to === server);
  }
}

function demand(holds: boolean, rule: string, transfers: readonly Transfer[]): void {
  if (!holds) throw new Violation(rule, `the transfers were ${JSON.stringify(transfers)}`);
}

const CLIENTS: Variation = {
  workload: { clientsPerServer: 1, pause: [TICK, 4 * TICK], large: 0, timeout: [10, 20] },
  places: (sim) => sim.servers,
};

/** A plan that repeats `round`, in a third of the seeds on a fleet. It counts the completed fetches and slow transfers. */
const transferPlan =
  (
    sizes: readonly number[],
    options: SharedOptions,
    round: (transfers: Transfers, chance: Chance) => Promise<void>,
  ): Plan =>
  (seed): OwnRunOptions => {
    const servers = new Chance(seed, 'voters').pick(sizes);
    const isFleet = seed % 3 === 0;
    const variation: Variation = {
      simulation: { servers, ...(isFleet && { fleet: { voters: servers }, storage: undefined }) },
      ensemble: {
        initLimit: INIT_TIME / TICK,
        ...options,
        ...(isFleet && { election: 'fast', leaderTimeout: 3 * TICK }),
      },
      ticks: 60,
      backoff: false,
    };
    return {
      ...narrow(variation)(seed),
      isUnsupervised: true,
      async scenario(sim, control) {
        const transfers = new Transfers(sim);
        sim.addProbe(transfers);
        const workload = startWorkload(sim, control.duration, CLIENTS);
        await rounds(async (_sim, chance) => {
          await round(transfers, chance);
          sim.heal();
          for (const id of sim.servers) sim.restart(id);
          await sim.fleet?.restored(RESTORE_TIME);
        })(sim, new Chance(seed, 'script'), control);
        await sim.settled(BOUND);
        const counts = await finishWorkload(sim, workload, variation, BOUND);
        for (const { kind, isFetch, took } of transfers.all) {
          if (took === undefined || !(isFetch || took > INIT_TIME)) continue;
          const what = `${took > INIT_TIME ? 'slow ' : ''}${isFetch ? 'fetch' : 'synchronisation'} by ${kind} completed`;
          counts.set(what, (counts.get(what) ?? 0) + 1);
        }
        return counts;
      },
    };
  };

/** Takes a server down and writes what it will lack. A leader can keep uncommitted writes. Resolves to the others. */
async function outdate(sim: Simulator, chance: Chance, victim: number): Promise<number[]> {
  const others = sim.servers.filter((id) => id !== victim);
  sim.isolate(victim);
  await sim.advance(2 * TICK);
  sim.crash(victim, { power: true });
  await sim.advance(INIT_TIME);
  await sim.until(() => sim.leader !== undefined && others.every((id) => sim.serves(id, sim.leader!)), BOUND);
  const session = await sim.openSession(sim.leader!);
  const parts = chance.pick([1, 10]);
  for (let i = 0; i < 10; i++) await session.set(`/ballast${i}`, new Uint8Array(i < parts ? BALLAST / parts : 0));
  await session.close();
  const { lastZxid } = sim.treeOf(sim.leader!);
  await sim.until(() => others.every((id) => sim.durable.of(id).gte(lastZxid)), BOUND);
  sim.heal();
  return chance.shuffle(others);
}

/** Makes the ballast take several times `initLimit` to reach a server. Returns the function that ends this. */
function throttle({ network }: Simulator, chance: Chance, id: number): () => void {
  const { window } = network;
  const bytesPerMs = BALLAST / chance.between(2 * INIT_TIME, 4 * INIT_TIME);
  // A reader rests after each window. With a large one it would stall instead of being slow.
  network.window = Math.ceil((bytesPerMs * TICK) / 4);
  network.slowReader(id, bytesPerMs);
  return () => {
    network.window = window;
    network.slowReader(id, null);
  };
}

/**
 * Only a bare quorum is up, and one of its servers needs a transfer that outlasts `initLimit`. The quorum must commit
 * while that server is still slow.
 *
 * - TransferCompletes: once that transfer is under way, no server has to begin another.
 * - StallEnds: if the rest of the transfer never arrives, another one begins.
 */
export const slowTransfers: Plan = transferPlan([3, 5], {}, async (transfers, chance) => {
  const { sim } = transfers;
  const victim = chance.pick([sim.leader!, ...sim.servers]);
  const others = await outdate(sim, chance, victim);
  const down = others.splice(others.length / 2);
  for (const id of down) sim.crash(id);
  await sim.until(() => sim.leader === undefined, BOUND);
  const end = throttle(sim, chance, victim);
  if (chance.chance(0.3)) await stall(transfers, victim);
  const began = sim.now;
  sim.restart(victim);
  await majorityCommits(sim, others, BOUND, `with the slow server ${victim}, and ${down} down`);
  const slow = transfers.since(began, victim).find(({ took = 0 }) => took > INIT_TIME);
  const seen = transfers.all.filter((transfer) => transfer.began >= began);
  const isRepeated = (other: Transfer): boolean =>
    other.began > slow!.began + INIT_TIME && other.began < slow!.began + slow!.took!;
  demand(slow !== undefined && !seen.some(isRepeated), 'TransferCompletes', seen);
  end();
});

/** Starts the server, and withholds the contents of its transfer until it begins another. It is down afterwards. */
async function stall(transfers: Transfers, victim: number): Promise<void> {
  const { sim } = transfers;
  const began = sim.now;
  const opening: readonly number[] = [Packet.LEADERINFO, Packet.DIFF, Packet.TRUNC, Packet.SNAP];
  const seen = (): Transfer[] => transfers.since(began, victim);
  sim.filterSends((_from, to, { type }) => to !== victim || opening.includes(type));
  sim.restart(victim);
  await sim.until(() => seen().length > 0, BOUND);
  for (const end = sim.now + 5 * INIT_TIME; sim.now < end && seen().length < 2;) await sim.advance(TICK);
  demand(seen().length > 1, 'StallEnds', seen());
  sim.crash(victim);
  sim.filterSends(null);
}

/**
 * Only an outdated server reaches a quorum, so it must fetch a history before anything can be committed.
 *
 * - FetchCompletes: it has done so, and a slow fetch has outlasted `initLimit`.
 */
export const historyFetches: Plan = transferPlan([5], { election: 'fast' }, async (transfers, chance) => {
  const { sim } = transfers;
  const centre = chance.pick([sim.leader!, ...sim.servers]);
  const leaves = await outdate(sim, chance, centre);
  const down = leaves.splice(chance.between(2, 4));
  for (const id of down) sim.crash(id);
  for (const [i, id] of leaves.entries()) sim.partition([id], leaves.slice(i + 1));
  await sim.until(() => sim.leader === undefined, BOUND);
  await sim.advance(2 * INIT_TIME);
  const end = chance.chance(0.5) ? throttle(sim, chance, centre) : undefined;
  const began = sim.now;
  sim.restart(centre);
  await majorityCommits(sim, [centre, ...leaves], BOUND, `with only the outdated ${centre} reaching ${leaves}`);
  const seen = transfers.since(began, centre);
  demand(
    seen.some(({ isFetch, took = -1 }) => isFetch && took >= (end ? INIT_TIME : 0)),
    'FetchCompletes',
    seen,
  );
  end?.();
});
