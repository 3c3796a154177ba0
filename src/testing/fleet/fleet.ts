import type { EnsembleNode } from '../../api/node.ts';
import type { InstanceOptions } from '../../operations/fleet/instance-host.ts';
import { voterIds } from '../../operations/fleet/policy.ts';
import { type FleetSettings, resolveFleet } from '../../server/options/fleet.ts';
import type { Checks } from '../checks/all.ts';
import type { SimNetwork } from '../network/network.ts';
import { Violation } from '../probes/probe.ts';
import type { ServerSetup } from '../server.ts';
import { ENSEMBLE_NAME, type SimulationOptions } from '../simulation-options.ts';
import { type InstanceOwner, type Launch, SimInstance } from './instance.ts';
import { Memberships } from './memberships.ts';

/** The physical machines over which the instances are spread. */
export const PLACEMENTS = [1, 2, 3];

/** The time in which a fleet must recover from any faults, in ms. Discovery and the autopilot do not count in ticks. */
export const RESTORE_TIME = 120_000;

/** What surrounds the instances. This library's tests replace parts of it. */
export interface Surroundings {
  launch?(instance: SimInstance): Launch;
  /** The id of an instance that a fault adds; null if none may be added. */
  nextId?(): number | null;
  /** Whether a fault may delete all disks but those of `kept`. */
  mayKeepOnly?(kept: readonly SimInstance[]): boolean;
}

/** What a fleet needs from its simulation. */
interface FleetHost {
  readonly network: SimNetwork;
  readonly checks: Checks;
  /** Adds an instance to the simulation without starting it. */
  readonly provision: (id?: number) => SimInstance;
}

/**
 * The instances of a simulated fleet. It checks:
 *
 * - OneEnsemble: all instances decide on the same ensemble.
 * - StableIdentity: a directory keeps its id, and no copy of it starts a node.
 */
export class SimFleet implements InstanceOwner {
  /** The instances whose disks exist. A change replaces the list. */
  instances: readonly SimInstance[] = [];
  /** Every instance so far, by id. */
  readonly all = new Map<number, SimInstance>();
  readonly memberships = new Memberships();
  /** The options of every start. */
  settings: FleetSettings & { readonly voters: number };
  surroundings: Surroundings = {};
  ensembleId: string | undefined;
  readonly provision: FleetHost['provision'];
  readonly #network: SimNetwork;
  readonly #checks: Checks;
  #addresses = 0;

  /** Throws BAD_OPTIONS. */
  constructor({ fleet }: SimulationOptions, { network, checks, provision }: FleetHost) {
    const { voters, replaceAfter } = typeof fleet === 'object' ? fleet : {};
    const settings = { discover: ENSEMBLE_NAME, secret: 'secret', voters, replaceAfter };
    this.settings = { ...settings, voters: resolveFleet(settings, () => {}).voters };
    this.provision = provision;
    this.#network = network;
    this.#checks = checks;
  }

  /** Adds an instance with an empty disk, on the machine that has the fewest. */
  add(setup: ServerSetup): SimInstance {
    const instance = new SimInstance(setup, this);
    const load = (number: number): number => this.instances.filter(({ placement }) => placement === number).length;
    instance.placement = PLACEMENTS.reduce((a, b) => (load(b) < load(a) ? b : a));
    this.move(instance);
    this.instances = [...this.instances, instance];
    this.all.set(instance.id, instance);
    return instance;
  }

  /** Forgets an instance that is down, and frees its address. */
  remove(id: number): void {
    this.instances = this.instances.filter((instance) => instance.id !== id);
    this.move(this.all.get(id)!);
  }

  /** Gives an instance another address, by default one that was never used. */
  move(instance: SimInstance, address = `10.1.${++this.#addresses >> 8}.${this.#addresses & 255}`): void {
    instance.address = address;
    this.#network.readdress(instance.id, address);
  }

  /** The instance with this id, or else the one that has taken its place, if any. */
  current(id: number): SimInstance | undefined {
    let instance = this.all.get(id);
    while (instance !== undefined && !this.instances.includes(instance)) instance = instance.successor;
    return instance;
  }

  /** The instance whose replica leads the latest epoch, even if its application does not know yet. */
  get leader(): SimInstance | undefined {
    const leaders = this.instances.filter(({ server }) => server?.role === 'leading' && server.serving);
    return leaders.sort((a, b) => b.server!.epoch - a.server!.epoch)[0];
  }

  /** Whether the votes can be placed so that the loss of any machine leaves a majority. */
  get canSpread(): boolean {
    const { voters } = this.settings;
    const room = (machine: number): number =>
      Math.min(this.instances.filter(({ placement }) => placement === machine).length, Math.floor((voters - 1) / 2));
    return PLACEMENTS.reduce((sum, machine) => sum + room(machine), 0) >= voters;
  }

  /** What distinguishes the fleet from a healthy one; null if nothing does. */
  get defect(): string | null {
    const { instances, leader } = this;
    const waiting = instances.find(
      ({ isReady, isLeaving, node }) => !isReady || isLeaving || !node?.serving || node.leaderId !== leader?.id,
    );
    if (waiting !== undefined) return `server ${waiting.id} does not serve`;
    const { servers } = leader!.node!.members;
    const voters = voterIds(servers).length;
    if (voters !== Math.min(this.settings.voters, instances.length)) return `there are ${voters} voters`;
    if (servers.length !== instances.length) return `there are ${servers.length} members`;
    const votesOn = (machine: number): number =>
      voterIds(servers).filter((id) => this.all.get(id)!.placement === machine).length;
    const crowded = this.canSpread ? PLACEMENTS.find((machine) => votesOn(machine) >= voters / 2) : undefined;
    if (crowded !== undefined) return `machine ${crowded} has ${votesOn(crowded)} of the ${voters} votes`;
    for (const { id, address, node } of instances) {
      if (servers.find((server) => server.id === id)?.host !== address)
        return `server ${id} is not listed at ${address}`;
      const { failuresTolerated } = node!.metrics();
      if (failuresTolerated !== Math.floor((voters - 1) / 2)) return `server ${id} tolerates ${failuresTolerated}`;
    }
    return null;
  }

  /** Restored: the fleet becomes healthy within so many simulated ms. */
  async restored(within = RESTORE_TIME): Promise<void> {
    const { kernel } = this.#network;
    for (const deadline = kernel.now + within; this.defect !== null; await kernel.sleep(100))
      if (kernel.now > deadline) throw new Violation('Restored', `after ${within} ms, ${this.defect}`);
  }

  launch(instance: SimInstance): Launch {
    return this.surroundings.launch?.(instance) ?? { settings: this.settings };
  }

  decided(instance: SimInstance, { id, ensembleId, servers }: InstanceOptions): void {
    const fail = (rule: string, what: string): void =>
      this.#network.kernel.fail(new Violation(rule, `server ${instance.id} starts ${what}`));
    if (this.ensembleId === undefined) this.#checks.founded(servers);
    this.ensembleId ??= ensembleId;
    if (ensembleId !== this.ensembleId) fail('OneEnsemble', `in ensemble ${ensembleId}, beside ${this.ensembleId}`);
    if (id !== instance.id) fail('StableIdentity', `with the id ${id}`);
  }

  opened(node: EnsembleNode): void {
    this.memberships.observe(node);
  }
}
