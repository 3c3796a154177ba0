import { compareZxid, type EnsembleNode, type Session, type SessionOptions } from 'zab-ensemble';
import { type KeptSession, keepSession } from 'zab-ensemble/recipes';
import { type Chance, type ExploreOptions, explore } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { Operator, type OperatorOptions } from './operator.ts';

/*
 * Clients that contend for something in the simulator, some in the process of a replica and some over
 * the wire, while processes die and stand still and the network fails.
 */

type Token = Session['id'];

/** A znode that the ensemble has and nobody has deleted yet. */
interface Living {
  readonly czxid: Token;
  /** Its data. */
  readonly label: string;
}

/**
 * Which znodes of a folder the ensemble has deleted for good, as the committed history tells. It knows
 * nothing of the recipes, so it can judge them.
 */
export class Departed {
  readonly #sim: Simulator;
  readonly #folder: string;
  readonly #living = new Map<string, Living>();
  readonly #gone = new Set<string>();

  constructor(sim: Simulator, folder: string) {
    this.#sim = sim;
    this.#folder = folder;
    sim.addProbe({ applied: (_server, _txn, tree) => this.#look(tree) });
  }

  #look(tree: ReturnType<Simulator['treeOf']>): void {
    const names = new Set(tree.getChildren(this.#folder) ?? []);
    for (const name of names) {
      if (this.#living.has(name) || this.#gone.has(name)) continue;
      const znode = tree.getData(`${this.#folder}/${name}`)!;
      this.#living.set(name, { czxid: znode.stat.czxid, label: znode.text() });
    }
    for (const [name, { czxid }] of this.#living) {
      // A server that is behind has not had the znode yet.
      if (names.has(name) || compareZxid(czxid, tree.lastZxid) > 0) continue;
      this.#living.delete(name);
      this.#gone.add(name);
    }
  }

  /** What a server finds in its log when it starts is nowhere told as applied. */
  #lookAround(): void {
    for (const id of this.#sim.servers)
      if (this.#sim.isUp(id) && this.#sim.node(id).serving) this.#look(this.#sim.treeOf(id));
  }

  /** The data of those that are there. */
  get labels(): readonly string[] {
    return this.living.map(({ label }) => label);
  }

  get living(): readonly Living[] {
    this.#lookAround();
    return [...this.#living.values()];
  }

  /**
   * Throws if a znode that is older than `token` and matches still exists, except for those with a label that is
   * `over`.
   */
  mustBeGone(token: Token, matching: RegExp, rule: string, over?: ReadonlySet<string>): void {
    this.#lookAround();
    for (const [name, { czxid, label }] of this.#living) {
      if (compareZxid(czxid, token) >= 0 || !matching.test(name) || over?.has(label)) continue;
      throw new Error(`${rule}: ${token} has its turn while ${name} of ${czxid} is there (${this.#sim.now} ms)`);
    }
  }
}

type Machine = ReturnType<Simulator['machine']>;

/** One process of a contest. */
export interface Client {
  readonly source: KeptSession;
  /** If its process has a replica. */
  readonly node?: EnsembleNode;
  /** Of its sessions, ms. */
  readonly timeout: number;
  readonly machine: Machine;
  readonly clock: Machine['clock'];
  readonly sleep: (ms: number) => Promise<void>;
  readonly chance: Chance;
  readonly label: string;
  /** To be called each time it has had what it waited for. */
  readonly turn: () => void;
}

/** What one client does for ever. */
export type Contender = (client: Client) => Promise<void>;

/** Lets an operator delete znodes at or below `roots` for as long as the other faults last. */
export type Operate = (roots: readonly string[], options?: OperatorOptions) => Operator;

/**
 * A rule that a recipe keeps, as a function that runs seeds: the tests call it, and the hunt for
 * deliberate faults (test/simulation/mutants). Passes its options on to `contest` or `explore`. Rejects when a
 * seed breaks the rule, and resolves to how many turns there were.
 */
export type Rule = (options?: Partial<ExploreOptions>) => Promise<number>;

/** How long everybody may take to get a turn when the faults have ended, ms of simulated time. */
const PATIENCE = 60_000;

export const KINDS = [
  'crash',
  'powerLoss',
  'crashAll',
  'restartNode',
  'pause',
  'partition',
  'oneWay',
  'isolate',
  'reset',
  'loss',
  'clockJump',
] as const;

/** The rules know a process by its label, so a replacement must not run beside the instance that it replaces. */
const FLEET_KINDS = ['lostDisk', 'lostDisk', 'machineLoss', 'newAddress'] as const;

/** Gives the network clients a latency at which the others write several times per round trip. */
export function distanceClients(sim: Simulator): void {
  for (const { id } of sim.clients)
    for (const server of sim.servers) sim.network.slow(server, id, { latency: { min: 10, max: 30 } });
  // The end of a fault restores the links.
  sim.clock.setTimer(250, () => distanceClients(sim));
}

/** Demands a condition that must hold at some moment after the faults, while the clients go on. */
export type Eventually = (rule: string, condition: () => boolean) => void;

/** In every fourth run the recipes' own requests exceed the sessions' limit. */
function withLimit(seed: number, { simulation }: Partial<ExploreOptions>) {
  const given = typeof simulation === 'function' ? simulation(seed) : simulation;
  return { ...given, ensemble: { maxOutstanding: seed % 4 === 0 ? 4 : undefined, ...given?.ensemble } };
}

/** For a rule about the calls of a session itself, which nothing repeats. */
export const UNLIMITED = { maxOutstanding: undefined };

/** Gets a client its next session. `open` has the client's usual options. */
export type Opening = (open: (options: SessionOptions) => Promise<Session>, chance: Chance) => Promise<Session>;

/**
 * Runs five clients under many seeds. `begin` makes the contender of one run, with its rules. Everyone
 * must get a turn after the faults.
 */
export async function contest(
  begin: (sim: Simulator, eventually: Eventually, operate: Operate) => Contender,
  options: Partial<ExploreOptions> = {},
  opening: Opening = (open) => open({}),
): Promise<number> {
  const { fleet, faults = { kinds: KINDS } } = options;
  let turns = 0;
  await explore({
    seeds: Number(process.env.SEEDS ?? 20),
    // Mutants fail hundreds of times.
    player: false,
    duration: 6000,
    setup: async (sim) => {
      sim.client('first');
      sim.client('second');
    },
    scenario: async (sim, { duration, calm }) => {
      // The shortest that there is, so that sessions expire now and then.
      const timeout = 2 * sim.tickTime;
      const demands: Parameters<Eventually>[] = [];
      const clients = sim.clients;
      const operators: Operator[] = [];
      const operate: Operate = (...terms) => operators[operators.push(new Operator(sim, ...terms)) - 1];
      const contender = begin(sim, (...demand) => void demands.push(demand), operate);
      const had = new Map<string, number>();
      const turn = (label: string) => () => {
        turns++;
        had.set(label, (had.get(label) ?? 0) + 1);
      };
      for (const id of sim.servers) {
        const label = `server ${id}`;
        sim.spawn(id, async ({ server, node, clock, sleep, chance }) => {
          await node.start();
          const transparentFailover = chance.fork('transparent failover').chance(0.5);
          const source = keepSession(
            (signal) => opening((more) => node.openSession({ signal, timeout, transparentFailover, ...more }), chance),
            { clock },
          );
          await contender({
            source,
            node,
            timeout,
            machine: sim.machine(server),
            clock,
            sleep,
            chance,
            label,
            turn: turn(label),
          });
        });
      }
      for (const client of clients) {
        const { machine } = client;
        client.spawn(async ({ connect, clock, sleep, chance, name }) => {
          const own = { timeout, maxOutstanding: withLimit(sim.seed, options).ensemble.maxOutstanding };
          const source = keepSession((signal) => opening((more) => connect({ signal, ...own, ...more }), chance), {
            clock,
          });
          await contender({ source, timeout, machine, clock, sleep, chance, label: name, turn: turn(name) });
        });
      }
      // A step of a rolling deployment. The process can be killed meanwhile.
      const shutDown = () => sim.shutdown(sim.chance.pick(sim.servers)).catch(() => {});
      await Promise.all([sim.advance(duration), fleet && sim.advance(sim.chance.below(duration / 2)).then(shutDown)]);
      calm();
      await sim.settled();
      for (const operator of operators) await operator.stop();
      had.clear();
      await sim.until(() => had.size === sim.servers.length + clients.length, PATIENCE);
      for (const [rule, condition] of demands) {
        await sim.until(condition, PATIENCE).catch((cause: Error) => {
          throw new Error(`${rule}: ${cause.message}`, { cause });
        });
      }
    },
    ...options,
    simulation: (seed) => withLimit(seed, options),
    faults:
      fleet && faults && 'kinds' in faults
        ? { density: 5, longest: 5000, ...faults, kinds: [...faults.kinds!, ...FLEET_KINDS] }
        : faults,
  });
  return turns;
}
