import { isError } from '../../base/util/exceptions.ts';

/** One test of a conformance suite. */
export interface ConformanceCase {
  readonly name: string;
  /**
   * Runs the test, and rejects if it fails. If the harness or the implementation lacks what the test needs, it calls
   * `context.skip(reason)`. With `it(name, run)`, Vitest, `node:test` and Mocha supply that context. Without one, as in
   * Jest, such a test rejects. To accept its reason there, call `run({ skip: console.warn })`.
   */
  run(context?: unknown): Promise<void>;
}

class Skipped extends Error {}

/** Ends a test that cannot run. `reason` says what is missing. */
export function skip(reason: string): never {
  throw new Skipped(reason);
}

interface SkippingContext {
  skip(reason: string): void;
}

const canSkip = (context: unknown): context is SkippingContext =>
  typeof (context as Partial<SkippingContext> | null | undefined)?.skip === 'function';

/** Makes a case of a test that can call {@link skip}. */
export function conformanceCase(name: string, test: () => Promise<void>): ConformanceCase {
  // The function declares no parameter, because Jest and Mocha would pass it a `done` callback and wait for that.
  async function run(this: unknown, ...args: unknown[]): Promise<void> {
    try {
      await test();
    } catch (error) {
      if (!(error instanceof Skipped)) throw error;
      const context = [args[0], this].find(canSkip);
      if (context === undefined)
        throw new Error(`the test cannot run: ${error.message}. To skip such tests, call run({ skip: console.warn })`);
      context.skip(error.message);
    }
  }
  return { name, run };
}

/* The suites fail with plain errors, which every test runner can display. */

export function check(condition: boolean, message: string): void {
  if (!condition) throw new Error(message);
}

/** Compares two values by their JSON. */
export function same(actual: unknown, expected: unknown, what: string): void {
  const [a, b] = [JSON.stringify(actual), JSON.stringify(expected)];
  check(a === b, `${what}: ${a?.slice(0, 400)} instead of ${b?.slice(0, 400)}`);
}

/** Expects `promise` to reject, and resolves to its error. */
export async function fails(promise: Promise<unknown>, what: string): Promise<Error> {
  try {
    await promise;
  } catch (error) {
    check(isError(error) && error.message !== '', `${what} failed without an error message`);
    return error as Error;
  }
  throw new Error(`${what} should have failed`);
}
