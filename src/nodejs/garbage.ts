import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { IS_NODE_JS } from './runtime.ts';

const host = globalThis as { gc?: () => void; Bun?: { gc(isSynchronous: boolean): void } };

/** Returns a function that runs a full garbage collection in this thread, if the runtime allows that. */
export function garbageCollector(): () => void {
  let collect: (() => void) | undefined;
  return () => {
    if (host.Bun !== undefined) return host.Bun.gc(true);
    collect ??= host.gc ?? exposedCollector();
    collect?.();
  };
}

/** V8 gives its collector only to contexts that are created under a flag. The application's own do not get it. */
function exposedCollector(): (() => void) | undefined {
  try {
    setFlagsFromString('--expose-gc');
    // This is undefined if another thread has just reset the flag. The next collection then tries again.
    const exposed: (() => void) | undefined = runInNewContext('globalThis.gc');
    setFlagsFromString('--no-expose-gc');
    return exposed;
  } catch {
    return undefined;
  }
}

/**
 * Keeps the young generations of all threads at their sizes, unless the application has chosen one. The start of a
 * thread can undo that. V8 prints an error for a flag that it has dropped, so only the tested versions get it.
 */
export function freezeYoungGeneration(): void {
  const isChosen = /semi[-_]space/.test([process.env.NODE_OPTIONS, ...process.execArgv].join(' '));
  if (IS_NODE_JS && !isChosen && Number.parseInt(process.versions.node, 10) <= 24)
    setFlagsFromString('--semi-space-growth-factor=1');
}
