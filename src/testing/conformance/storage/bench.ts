import { DataError } from '../../../base/model/errors.ts';
import type { Storage } from '../../../seams/storage.ts';
import { check, fails, skip } from '../conformance.ts';
import { CallbackWatch } from './callback-watch.ts';
import { StorageCalls } from './calls.ts';
import type { StorageHarness } from './harness.ts';

/** Tests by their names. Each starts with a store that is open, but not recovered. */
export type Cases = Readonly<Record<string, (bench: Bench) => Promise<void>>>;

/** The storage under test, and how to restart and crash it. */
export class Bench {
  readonly harness: StorageHarness;
  readonly #watch: CallbackWatch;
  #hasCrashed = false;
  calls: StorageCalls;

  constructor(harness: StorageHarness) {
    this.harness = harness;
    this.#watch = new CallbackWatch(harness.clock);
    this.calls = new StorageCalls(harness.storage, harness.clock, this.#watch);
  }

  get storage(): Storage {
    return this.calls.storage;
  }

  /** Opens the store, runs `test`, and releases everything. */
  async run<T>(test: (bench: Bench) => Promise<T>): Promise<T> {
    try {
      const result = await this.#watch.during(this.calls.open().then(() => test(this)));
      await this.#watch.during(this.calls.close().then(() => this.turn()));
      return result;
    } catch (error) {
      // The first error is the one to report, so this call gets a watch of its own.
      const watch = new CallbackWatch(this.harness.clock);
      if (!this.#hasCrashed)
        await settled(watch.during(new StorageCalls(this.storage, this.harness.clock, watch).close()));
      watch.clear();
      throw error;
    } finally {
      this.#watch.clear();
      await this.harness.dispose();
    }
  }

  /** Skips the test unless the store has this method. */
  needs(method: keyof Storage): void {
    if (this.storage[method] === undefined) skip(`the storage has no ${method}()`);
  }

  /** Skips the test unless the harness has this method. */
  needsHarness(method: keyof StorageHarness): void {
    if (this.harness[method] === undefined) skip(`the harness has no ${method}()`);
  }

  /** Waits for the end of the turn. */
  turn(): Promise<void> {
    return new Promise((resolve) => this.harness.clock.defer(resolve));
  }

  /** Crashes the store, and stops watching its calls. */
  crash(): void {
    this.#hasCrashed = true;
    this.calls.watch = undefined;
    this.#watch.clear();
    try {
      this.harness.crash?.();
    } catch (cause) {
      this.#watch.report(new Error(`crash() of the harness threw: ${cause}`, { cause }));
    }
  }

  /** Replaces the store with the next one over the same data, which is not open yet. */
  async replace(): Promise<StorageCalls> {
    if (!this.#hasCrashed) await this.calls.close();
    this.calls = new StorageCalls(this.harness.reopen(), this.harness.clock, this.#watch);
    this.#hasCrashed = false;
    return this.calls;
  }

  /** Replaces the store and opens the new one. */
  async restart(): Promise<StorageCalls> {
    await (await this.replace()).open();
    return this.calls;
  }
}

/** Expects `promise` to reject with a `DataError` that has this code. */
export async function failsWith(code: DataError['code'], promise: Promise<unknown>, what: string): Promise<void> {
  const error = await fails(promise, what);
  check(error instanceof DataError && error.code === code, `${what} must fail with a DataError ${code}, not ${error}`);
}

/** Whether the promise succeeded. */
export const settled = (promise: Promise<unknown>): Promise<boolean> =>
  promise.then(
    () => true,
    () => false,
  );
