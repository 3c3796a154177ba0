type IsExpected = (reason: unknown) => boolean;

const filters = new Set<IsExpected>();

/** The monitor runs just before Node.js looks for a handler, so every other error takes its usual course. */
function monitor(error: unknown, origin: NodeJS.UncaughtExceptionOrigin): void {
  // A capture callback replaces the event, so the listener would stay for the next error.
  if (origin !== 'unhandledRejection' || process.hasUncaughtExceptionCaptureCallback?.()) return;
  if (filters.values().some((isExpected) => isExpected(error))) process.once('uncaughtException', () => {});
}

/**
 * Keeps an expected rejection from ending the process, until the result is disposed. That includes the rejection of a
 * top-level `await`, which no listener of `unhandledRejection` gets.
 */
export function surviveRejections(isExpected: IsExpected): Disposable {
  if (filters.size === 0) process.on('uncaughtExceptionMonitor', monitor);
  filters.add(isExpected);
  return {
    [Symbol.dispose]() {
      filters.delete(isExpected);
      if (filters.size === 0) process.off('uncaughtExceptionMonitor', monitor);
    },
  };
}
