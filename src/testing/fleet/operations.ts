import type { FleetFaultKind, WholeFault } from '../explore/faults.ts';
import type { Simulator } from '../simulator.ts';
import { Chance } from '../time/chance.ts';
import type { SimFleet } from './fleet.ts';
import type { SimInstance } from './instance.ts';

/** How often a deployment looks whether an instance is ready, in ms. */
const PROBE_PERIOD = 200;

/** The process manager, which restarts every server that is down unless it is held. */
export interface Supervisor {
  /** False once the faults have ended. */
  isActive(): boolean;
  hold(id: number): void;
  /** Starts the server after `ms`, or when the faults end. */
  restartAfter(id: number, ms: number): void;
  count(what: string): void;
}

/**
 * What operators and their platforms do to a fleet. One deployment or scale-in runs at a time, beside any other faults.
 * When the faults end, shutdowns in progress are completed, and the rest of a deployment is cancelled.
 */
export class Operations {
  readonly #sim: Simulator;
  readonly #fleet: SimFleet;
  readonly #supervisor: Supervisor;
  readonly #chance: Chance;
  readonly #freeAddresses: string[] = [];
  #isBusy = false;

  constructor(sim: Simulator, fleet: SimFleet, supervisor: Supervisor) {
    this.#sim = sim;
    this.#fleet = fleet;
    this.#supervisor = supervisor;
    this.#chance = new Chance(sim.seed, 'operations');
  }

  /** Returns false if the fault is not possible now. */
  execute(kind: FleetFaultKind, { servers, how, ms }: WholeFault): boolean {
    const { instances, settings, all } = this.#fleet;
    const listed = servers.map((id) => all.get(id)!);
    switch (kind) {
      case 'deploy':
        return this.#alone(() => this.#deploy([...new Set([...listed, ...instances])], how, ms));
      case 'scaleOut':
        return listed.map((model) => this.#add(model, 0)).some((added) => added !== undefined);
      case 'scaleIn': {
        const leaving = listed.slice(0, Math.max(0, instances.length - settings.voters));
        return leaving.length > 0 && this.#alone(() => Promise.all(leaving.map((one) => this.#retire(one))));
      }
      case 'lostDisk':
        if (how === 'shutdown') return !listed[0].isLeaving && this.#begin(this.#replace(listed[0], ms));
        return this.#canLose(listed) && this.#lose(listed, how === 'power', ms);
      case 'machineLoss':
        return this.#loseMachine(listed[0].placement, how === 'permanent', ms);
      case 'newAddress':
        return this.#readdress(listed, how === 'swap', ms);
    }
  }

  // ---- planned changes ----

  #alone(operation: () => Promise<unknown>): boolean {
    if (this.#isBusy) return false;
    this.#isBusy = true;
    return this.#begin(
      operation().then(() => {
        this.#isBusy = false;
      }),
    );
  }

  #begin(operation: Promise<void>): true {
    operation.catch((error: Error) => this.#sim.kernel.fail(error));
    return true;
  }

  /** A process takes `ms` to start. */
  async #deploy(order: readonly SimInstance[], how: string, ms: number): Promise<void> {
    for (const planned of how === 'blueGreen' ? [order] : order.map((instance) => [instance])) {
      if (!this.#supervisor.isActive()) return;
      const batch = planned.filter((instance) => this.#exists(instance));
      if (how === 'rolling') await Promise.all(batch.map((instance) => this.#roll(instance, ms)));
      else {
        const replaced = batch.filter((old) => (old.successor = this.#add(old, ms)) !== undefined);
        await this.#ready(replaced.map(({ successor }) => successor!));
        await Promise.all(replaced.map((old) => this.#retire(old)));
      }
    }
    if (this.#supervisor.isActive()) this.#supervisor.count(`deploy: ${how} completed`);
  }

  async #roll(instance: SimInstance, ms: number): Promise<void> {
    await this.#shutDown(instance);
    if (this.#exists(instance) && this.#chance.chance(0.5)) this.#move(instance);
    this.#supervisor.restartAfter(instance.id, ms);
    await this.#ready([instance]);
  }

  /** Shuts an instance down, and deletes its disk at once. */
  async #retire(instance: SimInstance): Promise<void> {
    while (this.#supervisor.isActive() && this.#exists(instance)) {
      if (this.#canGo(instance, await this.#shutDown(instance))) return this.#delete(instance);
      this.#supervisor.restartAfter(instance.id, 0);
      await this.#ready([instance]);
    }
  }

  /** Shuts an instance down and only then starts its replacement, as when a pod with a temporary volume is evicted. */
  async #replace(instance: SimInstance, ms: number): Promise<void> {
    const isReplaced = this.#canGo(instance, await this.#shutDown(instance)) && this.#lose([instance], false, ms);
    if (!isReplaced) this.#supervisor.restartAfter(instance.id, ms);
  }

  #canGo(instance: SimInstance, isClean: boolean): boolean {
    if (!this.#exists(instance)) return false;
    const canGo = isClean ? this.#canDelete([instance], true) : this.#canLose([instance]);
    this.#supervisor.count(`shutdown, after which the disk is ${canGo ? 'dispensable' : 'still needed'}`);
    return canGo;
  }

  /** Resolves when the process has ended: to true if `shutdown()` has resolved without a warning. */
  async #shutDown(instance: SimInstance): Promise<boolean> {
    const { id, isReady } = instance;
    this.#supervisor.hold(id);
    return this.#sim.shutdown(id).then(
      () => isReady && instance.error === null && !instance.hasShutdownWarning,
      () => false,
    );
  }

  async #ready(instances: readonly SimInstance[]): Promise<void> {
    const isAwaited = ({ id }: SimInstance): boolean => this.#fleet.current(id)?.isReady === false;
    do await new Promise<void>((resolve) => void this.#sim.clock.setTimer(PROBE_PERIOD, resolve));
    while (this.#supervisor.isActive() && instances.some(isAwaited));
  }

  // ---- accidents ----

  #loseMachine(placement: number, isPermanent: boolean, ms: number): boolean {
    const { instances, defect, canSpread } = this.#fleet;
    const lost = instances.filter((instance) => instance.placement === placement);
    const isSpread = defect === null && canSpread;
    if (isPermanent && this.#canLose(lost, isSpread) && this.#lose(lost, true, ms)) return true;
    for (const { id } of lost) {
      this.#sim.crash(id, { power: true });
      this.#supervisor.restartAfter(id, ms);
    }
    return true;
  }

  /** Replaces instances without a shutdown. Returns false if there is no replacement. */
  #lose(lost: readonly SimInstance[], power: boolean, ms: number): boolean {
    const replaced = lost.filter((instance) => (instance.successor = this.#add(instance, ms)) !== undefined);
    for (const instance of replaced) {
      this.#sim.crash(instance.id, { power });
      this.#delete(instance);
      this.#move(instance.successor!);
    }
    return replaced.length > 0;
  }

  #readdress(instances: readonly SimInstance[], swaps: boolean, ms: number): boolean {
    const addresses = this.#chance.shuffle(instances.map(({ address }) => address));
    for (const [i, instance] of instances.entries()) {
      this.#sim.crash(instance.id, { power: this.#chance.chance(0.5) });
      if (swaps) this.#fleet.move(instance, addresses[i]);
      else this.#move(instance);
      this.#supervisor.restartAfter(instance.id, this.#chance.between(0, Math.ceil(ms)));
    }
    return true;
  }

  // ---- disks and addresses ----

  #exists(instance: SimInstance): boolean {
    return this.#fleet.instances.includes(instance);
  }

  /** One or two voters tolerate no sudden loss, not even of a spare, which might be about to get a vote. */
  #canLose(lost: readonly SimInstance[], isPromised = false): boolean {
    return this.#fleet.settings.voters >= 3 && this.#canDelete(lost, isPromised);
  }

  /** `isPromised` says that the fleet must survive this, wherever its votes are. */
  #canDelete(lost: readonly SimInstance[], isPromised: boolean): boolean {
    const { instances, memberships, surroundings } = this.#fleet;
    const kept = instances.filter((instance) => !lost.includes(instance));
    // An instance that is shutting down might already have been told that its disk is dispensable.
    const staying = kept.filter(({ state, isLeaving }) => state === 'down' || !isLeaving);
    const survives = isPromised || memberships.surviveOn(staying, instances);
    return survives && (surroundings.mayKeepOnly?.(kept) ?? true);
  }

  #delete({ id, address }: SimInstance): void {
    this.#freeAddresses.push(address);
    this.#sim.removeServer(id);
  }

  /** Adds an instance with the programs of `model`, which starts after `ms`. */
  #add(model: SimInstance, ms: number): SimInstance | undefined {
    const id = this.#fleet.surroundings.nextId?.();
    if (id === null) return undefined;
    const instance = this.#fleet.provision(id);
    instance.programs.splice(0, Number.POSITIVE_INFINITY, ...model.programs);
    this.#move(instance);
    this.#supervisor.restartAfter(instance.id, ms);
    return instance;
  }

  /** Gives an instance that is down another address, often one that another instance has had. */
  #move(instance: SimInstance): void {
    const free = this.#freeAddresses;
    const old = instance.address;
    const [reused] = free.length > 0 && this.#chance.chance(0.7) ? free.splice(this.#chance.below(free.length), 1) : [];
    this.#fleet.move(instance, reused);
    if (instance.machine.life > 0) free.push(old);
    if (reused !== undefined) this.#supervisor.count('reused address');
  }
}
