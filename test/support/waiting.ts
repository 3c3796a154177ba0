/* These functions wait in real time. A simulation has its own ways to wait, such as `sim.until`. */

// The timers are saved before a test can replace them with fake ones.
const { setTimeout, clearTimeout } = globalThis;
const now = performance.now.bind(performance);

export interface PollOptions {
  /** The wait fails after this many ms. The default of 90 s allows for a busy machine. */
  readonly timeout?: number;
  /**
   * The pause between attempts takes this many ms. The default is 2 for a synchronous probe. An asynchronous probe
   * usually queries a server, so its pause grows to 150: otherwise the queries take the processor from that server.
   */
  readonly interval?: number;
  /** Returns more text for the error of a timeout, such as a server's log. */
  readonly details?: () => string;
}

class FailedAttempt {
  constructor(readonly error: unknown) {}
}

type NotYet = FailedAttempt | false | null | undefined;

/**
 * Calls `probe` until its result is truthy, and resolves to that result. After the timeout, it rejects with an error
 * that names `what`. An error of the probe ends the wait at once, unless the probe comes from {@link passes}.
 */
export async function eventually<T>(
  what: string,
  probe: () => T,
  { timeout = 90_000, interval, details }: PollOptions = {},
): Promise<Exclude<Awaited<T>, NotYet>> {
  const begin = now();
  for (;;) {
    const attempt = probe();
    const result = await attempt;
    const failed = result instanceof FailedAttempt ? result : undefined;
    if (result && failed === undefined) return result as Exclude<Awaited<T>, NotYet>;
    const elapsed = now() - begin;
    if (elapsed > timeout) {
      const lines = [`not within ${timeout} ms: ${what}`, failed?.error, details?.()];
      throw new Error(lines.filter(Boolean).join('\n'), failed && { cause: failed.error });
    }
    const pause = interval ?? (attempt instanceof Promise ? Math.min(2 + elapsed / 5, 150) : 2);
    await new Promise((resolve) => setTimeout(resolve, pause));
  }
}

/**
 * Makes a probe for {@link eventually} that succeeds when `assertions` does not throw. A timeout shows the last error.
 *
 * @example await eventually('both events', passes(() => expect(events).toEqual(['created', 'deleted'])));
 */
export const passes = (assertions: () => unknown) => async (): Promise<true | FailedAttempt> => {
  try {
    await assertions();
    return true;
  } catch (error) {
    return new FailedAttempt(error);
  }
};

/** Rejects when `promise` is not settled after `limit` ms: a test that hangs says where. */
export function within<T>(what: string, promise: Promise<T>, limit = 60_000): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`not within ${limit} ms: ${what}`)), limit);
    promise.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}
