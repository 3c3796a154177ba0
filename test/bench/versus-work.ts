/* The application's work in the row `versus`, which is the same on every side. */

export const VALUE = 'x'.repeat(100);

/** Each operation rejects if it fails. */
export interface Operations {
  write(): Promise<unknown>;
  /** Resolves with the value, which must include every write that was acknowledged before the call. */
  read(): Promise<string | null | undefined>;
  /** Acquires a free lock and releases it. */
  lock(): Promise<unknown>;
}

export interface Work {
  readonly operation: keyof Operations;
  readonly inFlight: number;
  readonly seconds: number;
}

/** Runs a closed loop. The time includes the operations that were in flight at the deadline. */
export async function perform(
  operations: Operations,
  { operation, inFlight, seconds }: Work,
): Promise<{ count: number; seconds: number }> {
  const begin = performance.now();
  let count = 0;
  const loop = async (): Promise<void> => {
    do {
      const result = await operations[operation]();
      if (operation === 'read' && result !== VALUE) throw new Error(`the read returned ${String(result)}`);
      count++;
    } while (performance.now() - begin < 1000 * seconds);
  };
  await Promise.all(Array.from({ length: inFlight }, loop));
  return { count, seconds: (performance.now() - begin) / 1000 };
}
