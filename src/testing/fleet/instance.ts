import type Long from 'long';
import type { EnsembleNode } from '../../api/node.ts';
import type { AssembledNode } from '../../assembly/assemble.ts';
import { fleetBackups } from '../../assembly/backups.ts';
import { tcpTransport } from '../../io/transport/tcp.ts';
import { startInstance } from '../../operations/fleet/instance.ts';
import type { InstanceHost, InstanceOptions } from '../../operations/fleet/instance-host.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';
import type { Sockets } from '../../seams/sockets.ts';
import type { Service, ServiceHost } from '../../server/node/service.ts';
import type { SessionRecord } from '../../server/node/sessions/abandoned.ts';
import { type BackupSettings, resolveBackups } from '../../server/options/backups.ts';
import { type FleetSettings, resolveFleet } from '../../server/options/fleet.ts';
import { withFleetDefaults } from '../../server/options/forms.ts';
import { clientOf } from '../../server/options/open-ports.ts';
import type { Remains } from '../disk/disk-faults.ts';
import { Violation } from '../probes/probe.ts';
import { tapTransport } from '../probes/taps.ts';
import { DATA_DIR, isShutdownWarning, type ServerSetup, SimServer } from '../server.ts';
import type { Chance } from '../time/chance.ts';
import { encrypting } from './secret-sockets.ts';

/** What one start of an instance gets from its surroundings. */
export interface Launch {
  readonly settings: FleetSettings;
  /** @default the machine's */
  readonly sockets?: Sockets;
  /** @default `encrypting` */
  readonly secure?: (sockets: Sockets, clock: Clock) => Sockets;
  /** The event loop of an application whose replica has its own thread. @default the machine's */
  readonly loop?: { readonly clock: Clock; sockets(inner: Sockets): Sockets };
  readonly backups?: BackupSettings;
  /** Gets the lines that go into the trace. */
  readonly logger?: Logger;
}

/** What an instance needs from its fleet. */
export interface InstanceOwner {
  launch(instance: SimInstance): Launch;
  /** The instance has decided on an ensemble. */
  decided(instance: SimInstance, options: InstanceOptions): void;
  /** The node that has its replica is starting. */
  opened(node: EnsembleNode): void;
}

/** A simulated server that boots as an instance of a fleet. Its server id is its number in the simulation. */
export class SimInstance extends SimServer {
  address = '';
  /** The number of the physical machine, which it can share with other instances. */
  placement = 0;
  /** The instance that was started to replace it. */
  successor: SimInstance | undefined;
  /** What the HTTP ports of its process would see. */
  host: ServiceHost | undefined;
  /** Whether the instance's last shutdown has logged a problem. */
  hasShutdownWarning = false;
  readonly #owner: InstanceOwner;
  #logger: Logger | undefined;
  #hasHadNode = false;
  /** The content of the directory's session file. */
  #sessionIds: readonly Long[] = [];
  #abortStart: () => Promise<unknown> = async () => {};

  constructor(setup: ServerSetup, owner: InstanceOwner) {
    super(setup);
    this.#owner = owner;
  }

  /** Whether the instance's start has resolved. */
  get isReady(): boolean {
    return this.state === 'running';
  }

  /** The node that has its replica: with a thread, the one in that thread. */
  get server(): EnsembleNode | null {
    return (this.node && this.host?.node) ?? null;
  }

  override crash(how: 'process' | 'power', remains?: Remains): void {
    super.crash(how, remains);
    if (how === 'power') this.#sessionIds = [];
  }

  /** An application that has no node yet aborts the start. */
  protected override async end(how: (node: EnsembleNode) => Promise<void>): Promise<void> {
    if (!this.isReady) await this.#abortStart();
    return super.end(how);
  }

  protected startNode(random: Chance): void {
    const { machine } = this;
    const { life } = machine;
    const launch = this.#owner.launch(this);
    const abort = new AbortController();
    this.state = 'starting';
    this.host = undefined;
    this.hasShutdownWarning = false;
    this.#logger = launch.logger;
    const fleet = resolveFleet(launch.settings, () => {});
    const host = this.#hostOf(launch, random, abort.signal);
    const settings = launch.backups && resolveBackups(launch.backups);
    const backups = settings && fleetBackups(settings, fleet.name, this.disk, host);
    let assembled: AssembledNode;
    const create: InstanceHost['create'] = (...parts) => (assembled = host.create(...parts) as AssembledNode);
    const started = startInstance(fleet, { ...host, create, backups: backups?.source }).then(
      (node) => {
        if (machine.life !== life) return;
        this.run(node);
        backups?.start(assembled);
      },
      (error: Error) => machine.life === life && this.ended(abort.signal.aborted ? null : error),
    );
    this.#abortStart = () => {
      abort.abort();
      return started;
    };
  }

  protected override log(...line: Parameters<Logger>): void {
    const [level, text] = line;
    super.log(...line);
    if (level !== 'debug') this.#logger?.(...line);
    this.hasShutdownWarning ||= isShutdownWarning(level, text);
  }

  #hostOf(launch: Launch, random: Chance, signal: AbortSignal): InstanceHost {
    const { settings, sockets = this.setup.sockets, secure = encrypting, loop } = launch;
    const options = withFleetDefaults({ ...this.setup.shared, storage: this.storage }, this.hasThread);
    const { clock } = loop ?? this.machine;
    const observer: Service = {
      open: (host) => {
        this.host = host;
        this.#owner.opened(host.node);
      },
      close: async () => {},
    };
    const sessionRecord: SessionRecord = { read: () => this.#sessionIds, write: (ids) => (this.#sessionIds = ids) };
    // An instance that abandons a lost ensemble creates another node in the same start.
    let hasNode = false;
    const create: InstanceHost['create'] = (own, service) => {
      const tcp = tcpTransport({ sockets: secure(sockets, this.machine.clock), listenHost: own.listenHost });
      if (hasNode) this.tapped.probe.booted(this.id);
      hasNode = true;
      this.#hasHadNode = true;
      this.#owner.decided(this, own);
      return this.assemble(
        { ...options, ...own, random, transport: tapTransport(tcp, this.tapped) },
        { form: 'fleet', services: [service], replicaServices: [observer], applicationClock: clock, sessionRecord },
      );
    };
    return {
      ...options,
      dataDir: DATA_DIR,
      fs: this.disk,
      sockets: secure(loop?.sockets(sockets) ?? sockets, clock),
      listenHost: settings.listenHost,
      client: clientOf(options),
      logger: (...line) => this.log(...line),
      machine: `machine-${this.placement}`,
      hostName: `instance-${this.id}`,
      newId: () => this.#newId(),
      clock,
      random,
      signal,
      create,
    };
  }

  #newId(): number {
    const advice = 'To replace a disk, use removeServer and addServer';
    if (this.#hasHadNode)
      this.machine.kernel.fail(new Violation('StableIdentity', `server ${this.id} has lost its id. ${advice}`));
    return this.id;
  }
}
