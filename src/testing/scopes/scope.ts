import { ZabError } from '../../base/model/errors.ts';
import { asError } from '../../base/util/exceptions.ts';
import type { Clock } from '../../seams/clock.ts';
import { hint } from '../hint.ts';
import { Violation } from '../probes/probe.ts';
import type { Chance } from '../time/chance.ts';
import type { Machine } from '../time/machine.ts';
import { whoIs } from '../time/trace.ts';
import { AdoptedTimers, type HostImmediate, type HostTimeout, type InContext } from './timers.ts';

/**
 * - `simulated`: a process whose timers, time and random numbers are simulated.
 * - `checked`: a process that must not wait for real time.
 * - `scenario`: the test's own code, which only gets warnings.
 */
export type ScopeKind = 'simulated' | 'checked' | 'scenario';

const USE_THE_OPTION = "Set the option simulateGlobals, or use the program's sleep() or clock.";

/** The code of one simulated process, from its start to its end, with the callbacks and promises that it creates. */
export class Scope {
  readonly kind: ScopeKind;
  /** The clock of the machine. Its timers do nothing once the process has ended. */
  readonly clock: Clock;
  readonly random: Chance;
  readonly #machine: Machine;
  readonly #started: number;
  readonly #timers: AdoptedTimers;
  #hasEnded = false;

  constructor(kind: ScopeKind, machine: Machine, random: Chance) {
    const { clock } = machine;
    this.kind = kind;
    this.clock = {
      ...clock,
      setTimer: (ms, fn) => (this.#hasEnded ? null : clock.setTimer(ms, fn)),
      clearTimer: (handle) => void (handle !== null && clock.clearTimer(handle)),
      defer: (fn) => void (this.#hasEnded || clock.defer(fn)),
    };
    this.random = random;
    this.#machine = machine;
    this.#started = clock.now();
    this.#timers = new AdoptedTimers(this.clock);
  }

  /** ms since the start of the process, on its own clock. */
  get uptime(): number {
    return this.clock.now() - this.#started;
  }

  simulateTimer(timeout: HostTimeout, inContext: InContext): void {
    this.#timers.adopt(timeout, inContext);
    if (this.#hasEnded) queueMicrotask(() => this.#timers.clear());
  }

  simulateImmediate(immediate: HostImmediate, inContext: InContext): void {
    this.#timers.adoptImmediate(immediate, inContext);
  }

  /**
   * A timer that is cleared in time, or that nothing waits for, changes no result and only gets a warning. Any other
   * fails the run at the simulated time at which it should have fired.
   */
  reportTimer(timeout: HostTimeout, site: string): void {
    if (this.kind === 'scenario')
      return hint('a scenario sets a real timer. Use sim.advance(), or move the code into a program.', site);
    hint(`a simulated process sets a real timer, which will not fire. ${USE_THE_OPTION}`, site);
    const what = `waits for a real timer of ${timeout._idleTimeout} ms (setTimeout or similar). ${USE_THE_OPTION}`;
    this.#timers.adopt(timeout, (_, hasRef) => hasRef && this.#fail('RealTimer', what, site));
  }

  reportFakeTimer(site: string): void {
    hint("a simulation sets a test runner's fake timer, which does not follow simulated time. Turn them off.", site);
  }

  /** Only a warning, because an addon can also create a resource for a synchronous callback. */
  reportAddon(site: string): void {
    hint('a simulation starts asynchronous work in a native addon, which does not follow simulated time.', site);
  }

  /** As for a program that throws, an error that only says that the node has stopped is no failure. */
  reportRejection(reason: unknown): void {
    const { id, kernel } = this.#machine;
    const cause = asError(reason);
    if (this.#hasEnded || (cause instanceof ZabError && cause.code === 'NODE_STOPPED')) return;
    const what = `an unhandled rejection would have crashed the process: ${cause.stack}`;
    kernel.fail(new Error(`${whoIs(id)}: ${what}`, { cause }));
  }

  reportExit(site: string): void {
    this.#fail('RealIo', 'calls process.exit(), which would end the test. Keep that in the entry point.', site);
  }

  reportSignalHandler(site: string): void {
    hint('a simulated process handles a signal, which it never gets: a deployment calls node.shutdown().', site);
  }

  reportIo(name: string, site: string): void {
    const why = 'which does not follow simulated time. Use a fake or a synchronous call, or do it before the run.';
    if (this.kind === 'scenario') hint(`a scenario starts real I/O (${name}), ${why}`, site);
    else this.#fail('RealIo', `starts real I/O (${name}), ${why}`, site);
  }

  #fail(rule: string, what: string, site: string): void {
    const { id, kernel } = this.#machine;
    if (!this.#hasEnded) kernel.fail(new Violation(rule, `${whoIs(id)} ${what}\n${site}`));
  }

  end(): void {
    this.#hasEnded = true;
    this.#timers.clear();
  }
}
