import { FORMS } from '../../../../src/server/options/forms.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import type { Chance } from '../../../../src/testing/time/chance.ts';
import type { Environment } from './environment.ts';

/**
 * What a fault means for an instance's vote:
 *
 * - `none`: its replica is as good as any other;
 * - `partial`: it might be able to follow one leader and not another;
 * - `unsteady`: it works only part of the time;
 * - `total`: it cannot acknowledge a write.
 */
export type Harm = 'none' | 'partial' | 'unsteady' | 'total';

/** A fault of one instance that lasts until it is cured. */
export interface Ailment {
  readonly name: AilmentName;
  readonly harm: Harm;
  /** How long each turn of the replica's event loop takes, in ms. */
  readonly turn?: number;
  /** Simulated ms. */
  readonly since: number;
}

interface Course extends Pick<Ailment, 'harm' | 'turn'> {
  /** Cuts the network. It is repeated whenever the network has been healed for another instance. */
  readonly cut?: () => void;
  /** The machines that it keeps from following this instance. */
  readonly severed?: readonly number[];
  readonly end?: () => void;
}

const NETWORK = ['isolation', 'partial partition', 'one-way link', 'blocked port'] as const;
const MACHINE = ['crash', 'power loss', 'hung disk', 'crash loop'] as const;
const APPLICATION = ['busy application', 'hung application', 'slow lookups'] as const;
export const AILMENTS = [...NETWORK, ...MACHINE, ...APPLICATION];
export type AilmentName = (typeof AILMENTS)[number];

const DISCOVERY_PORT = 2880;
const PORTS = [DISCOVERY_PORT, DISCOVERY_PORT + 1, DISCOVERY_PORT + 2];

/** The lasting faults of a fleet, at most one per instance. */
export class Ailments {
  readonly counts = new Map<string, number>();
  readonly #env: Environment;
  readonly #chance: Chance;
  readonly #active = new Map<SimInstance, Ailment & Course>();
  readonly #clones = new Map<SimInstance, SimInstance>();

  constructor(env: Environment) {
    this.#env = env;
    this.#chance = env.sim.chance.fork('ailments');
  }

  of(instance: SimInstance): Ailment | undefined {
    return this.#active.get(instance);
  }

  harmOf(instance: SimInstance): Harm {
    return this.of(instance)?.harm ?? 'none';
  }

  /** Whether a fault of `leader` keeps `instance` from following it. */
  severs(leader: SimInstance | undefined, instance: SimInstance): boolean {
    return leader !== undefined && this.#active.get(leader)?.severed?.includes(instance.id) === true;
  }

  /** Replaces the instance's fault, if it has one. */
  inflict(instance: SimInstance, name: AilmentName): void {
    const { kernel } = this.#env.sim;
    this.cure(instance);
    kernel.note(instance.id, `fault: ${name}`);
    // It can no longer expose a clone that is starting.
    this.#clones.get(instance)?.crash('process');
    const course = this.#begin(instance, name);
    course.cut?.();
    this.#active.set(instance, { ...course, name, since: kernel.now });
    this.#count(name);
  }

  cure(instance: SimInstance): void {
    const { kernel, network } = this.#env.sim;
    const ailment = this.#active.get(instance);
    if (ailment === undefined) return;
    kernel.note(instance.id, `end of fault: ${ailment.name}`);
    this.#active.delete(instance);
    ailment.end?.();
    if (ailment.cut === undefined) return;
    network.heal(instance.id);
    for (const other of this.#active.values()) other.cut?.();
  }

  /** Starts a copy of the directory of `original` on another machine, again and again. Each start must be refused. */
  clone(original: SimInstance): void {
    const env = this.#env;
    const { sim } = env;
    const clone = env.outsider(original, (error) => {
      if (!/has the same id/.test(error.message)) sim.kernel.fail(error);
      else sim.clock.setTimer(this.#chance.between(500, 4000), start);
    });
    this.#clones.set(original, clone);
    this.#count('cloned directory');
    const start = (): void => {
      // An instance that does not respond cannot expose its clone.
      if (original.isReady && !env.of(original).application!.isBlocked) clone.start();
    };
    start();
  }

  #count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }

  #begin(instance: SimInstance, name: AilmentName): Course {
    const env = this.#env;
    const { network } = env.sim;
    const chance = this.#chance;
    const { id } = instance.machine;
    const others = chance.shuffle(env.instances.filter((other) => other !== instance).map(({ machine }) => machine.id));
    switch (name) {
      case 'isolation':
        return { harm: 'total', cut: () => network.isolate(id) };
      case 'partial partition': {
        const some = others.slice(0, chance.between(1, others.length - 1));
        return { harm: 'partial', severed: some, cut: () => network.partition([id], some) };
      }
      case 'one-way link': {
        const severed = others.slice(0, chance.between(1, others.length));
        const [from, to] = chance.shuffle([[id], severed]);
        return { harm: 'partial', severed, cut: () => network.partition(from, to, { oneWay: true }) };
      }
      case 'blocked port': {
        const port = chance.pick(PORTS);
        return { harm: 'partial', severed: port === DISCOVERY_PORT ? [] : others, cut: () => network.block(id, port) };
      }
      case 'crash':
      case 'power loss':
        env.sim.crash(id, { power: name !== 'crash' });
        return { harm: 'total', end: () => env.sim.restart(instance.id) };
      case 'hung disk':
        instance.disk.hang();
        return { harm: 'total', end: () => instance.disk.resume() };
      case 'crash loop':
        return this.#crashLoop(instance);
      case 'busy application':
        return this.#stall(instance, chance.pick([300, 700, 1500]));
      case 'hung application':
        return this.#stall(instance, null);
      case 'slow lookups':
        env.of(instance).lookupDelay = chance.pick([3000, 30_000, 1e9]);
        return { harm: 'none', end: () => Object.assign(env.of(instance), { lookupDelay: 0 }) };
    }
  }

  #crashLoop(instance: SimInstance): Course {
    const env = this.#env;
    const [downtime, uptime] = [this.#chance.pick([50, 400, 2000]), this.#chance.pick([700, 2000, 4000])];
    env.sim.crash(instance.id);
    const stop = this.#repeat(downtime, () => {
      if (instance.machine.up) env.sim.crash(instance.id);
      else env.sim.restart(instance.id);
      return instance.machine.up ? uptime : downtime;
    });
    const end = (): void => {
      stop();
      env.sim.restart(instance.id);
    };
    return { harm: 'unsteady', end };
  }

  /** The application's loop turns once every `slice` ms, or never. Without a thread, that is the replica's loop too. */
  #stall({ id, machine, hasThread, isReady }: SimInstance, slice: number | null): Course {
    if (hasThread) {
      const application = this.#env.of({ id }).application!;
      // The application's own code runs only once the start has resolved.
      if (!isReady) return { harm: 'none' };
      application.block();
      const stop = this.#repeat(slice ?? 1e9, () => {
        application.turn();
        return slice ?? 1e9;
      });
      const end = (): void => {
        stop();
        application.unblock();
      };
      return { harm: 'none', end };
    }
    // The pauses of a hung application overlap, and the last one ends soon after the cure.
    const [pause, period] = slice === null ? [200, 100] : [slice, slice + 1];
    const isFailure = pause > FORMS.fleet.defaults.leaderTimeout;
    const end = this.#repeat(0, () => {
      machine.pause(pause);
      if (isFailure) this.#env.of({ id }).interruptions++;
      return period;
    });
    if (slice === null) return { harm: 'total', end };
    return isFailure ? { harm: 'unsteady', end } : { harm: 'partial', turn: slice, end };
  }

  /** Calls `step` after `delay` ms, and then after the ms that it returns. Returns a function that ends this. */
  #repeat(delay: number, step: () => number): () => void {
    const { kernel } = this.#env.sim;
    const run = (): void => {
      next = kernel.after(step(), null, 'fault', run);
    };
    let next = kernel.after(delay, null, 'fault', run);
    return () => kernel.cancel(next);
  }
}
