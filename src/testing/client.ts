import type { Session } from '../api/session.ts';
import { checkedCopy, checkNames } from '../base/validation/rules.ts';
import { connectSession } from '../client/remote/connect.ts';
import { LISTENER_FAILED, silent } from '../client/session/listeners.ts';
import { loggerOf } from '../client/session/logging.ts';
import type { Sockets } from '../seams/sockets.ts';
import { CONNECT_SESSION_RULES } from '../server/options/tables.ts';
import type { ClientOptions, ClientProgram, SimulatedClient } from './api/client.ts';
import { awaitable } from './awaitable.ts';
import { tell } from './journal/events.ts';
import type { CrashKind } from './network/network.ts';
import type { Deed } from './probes/probe.ts';
import { WireEvents } from './probes/wire-events.ts';
import { tapSockets, type WireProbe } from './probes/wire-tap.ts';
import { programTools } from './program.ts';
import type { Chance } from './time/chance.ts';
import type { Machine } from './time/machine.ts';

/** The options with which this library's tests open a session. */
interface TappedClientOptions extends ClientOptions {
  /** Observes what the session sends and receives. */
  readonly wire?: WireProbe;
}

/** What a client needs from its simulation. */
export interface ClientSetup {
  readonly name: string;
  readonly machine: Machine;
  readonly sockets: Sockets;
  readonly chance: Chance;
  readonly servers: readonly number[];
  /** What a session connects to by default. @default `servers` */
  readonly ensemble?: string | undefined;
  /** Turns server ids or a name into a connect string. */
  readonly addresses: (servers: readonly number[] | string) => string;
  readonly serverAt: (host: string) => number;
  readonly did: (event: Deed) => void;
  /** Called when the process is about to die. */
  readonly crashed: (how: CrashKind) => void;
  /** Runs a program in the scope of the process. */
  readonly inScope: (program: () => void) => void;
  /** Called when a program has thrown an error. */
  readonly failed: (error: unknown) => void;
}

/** A process without a replica. */
export class SimClient implements SimulatedClient {
  readonly name: string;
  readonly id: number;
  readonly machine: Machine;
  readonly #setup: ClientSetup;
  readonly #programs: ((program: ClientProgram) => unknown)[] = [];
  #boots = 0;
  #sessions = 0;

  constructor(setup: ClientSetup) {
    this.#setup = setup;
    this.name = setup.name;
    this.machine = setup.machine;
    this.id = setup.machine.id;
    this.restart();
  }

  connect(options?: TappedClientOptions): Promise<Session> {
    const { machine, name } = this;
    if (!machine.up) return Promise.reject(new Error(`${name} is down`));
    return awaitable({ connect: () => this.#connect(options) }, machine.kernel, machine).connect();
  }

  spawn(program: (program: ClientProgram) => unknown): void {
    this.#programs.push(program);
    if (this.machine.up) this.#setup.inScope(() => this.#run(program));
  }

  crash(options: { power?: boolean | undefined } = {}): void {
    checkNames(options, ['power']);
    const { machine } = this;
    if (!machine.up) return;
    const how = options.power ? 'power' : 'process';
    tell(machine.kernel, this.id, 'process', options.power ? 'loses power' : 'process is killed');
    this.#setup.crashed(how);
    machine.kill();
    this.#setup.did('client is killed');
  }

  restart(): void {
    const { machine, name } = this;
    if (machine.up) return;
    machine.boot();
    machine.kernel.note(this.id, `process of ${name} starts`);
    this.#boots++;
    for (const program of this.#programs) this.#setup.inScope(() => this.#run(program));
  }

  async #run(program: (program: ClientProgram) => unknown): Promise<void> {
    const { machine, name } = this;
    machine.kernel.listener?.spawned();
    try {
      await program({
        name,
        client: this.id,
        servers: this.#setup.servers,
        connect: (options) => this.#connect(options),
        ...programTools(machine, this.#setup.chance.fork(`program ${this.#boots}`)),
      });
    } catch (error) {
      tell(machine.kernel, this.id, 'process', 'a program throws');
      this.#setup.failed(error);
    }
  }

  async #connect({
    servers = this.#setup.ensemble ?? this.#setup.servers,
    chroot = '',
    wire,
    ...options
  }: TappedClientOptions = {}): Promise<Session> {
    const { machine, sockets, chance, addresses, serverAt, did } = this.#setup;
    const events = new WireEvents(did);
    const session = await connectSession(addresses(servers) + chroot, {
      ...checkedCopy(options, CONNECT_SESSION_RULES),
      clock: machine.clock,
      random: chance.fork(`session ${++this.#sessions}`),
      sockets: tapSockets(sockets, serverAt, wire === undefined ? [events] : [events, wire]),
      logger: (level, message, fields) => {
        if (level !== 'debug') machine.kernel.note(this.id, `${level}: ${message}`);
        if (message === LISTENER_FAILED) this.#setup.failed(fields?.error);
        loggerOf(options.logger ?? silent)(level, message, fields);
      },
    });
    machine.kernel.listener?.connected(this.id, session.id);
    session.on('state', (state) => {
      if (state === 'expired') events.expired();
    });
    return session;
  }
}
