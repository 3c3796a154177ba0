import type Long from 'long';
import { sleep } from '../../../src/io/async/waits.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import type { Chance } from '../../../src/testing/time/chance.ts';
import type { Instance } from './caller.ts';

/** A pause outlasts the session's timeout by so many ms. */
const OVERRUN = 5000;

/** Ends the sessions of instances, and tells which calls that can have affected. */
export class Endings {
  /** Each lasts from its cause until the leader has closed the session, and the instance has another. */
  readonly #all: { readonly instance: Instance; readonly over: Promise<void>; endedAt: number }[] = [];
  readonly #sim: Simulator;

  constructor(sim: Simulator) {
    this.#sim = sim;
  }

  /** Closes the current session of an instance that keeps its session, or pauses the instance until that has expired. */
  endOne(instances: readonly Instance[], chance: Chance, expiries = 0.3): void {
    const instance = chance.pick(instances.filter(({ session }) => 'current' in session));
    if (instance === undefined || this.since(instance, this.#sim.now)) return;
    const over = this.#end(instance, chance.chance(expiries)).then(() => void (ending.endedAt = this.#sim.now));
    const ending = { instance, over, endedAt: Infinity };
    this.#all.push(ending);
  }

  /** Whether a session of `instance` has been ending at any moment since `time`. */
  since(instance: Instance, time: number): boolean {
    return this.#all.some((ending) => ending.instance === instance && ending.endedAt >= time);
  }

  /** Resolves when no session of `instance`, or of any instance, is ending. */
  async over(instance?: Instance): Promise<void> {
    for (const ending of this.#all) if (ending.instance === (instance ?? ending.instance)) await ending.over;
  }

  /** Resolves when the leader has closed a session of `instance`, or after `ms` if none is ending by then. */
  async closing(instance: Instance, id: Long, ms: number): Promise<void> {
    const [sim, end] = [this.#sim, this.#sim.now + ms];
    const isOpen = (): boolean => sim.leader === undefined || sim.treeOf(sim.leader).sessions.has(id);
    while (isOpen() && (sim.now < end || this.since(instance, sim.now))) await sleep(sim.clock, 5);
  }

  async #end({ id, session: kept, sleep }: Instance, expires: boolean): Promise<void> {
    const sim = this.#sim;
    const session = 'current' in kept ? kept.current : undefined;
    if (session === undefined) return;
    if (expires) sim.pause(id, session.timeout + OVERRUN);
    await sleep(0);
    // A replica thread keeps the session of a paused application.
    const isOpen = (): boolean => sim.leader === undefined || sim.treeOf(sim.leader).sessions.has(session.id);
    if (!expires || isOpen()) await session.close().catch(() => {});
    while (isOpen() || [session, undefined].includes((kept as { current?: typeof session }).current)) await sleep(10);
  }
}
