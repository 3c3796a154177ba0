import { SteadyMap } from '../../base/util/steady-map.ts';
import { until } from '../../io/async/waits.ts';
import type { MirrorView } from '../mirror/mirror-view.ts';
import { setAlarm } from '../runtime/alarms.ts';
import type { Contents } from './contents.ts';

/** The calls that wait for a condition on one key of a map. A change wakes only those of its key. */
export class KeyWaits<T> {
  readonly #waits = new SteadyMap<string, Set<() => void>>();
  readonly #mirror: MirrorView;
  readonly #contents: Contents<T>;

  constructor(mirror: MirrorView, contents: Contents<T>) {
    this.#mirror = mirror;
    this.#contents = contents;
  }

  get isEmpty(): boolean {
    return this.#waits.size === 0;
  }

  wake(key: string): void {
    for (const wake of this.#waits.get(key) ?? []) wake();
  }

  wakeAll(): void {
    for (const key of this.#waits.keys()) this.wake(key);
  }

  /** Resolves to the first value that `accept` takes. That function runs in the caller's async context. */
  async when(key: string, accept: (value: T | undefined) => unknown, signal: AbortSignal): Promise<T | undefined> {
    const [mirror, contents] = [this.#mirror, this.#contents];
    let woken = Promise.withResolvers<void>();
    const wake = (): void => woken.resolve();
    const waits = this.#waits.getOrInsertComputed(key, () => new Set()).add(wake);
    try {
      for (;;) {
        // An outdated map would take a key that has been renewed for expired. This rejects if the map has ended.
        while (!mirror.isCurrent) await mirror.ready({ signal });
        contents.apply();
        woken = Promise.withResolvers();
        const value = contents.get(key);
        if (await until(signal, Promise.resolve(accept(value)))) return value;
        // The expiry of a key is no change until some map may delete it.
        const deadline = value === undefined ? undefined : contents.deadlineOf(key);
        const { now, scope } = contents.time;
        const cancel = deadline === undefined ? undefined : setAlarm(scope, { after: deadline - now }, wake);
        await until(signal, woken.promise).finally(cancel);
      }
    } finally {
      if (waits.delete(wake) && waits.size === 0) this.#waits.delete(key);
    }
  }
}
