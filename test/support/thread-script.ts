import { workerScript as fromSource } from '../../src/nodejs/package-files.ts';

/**
 * In tests, this function replaces the one of the source, with which each replica thread spends seconds on loading the
 * library through tsx. A thread's `module` must therefore be JavaScript.
 */
export function workerScript(unpack: (packed: string) => string): string {
  const bundled = process.env.BUNDLED_THREAD;
  return bundled === undefined ? fromSource(unpack) : `import(${JSON.stringify(bundled)})`;
}
