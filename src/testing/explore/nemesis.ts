import type { MembersChange, ServerSpec } from '../../api/members.ts';
import { QuorumRules } from '../../zab/quorum.ts';
import type { DiskLatency } from '../disk/disk-faults.ts';
import { Operations } from '../fleet/operations.ts';
import type { Simulator } from '../simulator.ts';
import { Chance } from '../time/chance.ts';
import { FIRST_CLIENT } from '../time/trace.ts';
import { Dispatcher } from './dispatcher.ts';
import { AFTER_REPLY, DNS_OUTAGE, HUNG_DISK, isFleetKind, MEMBERS, STATIC_KINDS, type WholeFault } from './faults.ts';

/** The polling interval for servers whose node has failed, in ms. Such a server stays down at most this long. */
const POLL_INTERVAL = 200;

/** The bit of its ports that a server changes when it moves. */
const MOVED = 0x2000;

/**
 * Executes a fault plan and ends each fault on time. Restarts servers whose node has failed, as a supervisor does.
 *
 * Zab guarantees nothing if a disk loses synced data. So a disk lies or rots only while all other servers are healthy
 * and up to date, and no other fault happens until that server has recovered. An operator who replaces a disk must take
 * the same care.
 */
export class Nemesis {
  /** How many faults of each kind have happened. */
  readonly injected = new Map<string, number>();
  readonly dispatcher: Dispatcher;
  readonly #sim: Simulator;
  readonly #chance: Chance;
  /** Functions that end the current faults. */
  readonly #lasting = new Set<() => void>();
  /** The normal latencies of disks that were slowed. */
  readonly #latencies = new Map<number, DiskLatency>();
  /** Servers that a fault keeps down, so they must not be restarted. */
  readonly #down = new Set<number>();
  /** The server whose disk loses data, until it is healthy again; null if there is none. */
  #losingData: number | null = null;
  /** Whether the disk of `#losingData` has already lost the data. */
  #hasLostData = false;
  /** Whether the plan includes reconfigurations. No disk loses data then, because a new quorum might depend on it. */
  #changesMembers = false;
  #active = true;
  /** Undefined unless the servers are a fleet. */
  readonly #operations: Operations | undefined;

  constructor(sim: Simulator) {
    this.#sim = sim;
    this.#chance = new Chance(sim.seed, 'nemesis');
    this.dispatcher = new Dispatcher(sim, this.#chance, {
      later: (ms, run) => this.#later(ms, run),
      execute: (fault) => this.#inject(fault),
    });
    const fleet = sim.fleet;
    this.#operations =
      fleet &&
      new Operations(sim, fleet, {
        isActive: () => this.#active,
        hold: (id) => void this.#down.add(id),
        restartAfter: (id, ms) => (this.#active ? this.#keepDown(id, ms) : this.#restart(id)),
        count: (what) => this.#count(what),
      });
  }

  /** False while a server has not recovered from a disk that lost data. */
  get isIntact(): boolean {
    return this.#losingData === null;
  }

  /** Starts a plan. Throws a RangeError for a fault that needs the other form of ensemble. */
  begin(faults: readonly WholeFault[], duration: number): void {
    const isFleet = this.#operations !== undefined;
    const wrong = faults.find(({ kind }) => (isFleet ? STATIC_KINDS.includes(kind) : isFleetKind(kind)));
    if (wrong !== undefined)
      throw new RangeError(`the fault ${wrong.kind} ${isFleet ? 'is not available with' : 'needs'} the option fleet`);
    this.#changesMembers = faults.some(({ kind }) => kind === MEMBERS);
    this.dispatcher.begin(faults, duration);
    this.#supervise();
  }

  /**
   * Ends all faults and starts every server and client, except the servers in `dead`, which are
   * stopped and stay down.
   */
  end(dead: readonly number[] = []): void {
    const { servers } = this.#sim;
    this.#active = false;
    for (const end of [...this.#lasting]) end();
    this.#lasting.clear();
    for (const id of servers) this.#sim.disk(id).heal();
    this.#sim.network.heal();
    this.#down.clear();
    for (const id of dead) {
      this.#down.add(id);
      this.#sim.crash(id);
    }
    for (const id of servers) this.#restart(id);
    for (const client of this.#sim.clients) client.restart();
  }

  #restart(id: number): void {
    const exists = id >= FIRST_CLIENT || this.#sim.servers.includes(id);
    if (exists && !this.#down.has(id)) this.#sim.restart(id);
  }

  #count(what: string): void {
    this.injected.set(what, (this.injected.get(what) ?? 0) + 1);
  }

  #later(ms: number, run: () => void): void {
    this.#sim.kernel.after(ms, null, 'fault', () => {
      if (this.#active) run();
    });
  }

  /** Schedules the end of a fault: after `ms`, or when all faults end. */
  #last(ms: number, end: () => void): void {
    const once = (): void => {
      if (this.#lasting.delete(once)) end();
    };
    this.#lasting.add(once);
    this.#later(ms, once);
  }

  #supervise(): void {
    this.#sim.kernel.after(POLL_INTERVAL, null, 'look', () => {
      for (const id of this.#sim.servers) {
        if (this.#sim.isUp(id) || this.#down.has(id)) continue;
        // A server that refuses to start with its corrupt disk gets an empty one.
        if (this.#losingData === id && this.#hasLostData && this.#sim.errorOf(id) !== null) {
          this.#sim.checks.ledger.forgot(id);
          this.#sim.disk(id).remove('/data');
        }
        this.#sim.restart(id);
      }
      const id = this.#losingData;
      if (id !== null && this.#hasLostData && this.#sim.isUp(id) && this.#sim.node(id).serving) this.#losingData = null;
      this.#supervise();
    });
  }

  #inject(fault: WholeFault): boolean {
    const isInjected = this.#losingData === null && this.#execute(fault);
    if (isInjected) this.#count(fault.kind);
    return isInjected;
  }

  /** Returns false if the fault found nothing to hit. */
  #execute(fault: WholeFault): boolean {
    const { servers, kind } = fault;
    if (isFleetKind(kind)) return this.#operations!.execute(kind, fault);
    switch (kind) {
      case 'crash':
      case 'powerLoss':
        // The writer has sent its next request in the event in which it got the reply.
        if (fault.how === AFTER_REPLY) this.#sim.network.unsend(servers[0]);
        return this.#crash(servers[0], fault.ms, kind === 'powerLoss');
      case 'crashAll':
        return servers
          .map((id, i) => this.#crash(id, fault.ms + i * fault.amount, fault.how === 'power'))
          .some((hit) => hit);
      case 'crashAtStep':
        return this.#usesDisk(servers[0]) && this.#crashAtStep(fault);
      case 'restartNode':
        return this.#restartNode(servers[0], fault.ms);
      case 'pause':
        this.#sim.pause(servers[0], fault.ms);
        return true;
      case 'clockJump':
        this.#sim.machine(servers[0]).jumpWall(fault.amount);
        return true;
      case 'clockDrift':
        this.#sim.machine(servers[0]).setClockRate(fault.amount / 1000);
        this.#last(fault.ms, () => this.#sim.machine(servers[0]).setClockRate(1));
        return true;
      case MEMBERS:
        return this.#changeMembers(fault);
      case 'slowDisk':
      case HUNG_DISK:
      case 'diskError':
      case 'diskFull':
      case 'lyingDisk':
      case 'bitRot':
        return this.#usesDisk(servers[0]) && this.#disk(fault);
      default:
        return this.#network(fault);
    }
  }

  // ---- processes ----

  #crash(id: number, ms: number, power: boolean): boolean {
    if (!this.#sim.machine(id).up) return false;
    this.#sim.crash(id, { power });
    this.#keepDown(id, ms);
    return true;
  }

  #keepDown(id: number, ms: number): void {
    this.#down.add(id);
    this.#last(ms, () => {
      this.#down.delete(id);
      this.#restart(id);
    });
  }

  #crashAtStep({ servers: [id], amount, how, ms }: WholeFault): boolean {
    const [when, what] = how.split(' ');
    this.#sim.disk(id).crashAt(amount, when as 'before' | 'torn' | 'after', () => {
      if (this.#active) this.#crash(id, ms, what === 'power');
    });
    return true;
  }

  #restartNode(id: number, ms: number): boolean {
    if (!this.#sim.isUp(id)) return false;
    this.#down.add(id);
    // The process may die while its node stops. Then it stays down for just as long.
    const stopped = (): void => {
      // After all faults have ended, `#down` holds the servers that stay down.
      if (!this.#active) return;
      this.#down.delete(id);
      this.#keepDown(id, ms);
    };
    this.#sim.stop(id, { node: true }).then(stopped, stopped);
    return true;
  }

  // ---- members ----

  /**
   * Sends the request to the leader, and aborts after `ms`. The ensemble can reject it. Only one server moves at a
   * time, and only while all know the membership: a server that was down must find a member at an address that it
   * knows.
   */
  #changeMembers({ servers, how, ms }: WholeFault): boolean {
    const { leader } = this.#sim;
    if (leader === undefined) return false;
    const { specs } = this.#sim;
    const members = this.#sim.node(leader).members.servers;
    if (how === 'move' && (members.filter(isVoter).length < 2 || !this.#allKnowMembers(leader))) return false;
    const group = specs.find((spec) => spec.group !== undefined)?.group;
    const specOf = (id: number): ServerSpec | undefined => [...members, ...specs].find((spec) => spec.id === id);
    const listed = servers.map((id) => specOf(id) ?? this.#sim.addServer({ id, group }));
    const limit = new AbortController();
    const { life } = this.#sim.machine(leader);
    // Code of a dead process must not run.
    this.#last(ms, () => this.#sim.machine(leader).life === life && limit.abort());
    this.#sim
      .node(leader)
      .reconfigure(changeOf(listed, how), { signal: limit.signal })
      .catch(() => {});
    return true;
  }

  #allKnowMembers(leader: number): boolean {
    const { version } = this.#sim.node(leader).members;
    return this.#sim.servers.every((id) => this.#sim.isUp(id) && this.#sim.node(id).members.version.equals(version));
  }

  // ---- disks ----

  #usesDisk(id: number): boolean {
    return this.#sim.customStoreOf(id)?.usesDisk ?? true;
  }

  #disk(fault: WholeFault): boolean {
    const {
      servers: [id],
      kind,
      amount,
      how,
      ms,
    } = fault;
    const disk = this.#sim.disk(id);
    switch (kind) {
      case 'slowDisk': {
        // If two such faults overlap, the second must not take the slow latency for the normal one.
        const own = this.#latencies.get(id) ?? disk.latency;
        this.#latencies.set(id, own);
        disk.latency = { cached: own.cached, durable: [own.durable[0], Math.max(own.durable[0], amount)] };
        this.#last(ms, () => {
          disk.latency = own;
        });
        return true;
      }
      case HUNG_DISK:
        disk.hang();
        this.#last(ms, () => disk.resume());
        return true;
      case 'diskError':
        disk.failOn(amount, how as 'EIO' | 'ENOSPC', 1);
        return true;
      case 'diskFull':
        disk.full = true;
        this.#last(ms, () => {
          disk.full = false;
        });
        return true;
      default:
        return this.#loseData(id, ms, kind === 'lyingDisk');
    }
  }

  /**
   * Makes a disk lose data, but only while everything else is healthy. A lying disk may also rot,
   * and one that does not lie always rots.
   */
  #loseData(id: number, ms: number, lies: boolean): boolean {
    const { leader, servers } = this.#sim;
    const allWell = servers.every((other) => this.#sim.isUp(other) && this.#sim.node(other).serving);
    if (
      this.#changesMembers ||
      !allWell ||
      leader === undefined ||
      leader === id ||
      this.#lasting.size > 0 ||
      !this.#canSpare(id)
    )
      return false;
    this.#losingData = id;
    this.#hasLostData = false;
    const disk = this.#sim.disk(id);
    // Disk errors that were planned before, on this server or another, must not happen meanwhile.
    for (const server of servers) this.#sim.disk(server).heal();
    disk.lying = lies;
    // This also runs when all faults end, because the data that the disk has lied about is lost.
    this.#last(ms, () => {
      this.#hasLostData = true;
      const bits = lies ? this.#chance.between(0, 2) : this.#chance.between(1, 2);
      // A flipped bit can make the last entry look torn, and the next one the entry before it, but
      // no more.
      this.#sim.checks.ledger.forgot(id, lies ? Number.POSITIVE_INFINITY : bits);
      this.#sim.crash(id, { power: true });
      disk.lying = false;
      // Flip one bit at the end of the log, which has no copy in other files.
      const logs = lies
        ? []
        : disk.list('/data').filter((path) => path.includes('/log.') && !path.includes('/quarantine/'));
      for (let i = 0; i < bits; i++) disk.rot(i === 0 ? logs.at(-1) : undefined);
      this.#sim.restart(id);
    });
    return true;
  }

  /**
   * Whether the other servers form a quorum. With weights or groups a single server of many can be
   * needed.
   */
  #canSpare(id: number): boolean {
    const voters = this.#sim.specs.filter(isVoter);
    const quorum = new QuorumRules(voters);
    return quorum.isQuorum(voters.reduce((bits, voter) => (voter.id === id ? bits : bits | quorum.bit(voter.id)), 0));
  }

  // ---- network ----

  #network(fault: WholeFault): boolean {
    const { servers, kind, amount, ms } = fault;
    const { network, servers: all } = this.#sim;
    const others = all.filter((id) => !servers.includes(id));
    const [a, b] = servers;
    switch (kind) {
      case 'partition':
      case 'isolate':
      case 'oneWay': {
        if (others.length === 0) return false;
        const [from, to] = fault.how === 'to' ? [others, servers] : [servers, others];
        this.#sim.partition(from, to, { oneWay: kind === 'oneWay' });
        this.#last(ms, () => {
          for (const x of servers)
            for (const y of others) {
              network.heal(x, y);
              network.heal(y, x);
            }
        });
        return true;
      }
      case 'reset':
        if (b !== undefined) network.reset(a, b);
        return b !== undefined;
      case 'loss':
      case 'slowLink': {
        if (b === undefined) return false;
        const override = kind === 'loss' ? { loss: amount / 100 } : { bytesPerMs: amount };
        network.slow(a, b, override);
        network.slow(b, a, override);
        this.#last(ms, () => {
          network.slow(a, b, null);
          network.slow(b, a, null);
        });
        return true;
      }
      case 'slowReader':
        network.slowReader(a, amount);
        this.#last(ms, () => network.slowReader(a, null));
        return true;
      case DNS_OUTAGE:
        for (const id of all) network.failLookups(`server${id}`, ms);
        return true;
      default:
        network.failLookups(`server${a}`, ms);
        return true;
    }
  }
}

const isVoter = ({ role }: ServerSpec): boolean => role !== 'observer';

function changeOf(servers: readonly ServerSpec[], how: string): MembersChange {
  switch (how) {
    case 'add':
      return { add: servers.map((server) => ({ ...server, role: 'participant' })) };
    case 'observe':
      return { add: servers.map((server) => ({ ...server, role: 'observer' })) };
    case 'remove':
      return { remove: servers.map(({ id }) => id) };
    case 'move':
      return { add: servers.slice(0, 1).map(moved) };
    default:
      return { servers };
  }
}

/** The same server with different ports. */
function moved(server: ServerSpec): ServerSpec {
  const { quorumPort, electionPort } = server;
  return { ...server, quorumPort: quorumPort ^ MOVED, electionPort: electionPort ^ MOVED };
}
