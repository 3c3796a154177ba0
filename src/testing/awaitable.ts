import { EventEmitter } from 'eventemitter3';
import { setErrorName } from '../base/util/error-name.ts';
import type { Kernel } from './time/kernel.ts';
import type { Machine } from './time/machine.ts';
import { whoIs } from './time/trace.ts';

/**
 * The process of the node or session crashed, so the call will never get a reply. The outcome of a write is unknown, as
 * after any connection loss.
 */
export class ProcessDied extends Error {
  declare readonly name: 'ProcessDied';
  readonly code = 'PROCESS_DIED';
  readonly outcome = 'unknown';

  /** @param server the id of the server or client */
  constructor(readonly server: number) {
    super(`the process of ${whoIs(server)} died before it replied; the outcome is unknown`);
  }
}
setErrorName(ProcessDied, 'ProcessDied');

/**
 * Wraps an object for code outside the simulated processes, such as a test. While such code awaits
 * a promise of the object, the simulation runs. The promise rejects with {@link ProcessDied} if the
 * process dies. Sessions and async iterators that its methods return are wrapped too.
 */
export function awaitable<T extends object>(target: T, kernel: Kernel, machine: Machine): T {
  const known = new WeakMap<object, object>();
  const { life } = machine;

  const wait = (promise: Promise<unknown>): Promise<unknown> => {
    if (machine.life !== life) {
      // Ignore the results of a dead node: an unhandled rejection would end the test process.
      promise.catch(() => {});
      return Promise.reject(new ProcessDied(machine.id));
    }
    let died = (): void => {};
    const settled = new Promise((resolve, reject) => {
      promise.then(resolve, reject);
      died = () => reject(new ProcessDied(machine.id));
      machine.onKill.add(died);
    }).finally(() => machine.onKill.delete(died));
    return kernel.keepRunning(settled).then(wrap);
  };

  const wrap = (value: unknown): unknown => {
    if (value instanceof Promise) return wait(value);
    if (typeof value !== 'object' || value === null || !isActive(value)) return value;
    let outer = known.get(value);
    if (outer === undefined) {
      outer = proxy(value);
      known.set(value, outer);
    }
    return outer;
  };

  const proxy = <O extends object>(inner: O): O =>
    new Proxy(inner, {
      get(_, key) {
        const value: unknown = Reflect.get(inner, key, inner);
        if (typeof value === 'function') return (...args: unknown[]) => wrap(Reflect.apply(value, inner, args));
        // Reading a property such as `closed` does not make the simulation run.
        return value instanceof Promise ? value : wrap(value);
      },
    });

  const outer = proxy(target);
  known.set(target, outer);
  return outer;
}

/** Whether an object returns promises: nodes, sessions, the tree reader, async iterators. */
function isActive(value: object): boolean {
  return value instanceof EventEmitter || 'reached' in value || Symbol.asyncIterator in value;
}
