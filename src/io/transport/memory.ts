import { ZabError } from '../../base/model/errors.ts';
import { checkNames } from '../../base/validation/rules.ts';
import type { Clock } from '../../seams/clock.ts';
import type {
  OpenTransport,
  QuorumLink,
  QuorumLinkHandler,
  ServerAddress,
  Transport,
  TransportHandler,
  TransportOptions,
} from '../../seams/transport.ts';
import type { ElectionMessage } from '../../zab/messages.ts';
import { type Fabric, MemoryLink, type MemoryLinkOwner, Pipe } from './memory-link.ts';

/** Returns the latency of a message from one server to another, in ms. Messages on a link always stay in order. */
export type DelayRule = (from: number, to: number) => number;

/** How a simulated network partition behaves. */
export interface CutOptions {
  /**
   * Blocks only the messages from the first server to the second. Implies `stall`, because a network that loses one
   * direction does not close connections.
   */
  readonly oneWay?: boolean | undefined;
  /**
   * Keeps links open and delays their messages until {@link MemoryNetwork.heal}, as in a real partition. Otherwise
   * links break immediately on both sides.
   */
  readonly stall?: boolean | undefined;
}

type BlockMode = 'break' | 'stall';

/**
 * An in-process network, for tests and for running several replicas in one program. It passes messages by reference, in
 * order and always asynchronously. It uses only the given clock, so with a virtual clock a whole ensemble runs
 * deterministically.
 */
export class MemoryNetwork {
  readonly #hub: Hub;

  constructor(clock: Clock) {
    this.#hub = new Hub(clock);
  }

  /** Creates a transport for one server, which joins this network under its server id when it starts. */
  transport(): Transport {
    const hub = this.#hub;
    return {
      open(options, handler, done) {
        hub.clock.defer(() => {
          const { id } = options.self;
          if (hub.endpoints.has(id))
            return done(new ZabError('PORT_UNAVAILABLE', `server ${id} is already on this network`));
          const endpoint = new MemoryEndpoint(hub, options, handler);
          hub.endpoints.set(id, endpoint);
          done(null, endpoint);
          hub.retryElections();
        });
      },
    };
  }

  /** Sets the latency of all later messages, in ms: either a constant or a function of sender and receiver. */
  setDelay(delay: number | DelayRule): void {
    this.#hub.rule = typeof delay === 'number' ? () => delay : delay;
  }

  /** Partitions the servers `a` and `b` from each other. */
  cut(a: number, b: number, options: CutOptions = {}): void {
    checkNames(options, ['oneWay', 'stall']);
    const block: BlockMode = options.stall || options.oneWay ? 'stall' : 'break';
    const { blocks, links, pairs } = this.#hub;
    blocks.set(directionKey(a, b), block);
    if (!options.oneWay) blocks.set(directionKey(b, a), block);
    if (block === 'stall') return;
    for (const link of [...links]) if (link.joins(a, b)) link.fail('the network was cut');
    pairs.get(pairKey(a, b))?.down();
  }

  /** Partitions every server of one group from every server of the other. */
  partition(groupA: readonly number[], groupB: readonly number[], options: CutOptions = {}): void {
    for (const a of groupA) for (const b of groupB) this.cut(a, b, options);
  }

  /** Partitions a server from all others that are on the network at the time of the call. */
  isolate(id: number, options: CutOptions = {}): void {
    for (const other of this.#hub.endpoints.keys()) if (other !== id) this.cut(id, other, options);
  }

  /** Removes all partitions. Stalled messages are then delivered. */
  heal(): void {
    this.#hub.blocks.clear();
    for (const pipe of this.#hub.pipes) pipe.schedule();
    this.#hub.retryElections();
  }
}

const directionKey = (from: number, to: number): string => `${from}>${to}`;
const pairKey = (a: number, b: number): string => (a < b ? `${a}-${b}` : `${b}-${a}`);

/** Calls `fn` after `ms`. 0 means at the end of the turn. */
function later(clock: Clock, ms: number, fn: () => void): void {
  if (ms > 0) clock.setTimer(ms, fn);
  else clock.defer(fn);
}

/** The state of a network. */
class Hub implements Fabric {
  rule: DelayRule = () => 0;
  readonly endpoints = new Map<number, MemoryEndpoint>();
  /** Blocked directions, by {@link directionKey}. */
  readonly blocks = new Map<string, BlockMode>();
  readonly pairs = new Map<string, ElectionPair>();
  readonly pipes = new Set<Pipe>();
  readonly links = new Set<MemoryLink>();

  constructor(readonly clock: Clock) {}

  delay(from: number, to: number): number {
    return Math.max(0, this.rule(from, to));
  }

  blocked(from: number, to: number): boolean {
    return this.blocks.has(directionKey(from, to));
  }

  endpoint(id: number): MemoryEndpoint | undefined {
    return this.endpoints.get(id);
  }

  /** Why `from` cannot connect to `to`; undefined if it can. */
  barrier(from: number, to: number): BlockMode | 'refused' | undefined {
    const there = this.blocks.get(directionKey(from, to));
    const back = this.blocks.get(directionKey(to, from));
    if (there === 'stall' || back === 'stall') return 'stall';
    return there ?? back ?? (this.endpoints.has(to) ? undefined : 'refused');
  }

  pair(a: number, b: number): ElectionPair {
    const key = pairKey(a, b);
    return this.pairs.getOrInsertComputed(key, () => new ElectionPair(this, a, b));
  }

  /** Breaks the links of a server that has closed its transport. */
  leave(endpoint: MemoryEndpoint): void {
    this.endpoints.delete(endpoint.id);
    for (const link of [...this.links]) if (link.owner === endpoint) link.close('the transport closed');
    for (const pair of this.pairs.values())
      if (pair.a === endpoint.id || pair.b === endpoint.id) pair.leave(endpoint.id);
  }

  retryElections(): void {
    for (const pair of this.pairs.values()) pair.retry();
  }
}

/** The election connection of two servers. */
class ElectionPair {
  #up = false;
  #connecting = false;
  /** The servers on the network that have requested the connection. */
  readonly #wantedBy = new Set<number>();
  #pipes: Pipe<ElectionMessage>[] = [];

  constructor(
    readonly network: Hub,
    readonly a: number,
    readonly b: number,
  ) {}

  get isUp(): boolean {
    return this.#up;
  }

  send(from: number, message: ElectionMessage): void {
    this.#pipes[from === this.a ? 0 : 1].push(message, 0);
  }

  /** Starts connecting for `from`, unless an attempt is in progress. */
  connect(from: number): void {
    const endpoint = this.network.endpoint(from);
    if (endpoint === undefined) return;
    this.#wantedBy.add(from);
    if (this.#up || this.#connecting) return;
    this.#connecting = true;
    const to = from === this.a ? this.b : this.a;
    const stalled = this.network.barrier(from, to) === 'stall';
    const { clock } = this.network;
    later(
      clock,
      stalled ? endpoint.connectTimeout : this.network.delay(from, to) + this.network.delay(to, from),
      () => {
        this.#connecting = false;
        if (this.#up) return;
        const there = this.network.endpoint(to);
        if (this.network.endpoint(from) !== endpoint) {
          // The server that requested it has left, but the other side might still want the connection.
          this.retry();
        } else if (!there?.admits(from) || this.network.barrier(from, to) !== undefined) {
          endpoint.handler.electionLink(to, false);
        } else {
          this.#establish();
        }
      },
    );
  }

  /** Connects again after a change of the network, if a server still wants the connection. */
  retry(): void {
    if (this.#up) return;
    for (const id of this.#wantedBy) return this.connect(id);
  }

  /** Discards the connection request of a server that has left. */
  leave(id: number): void {
    this.#wantedBy.delete(id);
    this.down();
  }

  down(): void {
    if (!this.#up) return;
    this.#up = false;
    for (const pipe of this.#pipes) pipe.stop();
    this.network.clock.defer(() => {
      if (this.#up) return;
      this.network.endpoint(this.a)?.handler.electionLink(this.b, false);
      this.network.endpoint(this.b)?.handler.electionLink(this.a, false);
      this.retry();
    });
  }

  #establish(): void {
    this.#up = true;
    this.#pipes = [this.#pipe(this.a, this.b), this.#pipe(this.b, this.a)];
    for (const [self, peer] of [
      [this.a, this.b],
      [this.b, this.a],
    ]) {
      const endpoint = this.network.endpoint(self);
      endpoint?.handler.electionLink(peer, true);
      // The server might have closed its transport in that call.
      if (!this.#up) return;
      const message = endpoint?.lastElection(peer);
      if (message !== undefined) this.send(self, message);
    }
  }

  #pipe(from: number, to: number): Pipe<ElectionMessage> {
    const pipe = new Pipe<ElectionMessage>(this.network, from, to, {
      deliver: (batch) => {
        for (const message of batch) this.network.endpoint(to)?.handler.election(from, message);
      },
      drained: () => {},
      end: () => {},
    });
    pipe.open();
    return pipe;
  }
}

/** One server on the network. */
class MemoryEndpoint implements OpenTransport, MemoryLinkOwner {
  readonly id: number;
  readonly handler: TransportHandler;
  readonly connectTimeout: number;
  readonly maxPacket: number;
  readonly #network: Hub;
  #peers: ReadonlySet<number>;
  #acceptsOthers: boolean;
  /** The last message to each peer. A new link sends it first. */
  readonly #last = new Map<number, ElectionMessage>();
  #closed = false;

  constructor(network: Hub, options: TransportOptions, handler: TransportHandler) {
    this.#network = network;
    this.id = options.self.id;
    this.connectTimeout = options.connectTimeout;
    this.maxPacket = options.maxPacket;
    this.handler = handler;
    this.#peers = this.#peersIn(options.servers);
    this.#acceptsOthers = options.acceptsOthers ?? false;
  }

  setServers(servers: readonly ServerAddress[]): void {
    this.#peers = this.#peersIn(servers);
    if (this.#acceptsOthers || this.#closed) return;
    this.#acceptsOthers = true;
    this.#network.retryElections();
  }

  #peersIn(servers: readonly ServerAddress[]): ReadonlySet<number> {
    return new Set(servers.map((server) => server.id).filter((id) => id !== this.id));
  }

  /** Whether it accepts an election link from `peer`. */
  admits(peer: number): boolean {
    return this.#acceptsOthers || this.#peers.has(peer);
  }

  #reaches(peer: number): boolean {
    return this.#peers.has(peer) || (this.#acceptsOthers && this.#network.pair(this.id, peer).isUp);
  }

  sendElection(peer: number, message: ElectionMessage): void {
    if (this.#closed || !this.#reaches(peer)) return;
    this.#last.set(peer, message);
    const pair = this.#network.pair(this.id, peer);
    if (pair.isUp) pair.send(this.id, message);
    else pair.connect(this.id);
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  /**
   * The message to send first on a new election link, even if an earlier link has already carried
   * it.
   */
  lastElection(peer: number): ElectionMessage | undefined {
    return this.#last.get(peer);
  }

  electionLinkUp(peer: number): boolean {
    return !this.#closed && this.#reaches(peer) && this.#network.pair(this.id, peer).isUp;
  }

  reconnectElection(): void {
    if (this.#closed) return;
    for (const peer of this.#peers) this.#network.pair(this.id, peer).connect(this.id);
  }

  dial(peer: number, handler: QuorumLinkHandler): QuorumLink {
    const link = new MemoryLink(this.#network, this, peer, handler);
    if (this.#closed || !(this.#peers.has(peer) || peer === this.id)) {
      link.fail(this.#closed ? 'the transport is closed' : `server ${peer} is not in the ensemble`);
      return link;
    }
    const network = this.#network;
    const stalled = network.barrier(this.id, peer) === 'stall';
    later(
      network.clock,
      stalled ? this.connectTimeout : network.delay(this.id, peer) + network.delay(peer, this.id),
      () => {
        const target = network.endpoint(peer);
        const barrier = network.barrier(this.id, peer);
        if (target !== undefined && barrier === undefined)
          link.connect(target, (incoming) => target.handler.incoming(incoming));
        else
          link.fail(stalled ? 'connect timeout' : barrier === 'refused' ? 'connection refused' : 'network unreachable');
      },
    );
    return link;
  }

  close(done: () => void): void {
    if (!this.#closed) {
      this.#closed = true;
      this.#network.leave(this);
    }
    this.#network.clock.defer(done);
  }
}
