import { tell } from '../journal/events.ts';
import type { Simulator } from '../simulator.ts';
import type { Chance } from '../time/chance.ts';
import { AIM_PERIOD, type Aim, aim } from './aim.ts';
import {
  AFTER_REPLY,
  aimsAtHolder,
  aimsAtWriter,
  describeFault,
  isFleetKind,
  replyMomentOf,
  type WholeFault,
} from './faults.ts';
import { type Moment, WriteMoments } from './write-moments.ts';

/** How far a fault at a writer can reach into one at a holder, in ms. */
const BRIEF = 500;
/** How long faults at writes spare the ensemble after a holder's pause, in ms. The holder does its harm only then. */
const AFTERMATH = 3000;

const momentOf = (how: string): Moment => (how === AFTER_REPLY ? 'answered' : 'replicated');

/** What carries the faults out. */
export interface Executor {
  /** Calls `run` after `ms`, unless the faults have ended by then. */
  later(ms: number, run: () => void): void;
  /** Injects a fault whose `servers` are machines. Returns false if it found nothing to hit. */
  execute(fault: WholeFault): boolean;
}

/** Decides when each fault of a plan is due and whom it hits, and records what became of it. */
export class Dispatcher {
  /** The faults of the plan that have happened. */
  readonly injected = new Set<WholeFault>();
  /** The faults of a fleet's operators that were not possible when they were due. */
  readonly skipped: WholeFault[] = [];
  /** The faults whose write has not come. */
  readonly waiting = new Set<WholeFault>();
  readonly #sim: Simulator;
  readonly #chance: Chance;
  readonly #executor: Executor;
  readonly #writes: WriteMoments;
  /** How many clients the setup has created. Later ones belong to the test, so no fault aims at their writes. */
  #clients = 0;
  #countsUntil = 0;
  /**
   * Writes do not count while a holder is hit or a writer is isolated. A second fault would take the quorum away, and
   * then no session expires and no write is committed.
   */
  #countsFrom = 0;
  /** When each fault at a holder is due, until it has happened. */
  readonly #atHolders = new Map<WholeFault, number>();
  /** The aim of the fault at a holder that is waiting for a write, if any. */
  #aimAtWrite: Aim | undefined;

  constructor(sim: Simulator, chance: Chance, executor: Executor) {
    this.#sim = sim;
    this.#chance = chance;
    this.#executor = executor;
    this.#writes = new WriteMoments(sim);
  }

  begin(faults: readonly WholeFault[], duration: number): void {
    this.#clients = this.#sim.clients.length;
    this.#countsUntil = this.#sim.now + duration;
    for (const fault of faults) {
      const { at, write } = fault;
      if (aimsAtHolder(fault.how)) this.#atHolders.set(fault, this.#sim.now + at);
      if (write === undefined) this.#executor.later(at, () => this.#due(fault));
      else if (at === 0) this.#await(fault, write);
      else this.#executor.later(at, () => this.#await(fault, write));
    }
  }

  #await(fault: WholeFault, write: number): void {
    this.waiting.add(fault);
    const due = (writer: number): void => {
      this.waiting.delete(fault);
      // This event comes before the end of the server's turn, at which its next requests and replies would be sent.
      this.#executor.later(0, () => (aimsAtWriter(fault.how) ? this.#atWriter(fault, writer) : this.#due(fault)));
    };
    this.#writes.at(momentOf(fault.how), write, due, (writer) => this.#counts(writer));
  }

  /** A write that a fault at a holder is waiting for is left to that fault. */
  #counts(writer: number): boolean {
    const { now } = this.#sim;
    return now >= this.#countsFrom && now < this.#countsUntil && !this.#aimAtWrite?.accepts(writer);
  }

  #due(fault: WholeFault): void {
    if (aimsAtHolder(fault.how)) this.#seekHolder(fault);
    else this.#inject(fault);
  }

  #atWriter(fault: WholeFault, writer: number): void {
    const { now } = this.#sim;
    const ms = Math.min(fault.ms, Math.max(BRIEF, Math.floor(Math.min(...this.#atHolders.values()) - now)));
    if (fault.kind === 'isolate') this.#countsFrom = Math.max(this.#countsFrom, now + ms);
    this.#inject(fault, this.#isApplication(writer) ? { ms, servers: [this.#numberOf(writer)] } : { ms, how: '' });
  }

  /**
   * Hits a holder in the middle of its work, or at its write if that comes first. Waiting longer for a write would move
   * the end of the fault into the next one.
   */
  #seekHolder(fault: WholeFault): void {
    const moment = replyMomentOf(fault.how);
    const own = aim(this.#sim.kernel, this.#chance, fault, (machine) => this.#isApplication(machine));
    let isSeeking = true;
    const found = (id: number | null): void => {
      if (isSeeking) this.#atHolder(fault, id);
      isSeeking = false;
      if (this.#aimAtWrite === own) this.#aimAtWrite = undefined;
    };
    const look = (): void => {
      const id = isSeeking ? own.target() : null;
      if (id === undefined) this.#executor.later(AIM_PERIOD, look);
      else found(id);
    };
    if (moment !== undefined) {
      this.#aimAtWrite = own;
      this.#writes.at(momentOf(moment), 1, (writer) => this.#executor.later(0, () => found(writer)), own.accepts);
    }
    look();
  }

  #atHolder(fault: WholeFault, id: number | null): void {
    this.#countsFrom = Math.max(this.#countsFrom, this.#sim.now + fault.ms + (fault.kind === 'pause' ? AFTERMATH : 0));
    this.#atHolders.delete(fault);
    if (id === null) return this.#inject(fault, { how: '' });
    // The holder's side of a partition must be the smaller one.
    const beside = fault.servers.slice(1, (this.#sim.servers.length - 1) >> 1);
    this.#inject(fault, { how: '', servers: [this.#numberOf(id), ...beside] });
  }

  #inject(planned: WholeFault, aimed: Partial<WholeFault> = {}): void {
    const hit = (aimed.servers ?? planned.servers).map((id) => this.#machineOf(id));
    // The fault aims at a client, but there is none.
    if (hit.includes(undefined)) return;
    const fault = { ...planned, ...aimed, write: undefined, servers: [...new Set(hit as number[])] };
    if (this.#executor.execute(fault)) {
      tell(this.#sim.kernel, 0, 'fault', `fault: ${describeFault(fault)}`);
      this.injected.add(planned);
    } else if (isFleetKind(fault.kind)) this.skipped.push(planned);
  }

  #isApplication(machine: number): boolean {
    const number = this.#numberOf(machine);
    return number < 0 ? -number <= this.#clients : this.#sim.servers.includes(number);
  }

  /** The number of a machine in a plan. */
  #numberOf(machine: number): number {
    const client = this.#sim.clients.findIndex(({ id }) => id === machine);
    return client < 0 ? machine : -client - 1;
  }

  /** The machine for a number in a plan: 0 is the current leader, and negative numbers are clients. */
  #machineOf(planned: number): number | undefined {
    const { leader, servers, clients } = this.#sim;
    if (planned === 0) return leader ?? servers[0];
    if (planned < 0) return clients[(-planned - 1) % clients.length]?.id;
    const fleet = this.#sim.fleet;
    return fleet === undefined ? planned : (fleet.current(planned)?.id ?? servers[planned % servers.length]);
  }
}
