import type { ByteSocket, SocketHandler } from '../../seams/sockets.ts';
import type { Chance } from '../time/chance.ts';
import type { Machine } from '../time/machine.ts';
import { drawTime, type Path } from './network-path.ts';
import { type Medium, Pipe, type SegmentKind, type Sink, type Source } from './network-pipe.ts';

/** Overwrites a chunk after the call that delivered it, to expose a process that retained the chunk. */
const USED_UP = 0xdb;

/** The machine at one end of a connection. */
export interface Station {
  readonly machine: Machine;
  /** The address under which other machines find it. */
  readonly address: string;
  /** Whether it has no power and answers nothing. */
  readonly isDown: boolean;
  /** How fast its process reads each connection, bytes per ms. */
  readonly readRate: number;
  /** The ports whose incoming packets are dropped. */
  readonly blocked: ReadonlySet<number>;
}

/** What a connection uses of its network. */
export interface Switchboard extends Medium {
  /** Whether a process listens on the port of the connection. */
  hasListener(connection: SimulatedConnection): boolean;
  /** Passes the accepted end to the listener; null if there is none any more. */
  accept(connection: SimulatedConnection): SocketHandler | null;
  /** Called when neither side has the connection any more. */
  over(connection: SimulatedConnection): void;
}

/**
 * One side of a connection: the socket of its process, and what the machine does without the process.
 */
export class End implements ByteSocket, Sink, Source {
  readonly remote: string;
  readonly station: Station;
  readonly machine: Machine;
  /** The machine whose process gets the deliveries. */
  readonly owner: Machine;
  out!: Pipe;
  in!: Pipe;
  handler: SocketHandler | null;
  /**
   * `connecting`: the process does not know of an open connection yet. `gone`: the process has
   * closed it or has died.
   */
  state: 'connecting' | 'open' | 'gone' = 'connecting';
  readonly #connection: SimulatedConnection;
  /** The incarnation of the process that owns the connection; null until a process accepts it. */
  #life: number | null;
  /** Whether the process has called `end`. */
  #isEnded = false;
  /** Whether the process has been notified that the other side has ended. */
  #isRead = false;

  constructor(connection: SimulatedConnection, station: Station, remote: string, handler: SocketHandler | null) {
    this.#connection = connection;
    this.station = station;
    this.machine = station.machine;
    this.owner = station.machine;
    this.remote = remote;
    this.handler = handler;
    this.#life = handler === null ? null : this.machine.life;
  }

  /** Whether the process still has the connection. */
  get isLive(): boolean {
    return this.state !== 'gone' && this.machine.life === this.#life;
  }

  // ---- what the owner calls ----

  get pending(): number {
    return this.isLive ? this.out.pending : 0;
  }

  write(bytes: Uint8Array, taken?: () => void): void {
    if (this.isLive && !this.#isEnded) this.out.write(bytes, taken);
  }

  end(): void {
    if (!this.isLive || this.#isEnded) return;
    this.#isEnded = true;
    this.out.end();
  }

  pause(): void {
    if (this.isLive) this.in.pause();
  }

  resume(): void {
    if (this.isLive) this.in.resume();
  }

  destroy(): void {
    if (!this.isLive) return;
    this.#hangUp();
    this.#reportClosed('');
  }

  // ---- what arrives at its process ----

  take(kind: SegmentKind, bytes: Uint8Array): void {
    if (!this.isLive) return;
    switch (kind) {
      case 'opened':
        this.state = 'open';
        this.out.push('accept');
        this.out.open();
        return this.handler!.opened();
      case 'accept':
        return this.#accepted();
      case 'data':
        this.#connection.received(bytes);
        this.handler!.data(bytes);
        bytes.fill(USED_UP);
        return;
      case 'fin':
        this.#isRead = true;
        this.handler!.ended();
        return this.finished();
      default:
        return this.#fail(this.state === 'connecting' ? `connect ECONNREFUSED ${this.remote}` : 'read ECONNRESET');
    }
  }

  /** Gives a connection that the other side has asked for to the listening process. */
  adopt(): void {
    this.#life = this.machine.life;
    this.in.setSink(this);
    this.out.push('opened');
  }

  #accepted(): void {
    this.state = 'open';
    this.out.open();
    this.handler = this.#connection.accept();
    if (this.handler !== null) return;
    this.out.push('rst');
    this.#leave();
  }

  /**
   * Reports the end of the connection if both sides have ended it and the network has taken all
   * data.
   */
  finished(): void {
    if (this.isLive && this.#isRead && this.out.isFinished) this.#reportClosed('');
  }

  // ---- its end ----

  /** Called when nothing was heard from the other side for too long. */
  timedOut(): void {
    this.#connection.timedOut(this);
  }

  /** Ends the connection with a timeout. */
  giveUp(): void {
    if (this.state === 'gone') return;
    this.out.truncate({ held: false });
    this.#fail(`${this.state === 'connecting' ? 'connect' : 'read'} ETIMEDOUT ${this.remote}`);
  }

  #fail(reason: string): void {
    this.out.dropQueue();
    this.out.abort();
    this.#reportClosed(reason);
  }

  #reportClosed(reason: string): void {
    const { handler } = this;
    this.#leave();
    if (this.machine.life !== this.#life) return;
    // If the process destroys the connection while it accepts it, the handler is set only after
    // this call.
    this.machine.after(0, 'closed', () => (handler ?? this.handler)?.closed(reason));
  }

  /** The process has died, and its machine closes the connection. */
  crashed(): void {
    if (this.state === 'gone' || this.#life === null) return;
    this.#hangUp();
    this.#leave();
  }

  /** The machine has lost its power, and with it all data that it had not sent. */
  lostPower(): void {
    this.out.dropQueue();
    this.out.truncate({ held: false });
    // A machine that has not heard of the connection yet can still accept it later.
    if (this.#life !== null || this.state === 'gone') this.out.abort();
    this.in.setSink(null);
    if (this.state === 'gone' || this.#life === null) return;
    this.#connection.left(this);
  }

  /**
   * Closes a connection that its process has dropped. The machine sends an end after the data that
   * the network has taken, or a reset.
   */
  #hangUp(): void {
    const { out } = this;
    out.dropQueue();
    if (this.state === 'connecting') return;
    if (this.in.hasArrived || this.#connection.chance.below(8) === 0) {
      out.truncate({ held: true });
      out.push('rst');
    } else if (!out.isFinished) out.push('fin');
  }

  #leave(): void {
    this.in.setSink(this.#connection.afterwards(this));
    this.#connection.left(this);
  }
}

/**
 * A connection between two machines, from the first attempt until both sides have closed it.
 */
export class SimulatedConnection {
  /** The side that connects. */
  readonly client: End;
  /** The side that listens. */
  readonly server: End;
  readonly chance: Chance;
  readonly #switchboard: Switchboard;

  /**
   * @param number counts the connections of the network
   * @param port the port of the server
   * @param there the path from the client to the server
   */
  constructor(
    switchboard: Switchboard,
    readonly number: number,
    readonly port: number,
    clientPort: number,
    stations: { readonly client: Station; readonly server: Station },
    paths: { readonly there: Path; readonly back: Path },
    chance: Chance,
    handler: SocketHandler,
  ) {
    const { client, server } = stations;
    this.#switchboard = switchboard;
    this.chance = chance;
    this.client = new End(this, client, `${server.address}:${port}`, handler);
    this.server = new End(this, server, `${client.address}:${clientPort}`, null);
    const sink = server.isDown ? null : this.#asked;
    const there = new Pipe(
      switchboard,
      paths.there,
      number,
      chance.fork('there'),
      this.client,
      sink,
      () => server.readRate,
    );
    const back = new Pipe(
      switchboard,
      paths.back,
      number,
      chance.fork('back'),
      this.server,
      this.client,
      () => client.readRate,
    );
    this.client.out = this.server.in = there;
    this.client.in = this.server.out = back;
    Pipe.pair(there, back);
    there.setBlocked(server.blocked.has(port));
    there.push('syn');
  }

  get ends(): readonly [End, End] {
    return [this.client, this.server];
  }

  /** Its name in the trace. */
  get name(): string {
    return `connection ${this.number} from ${this.client.machine.id} to ${this.server.machine.id}:${this.port}`;
  }

  /** Whether the processes on both sides have the connection. */
  get stands(): boolean {
    return this.ends.every((end) => end.state === 'open');
  }

  /** Answers an attempt to connect, as the machine of the server does without its process. */
  readonly #asked: Sink = {
    owner: null,
    take: () => {
      if (this.#switchboard.hasListener(this)) return this.server.adopt();
      this.server.out.push('rst');
      this.server.in.setSink(this.afterwards(this.server));
      this.left(this.server);
    },
  };

  /**
   * Handles data for a connection that the process does not have any more: the machine answers with
   * a reset.
   */
  afterwards(end: End): Sink {
    let answered = false;
    return {
      owner: null,
      take: (kind) => {
        if (answered || kind === 'fin' || kind === 'rst') return;
        // With `backoff` a reset can be lost.
        answered = !this.#switchboard.settings.backoff;
        end.out.push('rst');
      },
    };
  }

  accept(): SocketHandler | null {
    return this.#switchboard.accept(this);
  }

  received(bytes: Uint8Array): void {
    this.#switchboard.traffic.bytes += bytes.length;
    this.#switchboard.kernel.trace.mixBytes(bytes);
  }

  /**
   * One side has timed out. The other side receives nothing either, so it soon times out too. With `backoff` it has
   * timers of its own.
   */
  timedOut(end: End): void {
    const { kernel, settings } = this.#switchboard;
    kernel.note(0, `${this.name} times out`);
    end.giveUp();
    if (settings.backoff) return;
    const other = end === this.client ? this.server : this.client;
    const later = drawTime(this.chance, { min: 0, max: settings.breakAfter / 2 });
    if (other.state !== 'gone') kernel.after(later, null, 'patience', () => other.giveUp());
  }

  /**
   * Breaks the connection. Only part of the data in flight arrives. The two sides then detect the break at different
   * times, or one of them only when it sends or times out.
   */
  reset(): void {
    const { kernel, settings } = this.#switchboard;
    kernel.note(0, `${this.name} breaks`);
    const quiet = this.chance.below(3);
    this.ends.forEach((end, i) => {
      end.in.truncate({ held: true });
      if (i !== quiet) end.in.push('rst', drawTime(this.chance, { min: 0, max: 20 }));
      else if (settings.breakAfter < Infinity) kernel.after(settings.breakAfter, null, 'patience', () => end.giveUp());
    });
    for (const end of this.ends) end.out.break();
  }

  /**
   * The machine of this end has power again. It does not know the connection and answers with a
   * reset when data or a keep-alive arrives.
   */
  regainedPower(here: End): void {
    const isNew = here.state !== 'gone';
    here.in.setSink(isNew ? this.#asked : this.afterwards(here));
    const { kernel, settings } = this.#switchboard;
    if (isNew || settings.backoff) return;
    const probe = Math.min(settings.breakAfter, 10_000);
    kernel.after(drawTime(this.chance, { min: 0, max: probe }), null, 'keep-alive', () => here.out.push('rst'));
  }

  /** The process on one side does not have the connection any more. */
  left(end: End): void {
    // The server's process learns of a connection only after the client's, so here it never does.
    if (end === this.client && end.state === 'connecting') this.server.state = 'gone';
    end.state = 'gone';
    if (this.ends.every((end) => end.state === 'gone')) this.#switchboard.over(this);
  }

  dispose(): void {
    this.client.out.dispose();
    this.server.out.dispose();
  }
}
