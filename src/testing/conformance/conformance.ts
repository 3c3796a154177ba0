/** One test of a conformance suite. */
export interface ConformanceCase {
  readonly name: string;
  /** Runs the test, and rejects if it fails. */
  run(): Promise<void>;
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
    check(error instanceof Error && error.message !== '', `${what} failed without an error message`);
    return error as Error;
  }
  throw new Error(`${what} should have failed`);
}
