import { workerScript as fromSource } from '../../src/nodejs/package-files.ts';

/**
 * In tests, this function replaces the one of the source, with which each replica thread spends seconds on loading the
 * library through tsx. A thread with a `module` still does that, because it must share its classes with that module.
 */
export function workerScript(unpack: (packed: string) => string): string {
  const bundled = process.env.BUNDLED_THREAD;
  if (bundled === undefined) return fromSource(unpack);
  return `import('node:worker_threads').then(({ workerData }) =>
    workerData.module === null ? import(${JSON.stringify(bundled)}) : ${fromSource(unpack)})`;
}
