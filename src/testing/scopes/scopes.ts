import { ZabError } from '../../base/model/errors.ts';
import type { Chance } from '../time/chance.ts';
import type { Kernel } from '../time/kernel.ts';
import type { Machine } from '../time/machine.ts';
import { Scope, type ScopeKind } from './scope.ts';
import { sharedTracker } from './tracker.ts';

/** Restores the host after a simulation that was never closed. */
const abandoned = new FinalizationRegistry<object>((user) => sharedTracker().release(user));

/** The scopes of one simulation. Tracking slows promises, so it starts with the first scope. */
export class Scopes {
  readonly #tracker = sharedTracker();
  readonly #kernel: Kernel;
  readonly #chance: Chance;
  readonly #simulatesGlobals: boolean;
  readonly #scopes = new Map<Machine, Scope>();
  /** Stands for this object in the tracker, which must not keep the simulation alive. */
  readonly #user = {};
  #state: 'idle' | 'tracking' | 'closed' = 'idle';

  constructor(kernel: Kernel, chance: Chance, simulatesGlobals: boolean) {
    if (simulatesGlobals && this.#tracker.hasFakeTimers()) {
      const why = "the test runner's fake timers would get the timers of the simulated processes; turn them off";
      throw new ZabError('BAD_OPTIONS', `option simulateGlobals: ${why}`);
    }
    this.#kernel = kernel;
    this.#chance = chance;
    this.#simulatesGlobals = simulatesGlobals;
    kernel.outside = (fn) => this.#tracker.run(undefined, fn);
    // From now on, a module that stores `Date.now` in a variable gets the replacement.
    if (simulatesGlobals) this.#track();
  }

  /** Runs the code that starts a server's process. A custom transport or storage can use the simulated globals too. */
  boot(machine: Machine, fn: () => void): void {
    if (this.#simulatesGlobals) this.program(machine, fn);
    else this.#kernel.outside(fn);
  }

  /** Runs `fn` in the scope of the machine's process. From now on all events of that process run there. */
  program<T>(machine: Machine, fn: () => T): T {
    return this.#run(this.#simulatesGlobals ? 'simulated' : 'checked', machine, fn);
  }

  /** Runs code of the test. `machine` has the simulation's own clock. */
  scenario<T>(machine: Machine, fn: () => T): T {
    return this.#tracker.isInScope() ? fn() : this.#run('scenario', machine, fn);
  }

  close(): void {
    this.#state = 'closed';
    for (const scope of this.#scopes.values()) scope.end();
    this.#tracker.release(this.#user);
  }

  #track(): void {
    this.#state = 'tracking';
    this.#tracker.acquire(this.#user, this.#simulatesGlobals);
    abandoned.register(this, this.#user);
  }

  #run<T>(kind: ScopeKind, machine: Machine, fn: () => T): T {
    const tracker = this.#tracker;
    if (this.#state === 'closed') return fn();
    if (this.#state === 'idle') this.#track();
    let scope = this.#scopes.get(machine);
    if (scope === undefined) {
      const made = new Scope(kind, machine, this.#chance.fork(`${machine.id} ${machine.life}`));
      this.#scopes.set(machine, (scope = made));
      if (kind !== 'scenario') machine.inScope = (event) => tracker.run(made, event);
      machine.onKill.add(() => {
        made.end();
        this.#scopes.delete(machine);
        machine.inScope = undefined;
      });
    }
    return tracker.run(scope, fn);
  }
}
