import type { Clock } from '../../../../src/seams/clock.ts';
import type { Sockets } from '../../../../src/seams/sockets.ts';
import type { SimFleet } from '../../../../src/testing/fleet/fleet.ts';
import { type Launch, SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { encrypting } from '../../../../src/testing/fleet/secret-sockets.ts';
import { ProbeFanOut } from '../../../../src/testing/probes/fan-out.ts';
import { Violation } from '../../../../src/testing/probes/probe.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { Chance } from '../../../../src/testing/time/chance.ts';
import { FIRST_CLIENT } from '../../../../src/testing/time/trace.ts';
import { ApplicationThread } from './application.ts';
import { posingAs, type Release } from './releases.ts';

/** What is deployed on a machine. */
export interface Deployment {
  readonly secret?: string | readonly string[];
  readonly host?: string;
  readonly listenHost?: string;
  /** The release that it seems to run, if that is not this one. */
  readonly release?: Release;
}

interface Circumstances {
  /** Those of its last process. */
  deployment?: Deployment;
  application?: ApplicationThread;
  /** Added to each of its lookups, in ms. */
  lookupDelay: number;
  /** When its replica last began to serve, and how often it has stopped serving. */
  servingSince: number;
  interruptions: number;
}

/** The ids of a run's instances. Like real ones, they come in any order and do not fit into a session id's first byte. */
export const idsOf = (seed: number): number[] =>
  new Chance(seed, 'ids').shuffle(Array.from({ length: FIRST_CLIENT - 256 }, (_, i) => 256 + i));

export const serversOf = (seed: number, size: number) =>
  idsOf(seed)
    .slice(0, size)
    .map((id) => ({ id }));

/**
 * The surroundings of a simulated fleet that only this library's tests vary: DNS, firewalls, releases and secrets.
 *
 * FailsOnlyWithItsDisk: no start is refused and no node fails, except with an error of its disk.
 */
export class Environment {
  readonly fleet: SimFleet;
  /** What the instances have logged. */
  readonly lines: string[] = [];
  /** The result of a DNS lookup by `instance`; null if it fails. */
  dns: (instance: SimInstance) => readonly string[] | null = () => this.instances.map(({ address }) => address);
  dnsDelay = (): number => 1;
  /** Addresses, as `host:port`, to which a firewall refuses connections. */
  readonly blocked = new Set<string>();
  /** What instances get when they start. */
  deployment: Deployment = { secret: 'secret' };
  /** Whether the network breaks off every TLS handshake. */
  breaksHandshakes = false;
  /** The latest epoch in which a server has served. */
  epoch = 0;
  readonly #circumstances = new Map<number, Circumstances>();

  /** Must be created before an instance starts. */
  constructor(readonly sim: Simulator) {
    this.fleet = sim.fleet!;
    this.fleet.surroundings = { launch: (instance) => this.#launch(instance), nextId: () => this.nextId };
    sim.addProbe({
      role: (_id, _role, _leader, epoch) => (this.epoch = Math.max(this.epoch, epoch)),
      serving: (id, serving) => (serving ? (this.of({ id }).servingSince = sim.now) : this.of({ id }).interruptions++),
      died: (id) => this.of({ id }).interruptions++,
      stopped: (id, error) => {
        if (error !== null && !/EIO|ENOSPC/.test(error.message))
          sim.kernel.fail(new Violation('FailsOnlyWithItsDisk', `server ${id}: ${error.stack}`));
      },
    });
  }

  get instances(): readonly SimInstance[] {
    return this.fleet.instances;
  }

  get leader(): SimInstance | undefined {
    return this.fleet.leader;
  }

  get nextId(): number {
    return idsOf(this.sim.seed)[this.fleet.all.size];
  }

  of({ id }: { readonly id: number }): Circumstances {
    return this.#circumstances.getOrInsertComputed(id, () => ({ lookupDelay: 0, servingSince: 0, interruptions: 0 }));
  }

  /**
   * An instance that DNS does not list and the checks do not see. `start()` starts it. With `original` it has a copy of
   * that disk, and must never get as far as a node.
   */
  outsider(original?: SimInstance, failed = (error: Error) => this.sim.kernel.fail(error)): SimInstance {
    const { fleet } = this;
    const { id, setup } = fleet.provision(this.nextId);
    this.sim.removeServer(id);
    const outsider = new SimInstance(
      { ...setup, probes: new ProbeFanOut([{ stopped: (_id, error) => error && failed(error) }]) },
      {
        launch: (instance) => this.#launch(instance),
        decided: (...decision) => original && fleet.decided(...decision),
        opened: () => {},
      },
    );
    fleet.move(outsider);
    for (const path of original?.disk.list() ?? []) outsider.disk.put(path, original!.disk.get(path)!);
    return outsider;
  }

  /** Durable: these instances have every path, in the application's tree unless that is blocked. */
  async checkDurable(instances: readonly SimInstance[], acknowledged: readonly string[]): Promise<void> {
    const { kernel } = this.sim;
    const expected = [...acknowledged];
    for (const instance of instances) {
      const { id } = instance;
      const node = (this.of(instance).application!.isBlocked ? instance.server : instance.node)!;
      const sync = (): Promise<unknown> => node.sync().catch(() => node.ready().then(sync));
      const late = () => kernel.fail(new Violation('Syncs', `server ${id} cannot sync`));
      const timeout = kernel.after(60_000, null, 'timeout', late);
      await kernel.keepRunning(sync());
      kernel.cancel(timeout);
      const lost = expected.find((path) => node.tree.exists(path) === undefined);
      if (lost !== undefined) throw new Violation('Durable', `server ${id} lacks the acknowledged ${lost}`);
    }
  }

  #launch(instance: SimInstance): Launch {
    const { machine, setup, hasThread } = instance;
    const { deployment } = this;
    const { release, ...options } = deployment;
    const application = new ApplicationThread(machine);
    Object.assign(this.of(instance), { deployment, application });
    const lookup: Sockets['lookup'] = (name, done) => {
      if (name !== 'app') return setup.sockets.lookup(name, done);
      machine.after(this.dnsDelay() + this.of(instance).lookupDelay, 'lookup', () => {
        const all = this.dns(instance) ?? [];
        if (all.length === 0) done(new Error('getaddrinfo ENOTFOUND app'));
        else done(null, all[0], all);
      });
    };
    const connect: Sockets['connect'] = (host, port, handler) =>
      setup.sockets.connect(host, this.blocked.has(`${host}:${port}`) ? 1 : port, handler);
    const releaseAt = (host: string): Release | undefined => {
      const other = this.instances.find(({ address }) => address === host);
      return other && this.of(other).deployment?.release;
    };
    const secure = (inner: Sockets, clock: Clock): Sockets =>
      posingAs(release, inner, releaseAt, (sockets) => encrypting(sockets, clock, () => this.breaksHandshakes));
    return {
      settings: { ...this.fleet.settings, discover: 'app', name: 'shop', ...options },
      sockets: { ...setup.sockets, connect, lookup },
      secure,
      loop: hasThread ? application : undefined,
      logger: (_level, text, { reason } = {}) => this.lines.push(reason === undefined ? text : `${text} (${reason})`),
    };
  }
}
