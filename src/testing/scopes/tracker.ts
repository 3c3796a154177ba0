import asyncHooks, { type AsyncHook, AsyncLocalStorage, AsyncResource, createHook } from 'node:async_hooks';
import { syncBuiltinESMExports } from 'node:module';
import { Socket } from 'node:net';
import { runInThisContext } from 'node:vm';
import { ZabError } from '../../base/model/errors.ts';
import { keptStorages } from '../../base/util/detached.ts';
import { setImmediate } from '../../base/util/host-timers.ts';
import { simulatedHost } from '../../seams/system-clock.ts';
import { patchGlobals } from './globals.ts';
import { Patches } from './patches.ts';
import { callSite, hasCallback, isJob, REAL_IO } from './real-waits.ts';
import type { Scope } from './scope.ts';
import type { HostImmediate, HostTimeout } from './timers.ts';

const CONSOLE_METHODS = ['log', 'info', 'debug', 'warn', 'error', 'trace', 'dir', 'table'];

/**
 * Knows the scope of the running code, and gives that scope the timers and the I/O that the code starts. There is one
 * for all simulations. It changes nothing in the host while none of them uses it.
 */
export class Tracker {
  readonly #storage = new AsyncLocalStorage<Scope | undefined>();
  readonly #creations: AsyncHook;
  readonly #callbacks: AsyncHook;
  /** The report for each job that might be running in the thread pool, by async id. */
  readonly #jobs = new Map<number, () => void>();
  readonly #patches = new Patches();
  readonly #users = new Set<object>();
  #hasPatchedGlobals = false;
  #isTracking = false;
  /** How many timers of Node.js were created in scopes. */
  #timeouts = 0;

  constructor() {
    this.#creations = createHook({ init: this.#created });
    this.#callbacks = createHook({ before: (id) => this.#jobs.get(id)?.() });
  }

  readonly #current = (): Scope | undefined => this.#storage.getStore();

  isInScope(): boolean {
    return this.#current() !== undefined;
  }

  /** Runs `fn` in a scope, or outside all scopes. */
  run<T>(scope: Scope | undefined, fn: () => T): T {
    return this.#isTracking ? this.#storage.run(scope, fn) : fn();
  }

  /** Tracks scopes until `user` is released. */
  acquire(user: object, simulatesGlobals: boolean): void {
    this.#users.add(user);
    this.#isTracking = true;
    this.#creations.enable();
    simulatedHost.current = this.#current;
    keptStorages.add(this.#storage);
    // A test runner captures the output with timers and I/O of its own, and sorts a source map with Math.random.
    const outside = (call: () => unknown): unknown => this.run(undefined, call);
    for (const name of CONSOLE_METHODS) this.#patches.intercept(console, name, outside);
    this.#patches.intercept(Error, 'prepareStackTrace', outside);
    this.#patches.intercept(Socket.prototype, 'write', this.#writeToSocket);
    // Under Jest, `process` is a copy of the object on which Node.js emits events.
    this.#patches.intercept(runInThisContext('process'), 'emit', this.#emitOnProcess);
    this.#patches.intercept(process, 'exit', this.#exit);
    for (const name of ['on', 'once', 'addListener']) this.#patches.intercept(process, name, this.#listen);
    for (const name of ['setTimeout', 'setInterval']) this.#patches.intercept(globalThis, name, this.#setTimer);
    if (!simulatesGlobals) return;
    this.#hasPatchedGlobals = true;
    patchGlobals(this.#patches, () => {
      const scope = this.#current();
      return scope?.kind === 'simulated' ? scope : undefined;
    });
    syncBuiltinESMExports();
  }

  release(user: object): void {
    if (!this.#users.delete(user) || this.#users.size > 0) return;
    this.#patches.restore();
    if (this.#hasPatchedGlobals) syncBuiltinESMExports();
    this.#hasPatchedGlobals = false;
    // The microtasks of the last event can still set timers, which must not become real ones.
    this.run(undefined, () => setImmediate(this.#stop));
  }

  readonly #stop = (): void => {
    if (this.#users.size > 0) return;
    this.#isTracking = false;
    this.#creations.disable();
    this.#callbacks.disable();
    this.#storage.disable();
    this.#jobs.clear();
    simulatedHost.current = undefined;
    keptStorages.delete(this.#storage);
  };

  /** Whether the global `setTimeout` creates no timer of Node.js. */
  hasFakeTimers(): boolean {
    let isFake = true;
    const init = (_: number, type: string): void => {
      if (type === 'Timeout') isFake = false;
    };
    const hook = createHook({ init }).enable();
    this.run(undefined, () => clearTimeout(setTimeout(() => {})));
    hook.disable();
    return isFake;
  }

  readonly #created = (id: number, type: string, _trigger: number, resource: object): void => {
    if (type === 'PROMISE') return;
    const scope = this.#current();
    if (scope === undefined) return;
    const io = REAL_IO.get(type);
    if (type === 'Timeout') this.#timeouts++;
    if (scope.kind === 'simulated' && type === 'Timeout') {
      scope.simulateTimer(resource as HostTimeout, AsyncLocalStorage.snapshot());
    } else if (scope.kind === 'simulated' && type === 'Immediate') {
      scope.simulateImmediate(resource as HostImmediate, AsyncLocalStorage.snapshot());
    } else if (type === 'Timeout') {
      const site = callSite(this.#created);
      this.run(undefined, () => scope.reportTimer(resource as HostTimeout, site));
    } else if (io !== undefined) {
      const site = callSite(this.#created);
      this.run(undefined, () => scope.reportIo(io, site));
    } else if (isJob(type)) {
      this.#watchJob(scope, id, resource, callSite(this.#created));
    } else if (this.#isOfAddon(type, resource)) {
      const site = callSite(this.#created);
      this.run(undefined, () => scope.reportAddon(site));
    }
  };

  #isOfAddon(type: string, resource: object): boolean {
    const nativeTypes: object = Reflect.get(asyncHooks, 'asyncWrapProviders');
    const isOfNode = type === 'TickObject' || type === 'Immediate' || type in nativeTypes;
    return !isOfNode && !(resource instanceof AsyncResource);
  }

  /** A job can outlast the run, so it is reported as early as possible. A stream starts its job later. */
  #watchJob(scope: Scope, id: number, job: object, site: string): void {
    const report = (): void => this.run(undefined, () => scope.reportIo('a job in the thread pool', site));
    void Promise.resolve().then(() => hasCallback(job) && report());
    this.#jobs.set(id, report);
    this.#callbacks.enable();
  }

  /** A test runner's fake timer creates no resource. */
  readonly #setTimer = (set: () => unknown): unknown => {
    const [scope, before] = [this.#current(), this.#timeouts];
    const timer = set();
    if (scope !== undefined && this.#timeouts === before) {
      const site = callSite(this.#setTimer);
      this.run(undefined, () => scope.reportFakeTimer(site));
    }
    return timer;
  };

  /** Node.js emits an unhandled rejection in the async context of its promise. */
  readonly #emitOnProcess = (emit: () => unknown, [event, reason]: unknown[]): unknown => {
    const scope = event === 'unhandledRejection' ? this.#current() : undefined;
    if (scope === undefined || scope.kind === 'scenario') return emit();
    this.run(undefined, () => scope.reportRejection(reason));
    return true;
  };

  /**
   * Intercepts an exit in a simulated process. A real exit would end the test's process, possibly with the status of a
   * success.
   */
  readonly #exit = (exit: () => unknown): unknown => {
    const scope = this.#current();
    if (scope === undefined || scope.kind === 'scenario') return exit();
    const site = callSite(this.#exit);
    this.run(undefined, () => scope.reportExit(site));
    throw new ZabError('NODE_STOPPED', 'NODE_STOPPED: the program has called process.exit()');
  };

  readonly #listen = (listen: () => unknown, [event]: unknown[], emitter: unknown): unknown => {
    const scope = this.#current();
    if (scope === undefined || scope.kind === 'scenario' || !String(event).startsWith('SIG')) return listen();
    const site = callSite(this.#listen);
    this.run(undefined, () => scope.reportSignalHandler(site));
    return emitter;
  };

  /** A write to a connection that was opened outside the scope, such as a database pool's, creates no resource. */
  readonly #writeToSocket = (write: () => unknown, _args: unknown[], socket: unknown): unknown => {
    const scope = this.#current();
    if (scope === undefined) return write();
    const { stdout, stderr } = process;
    if (socket !== stdout && socket !== stderr) {
      const site = callSite(this.#writeToSocket);
      this.run(undefined, () => scope.reportIo('network I/O', site));
    }
    return this.run(undefined, write);
  };
}

const shared: { tracker?: Tracker } = {};

export function sharedTracker(): Tracker {
  shared.tracker ??= new Tracker();
  return shared.tracker;
}
