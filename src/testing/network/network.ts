import type { ByteSocket, Listener, SocketHandler, Sockets } from '../../seams/sockets.ts';
import type { SimulatedNetwork } from '../api/faults.ts';
import type { Chance } from '../time/chance.ts';
import type { Kernel } from '../time/kernel.ts';
import type { Machine } from '../time/machine.ts';
import { type End, SimulatedConnection, type Station, type Switchboard } from './network-connection.ts';
import {
  countFault,
  drawTime,
  type NetworkCounts,
  type NetworkSettings,
  Path,
  type PathSettings,
  type Range,
} from './network-path.ts';
import { CONNECT_TIMEOUT } from './network-timers.ts';

/**
 * How a process dies. `process`: its machine stays up and closes its connections. `power`: the
 * machine goes down at the same moment.
 */
export type CrashKind = 'process' | 'power';

/** A connection in the list of {@link SimNetwork.connections}. */
export interface ConnectionView {
  readonly number: number;
  /** The id of the server that has connected. */
  readonly from: number;
  /** The id of the server that listens, and its port. */
  readonly to: number;
  readonly port: number;
  /** Whether the processes at both ends have the connection. */
  readonly stands: boolean;
  /**
   * Bytes that the network has taken and no process has read: from the connecting side, and to it.
   */
  readonly inFlight: readonly [number, number];
}

interface Port {
  readonly life: number;
  readonly accept: (socket: ByteSocket) => SocketHandler;
}

interface Host extends Station {
  machine: Machine;
  readonly name: string;
  address: string;
  isDown: boolean;
  readRate: number;
  /** Look-ups of its name fail before this time. */
  unknownUntil: number;
  readonly ports: Map<number, Port>;
  /** Ports that another process of the machine uses, and until when. */
  readonly taken: Map<number, number>;
  readonly blocked: Set<number>;
  nextPort: number;
}

/** Names and addresses under which a process finds its own machine. */
const LOOPBACK = new Set(['localhost', '127.0.0.1', '::1']);
const EVERY_ADDRESS = new Set(['0.0.0.0', '::']);
const FIRST_CLIENT_PORT = 32768;

/**
 * A simulated network of TCP connections. Each delivers its bytes in order, split and joined at
 * random, with limited bandwidth, windows, half closes and resets. As with TCP, a lost packet only
 * delays the data, and nothing is lost unless the connection breaks.
 *
 * The settings may be changed at any time. Servers are named by the ids of their machines. Paths
 * have a direction.
 */
export class SimNetwork implements Switchboard, SimulatedNetwork {
  readonly kernel: Kernel;
  /** Counts of connections, bytes and faults. */
  readonly traffic: NetworkCounts = { connections: 0, bytes: 0, faults: new Map() };
  latency: Range = { min: 0.1, max: 2 };
  bytesPerMs = 100_000;
  loss = 0;
  window = 262_144;
  segment = 16_384;
  tear = 0.1;
  retransmit: Range = { min: 1, max: 300 };
  breakAfter = 30_000;
  backoff = false;
  readonly #chance: Chance;
  readonly #lookups: Chance;
  readonly #hosts = new Map<number, Host>();
  readonly #aliases = new Map<string, readonly number[]>();
  readonly #paths = new Map<string, Path>();
  readonly #connections = new Set<SimulatedConnection>();
  /** Servers that are cut off from all others, even over paths that are not used yet. */
  readonly #isolated = new Set<number>();

  constructor(kernel: Kernel, chance: Chance) {
    this.kernel = kernel;
    this.#chance = chance;
    this.#lookups = chance.fork('lookups');
  }

  /** The settings of all connections are the fields of this network. */
  get settings(): NetworkSettings {
    return this;
  }

  /**
   * Attaches a machine to the network, once for all its incarnations. All machines can resolve `hostName`. A name of
   * digits and dots, or with a colon, is also its address; otherwise the machine is assigned one. Calls have no effect
   * while no process runs on the machine.
   */
  attach(machine: Machine, hostName: string): Sockets {
    const { id } = machine;
    const address = isAddress(hostName) ? hostName : `10.0.${id >> 8}.${id & 255}`;
    const host: Host = {
      machine,
      name: hostName,
      address,
      isDown: false,
      readRate: Infinity,
      unknownUntil: 0,
      ports: new Map(),
      taken: new Map(),
      blocked: new Set(),
      nextPort: FIRST_CLIENT_PORT,
    };
    this.#hosts.set(id, host);
    return {
      connect: (to, port, handler) => this.#connect(host, to, port, handler),
      listen: (at, port, accept, done) => this.#listen(host, at, port, accept, done),
      lookup: (name, done) => this.#lookup(host, name, done),
    };
  }

  alias(name: string, ids: readonly number[]): void {
    this.#aliases.set(name, ids);
  }

  /** The id of the server with this name or address; 0 if there is none. */
  serverAt(nameOrAddress: string): number {
    for (const host of this.#hosts.values())
      if (host.name === nameOrAddress || host.address === nameOrAddress) return host.machine.id;
    return 0;
  }

  /** How often each kind of fault was injected. */
  get counts(): ReadonlyMap<string, number> {
    return this.traffic.faults;
  }

  /** The connections that at least one side still has, oldest first. */
  connections(): ConnectionView[] {
    return [...this.#connections].map(({ number, port, client, server, stands }) => ({
      number,
      from: client.machine.id,
      to: server.machine.id,
      port,
      stands,
      inFlight: [client.out.inFlight, server.out.inFlight],
    }));
  }

  // ---- faults ----

  cut(from: number, to: number): void {
    this.#count('cut');
    this.#cut(from, to);
  }

  partition(
    groupA: readonly number[],
    groupB: readonly number[],
    options: { oneWay?: boolean | undefined } = {},
  ): void {
    this.#count(options.oneWay ? 'one-way partition' : 'partition');
    for (const a of groupA)
      for (const b of groupB) {
        this.#cut(a, b);
        if (!options.oneWay) this.#cut(b, a);
      }
  }

  isolate(id: number): void {
    this.#count('isolate');
    this.#isolated.add(id);
    for (const path of this.#paths.values()) if (path.from === id || path.to === id) this.#cut(path.from, path.to);
  }

  block(id: number, port: number): void {
    this.#count('blocked port');
    const host = this.#host(id);
    host.blocked.add(port);
    this.#applyBlocks(host);
  }

  heal(from?: number, to?: number): void {
    if (to === undefined)
      for (const host of this.#hosts.values()) {
        if (from !== undefined && from !== host.machine.id) continue;
        this.#isolated.delete(host.machine.id);
        host.unknownUntil = 0;
        host.taken.clear();
        host.blocked.clear();
        this.#applyBlocks(host);
        this.slowReader(host.machine.id, null);
      }
    for (const path of this.#paths.values()) {
      const isMeant =
        to === undefined
          ? from === undefined || path.from === from || path.to === from
          : path.from === from && path.to === to;
      if (isMeant) path.heal();
    }
  }

  slow(
    from: number,
    to: number,
    settings: { [Key in keyof PathSettings]?: PathSettings[Key] | undefined } | null,
  ): void {
    if (settings !== null) this.#count('slow path');
    this.#path(from, to).override(settings ?? {});
  }

  slowReader(id: number, bytesPerMs: number | null): void {
    if (bytesPerMs !== null) this.#count('slow reader');
    const host = this.#host(id);
    host.readRate = bytesPerMs ?? Infinity;
    for (const end of this.#endsAt(host)) end.in.hurry();
  }

  reset(a: number, b: number): number {
    const broken = [...this.#connections].filter(({ stands, client, server }) => {
      const [from, to] = [client.machine.id, server.machine.id];
      return stands && ((from === a && to === b) || (from === b && to === a));
    });
    for (const connection of broken) connection.reset();
    if (broken.length > 0) this.#count('reset');
    return broken.length;
  }

  failLookups(hostName: string, ms = Infinity): void {
    for (const host of this.#hosts.values()) if (host.name === hostName) host.unknownUntil = this.kernel.now + ms;
    this.#count('lookup failures');
  }

  takePort(id: number, port: number, ms = Infinity): void {
    this.#host(id).taken.set(port, this.kernel.now + ms);
    this.#count('port taken');
  }

  readdress(id: number, address: string): void {
    this.#host(id).address = address;
    this.#count('new address');
  }

  /**
   * Notifies the network that a machine's process has died. Call it before or after {@link Machine.kill}. With
   * `process`, buffered data is still sent, followed by an end or a reset, and the ports are freed. With `power`,
   * nothing is sent and the machine does not respond until a new process uses the network; it then resets old
   * connections.
   */
  crashed(machine: Machine, how: CrashKind): void {
    const host = this.#host(machine.id);
    host.ports.clear();
    if (how === 'power') host.isDown = true;
    for (const end of this.#endsAt(host)) {
      if (how === 'power') end.lostPower();
      else end.crashed();
    }
  }

  /** Takes back what a machine has sent and nobody has received. Its process must crash at once. */
  unsend(id: number): void {
    for (const { out } of this.#endsAt(this.#host(id))) out.truncate({ held: true, bytes: 0 });
  }

  #cut(from: number, to: number): void {
    if (from !== to) this.#path(from, to).setCut(true);
  }

  #applyBlocks(host: Host): void {
    for (const { client, server, port } of this.#connections)
      if (server.station === host) client.out.setBlocked(host.blocked.has(port));
  }

  #count(kind: string): void {
    countFault(this.traffic, `network: ${kind}`);
  }

  // ---- calls from connections ----

  hasListener(connection: SimulatedConnection): boolean {
    return this.#listener(connection) !== undefined;
  }

  accept(connection: SimulatedConnection): SocketHandler | null {
    return this.#listener(connection)?.accept(connection.server) ?? null;
  }

  over(connection: SimulatedConnection): void {
    connection.dispose();
    this.#connections.delete(connection);
  }

  #listener({ server, port }: SimulatedConnection): Port | undefined {
    const host = this.#host(server.machine.id);
    const found = host.ports.get(port);
    return found?.life === host.machine.life ? found : undefined;
  }

  // ---- calls from processes ----

  #connect(host: Host, to: string, port: number, handler: SocketHandler): ByteSocket {
    if (!this.#isRunning(host)) return new FailedSocket(`${to}:${port}`, '');
    const { machine } = host;
    const fails = (reason: string): ByteSocket => {
      const socket = new FailedSocket(`${to}:${port}`, reason);
      machine.after(this.#lookupTime(), 'closed', () => handler.closed(socket.reason));
      return socket;
    };
    if (!isPort(port)) return fails(`port should be from 1 to 65535, not ${port}`);
    const [target] = this.#find(host, to);
    if (target === undefined && this.backoff && isAddress(to)) return unanswered(machine, `${to}:${port}`, handler);
    if (target === undefined)
      return fails(isAddress(to) ? `connect EHOSTUNREACH ${to}:${port}` : `getaddrinfo ENOTFOUND ${to}`);
    const from = machine.id;
    const there = this.#path(from, target.machine.id);
    const back = this.#path(target.machine.id, from);
    const number = ++this.traffic.connections;
    const chance = this.#chance.fork(`connection ${number}`);
    const clientPort = host.nextPort++;
    if (host.nextPort > 65535) host.nextPort = FIRST_CLIENT_PORT;
    const connection = new SimulatedConnection(
      this,
      number,
      port,
      clientPort,
      { client: host, server: target },
      { there, back },
      chance,
      handler,
    );
    this.#connections.add(connection);
    return connection.client;
  }

  #listen(
    host: Host,
    at: string,
    wanted: number,
    accept: (socket: ByteSocket) => SocketHandler,
    done: (error: Error | null, listener?: Listener) => void,
  ): void {
    if (!this.#isRunning(host)) return;
    const { machine, ports } = host;
    let port = wanted === 0 ? FIRST_CLIENT_PORT : wanted;
    while (wanted === 0 && ports.has(port)) port++;
    const refusal = (code: string, text: string): Error =>
      Object.assign(new Error(`listen ${code}: ${text} ${at}:${port}`), { code });
    const problem = (): Error | null => {
      if (!isPort(port)) return new RangeError(`port should be from 0 to 65535, not ${port}`);
      if (!EVERY_ADDRESS.has(at) && this.#find(host, at)[0] !== host)
        return refusal('EADDRNOTAVAIL', 'address not available');
      const isTaken = ports.has(port) || (host.taken.get(port) ?? 0) > this.kernel.now;
      return isTaken ? refusal('EADDRINUSE', 'address already in use') : null;
    };
    const error = problem();
    if (error !== null) {
      machine.after(0, 'listen', () => done(error));
      return;
    }
    const own: Port = { life: machine.life, accept };
    ports.set(port, own);
    const listener: Listener = {
      port,
      close: (closed) => {
        if (!machine.up || machine.life !== own.life) return;
        if (ports.get(port) === own) ports.delete(port);
        machine.after(0, 'unlisten', closed);
      },
    };
    machine.after(0, 'listen', () => done(null, listener));
  }

  #lookup(
    host: Host,
    name: string,
    done: (error: Error | null, address?: string, all?: readonly string[]) => void,
  ): void {
    if (!this.#isRunning(host)) return;
    host.machine.after(this.#lookupTime(), 'lookup', () => {
      if (isAddress(name)) return done(null, name);
      const found = this.#find(host, name).map(({ address }) => address);
      if (found.length === 0) done(new Error(`getaddrinfo ENOTFOUND ${name}`));
      else done(null, found[0], found);
    });
  }

  /**
   * Whether a process runs on the machine. The first call after a power loss turns the power on
   * again.
   */
  #isRunning(host: Host): boolean {
    if (host.machine.up && host.isDown) {
      host.isDown = false;
      for (const connection of this.#connections)
        for (const end of connection.ends) if (end.station === host) connection.regainedPower(end);
    }
    return host.machine.up;
  }

  /** The machines that a process finds under a name or an address. */
  #find(host: Host, name: string): Host[] {
    if (LOOPBACK.has(name)) return [host];
    const alias = this.#aliases.get(name);
    const all = [...this.#hosts.values()];
    const meant =
      alias === undefined
        ? all.filter((other) => other.address === name || other.name === name)
        : alias.map((id) => this.#host(id));
    const found = meant.filter((other) => other.address === name || this.kernel.now >= other.unknownUntil);
    if (found.length < meant.length) this.#count('failed lookup');
    return found;
  }

  #lookupTime(): number {
    return drawTime(this.#lookups, this.latency);
  }

  // ---- helpers ----

  #host(id: number): Host {
    const host = this.#hosts.get(id);
    if (host === undefined) throw new RangeError(`server ${id} is not in the network`);
    return host;
  }

  #path(from: number, to: number): Path {
    const key = `${from}>${to}`;
    let path = this.#paths.get(key);
    if (path === undefined) {
      path = new Path(from, to, this, from !== to && (this.#isolated.has(from) || this.#isolated.has(to)));
      this.#paths.set(key, path);
    }
    return path;
  }

  #endsAt(host: Host): End[] {
    return [...this.#connections].flatMap(({ ends }) => ends.filter((end) => end.station === host));
  }
}

const isPort = (port: number): boolean => Number.isInteger(port) && port >= 1 && port <= 65535;

const isAddress = (name: string): boolean => /^[\d.]+$|:/.test(name);

/** An attempt to connect to an address where no machine is. It hangs until it times out or is destroyed. */
function unanswered(machine: Machine, remote: string, handler: SocketHandler): ByteSocket {
  const { life } = machine;
  let isOver = false;
  const close = (reason: string): void => {
    if (isOver || machine.life !== life) return;
    isOver = true;
    machine.kernel.cancel(timeout);
    machine.after(0, 'closed', () => handler.closed(reason));
  };
  const timeout = machine.after(CONNECT_TIMEOUT, 'patience', () => close(`connect ETIMEDOUT ${remote}`));
  return Object.assign(new FailedSocket(remote, ''), { destroy: () => close('') });
}

/** The socket of an attempt to connect that could not start. */
class FailedSocket implements ByteSocket {
  readonly pending = 0;

  constructor(
    readonly remote: string,
    public reason: string,
  ) {}

  write(): void {}
  end(): void {}
  pause(): void {}
  resume(): void {}
  destroy(): void {
    this.reason = '';
  }
}
