import { type AsyncLocalStorage, AsyncResource } from 'node:async_hooks';

/*
 * Timers, sockets and promises inherit the async context (the stores of every `AsyncLocalStorage`) of the code that
 * creates them. A node or a session works for all its callers, so that work must neither run in the context of whichever
 * request happened to trigger it nor keep that context alive.
 */

const TYPE = 'ZabEnsemble';
const MANUAL = { requireManualDestroy: true };

/** The description of the symbol under which a resource holds its context. */
const CONTEXT_KEY = 'context_frame';

/**
 * A resource without a context. A framework can load this module during a request, and no API leaves all contexts, so
 * the inherited one is erased. On a runtime that stores it elsewhere, the context of the first import remains.
 */
function emptyResource(): AsyncResource {
  const resource = new AsyncResource(TYPE, MANUAL);
  for (const key of Object.getOwnPropertySymbols(resource))
    if (key.description === CONTEXT_KEY) Reflect.set(resource, key, undefined);
  // Mark the resource as destroyed, so that a test runner does not report it as an open handle. It stays usable.
  resource.emitDestroy();
  return resource;
}

const empty = emptyResource();

/** The storages whose stores survive {@link detached}: the simulator's. */
export const keptStorages = new Set<AsyncLocalStorage<unknown>>();

/** Calls `fn` synchronously, outside the caller's async context. */
export function detached<T>(fn: () => T): T {
  const task = keptStorages.size === 0 ? fn : keeping(keptStorages, fn);
  // Each call has its own resource, because `enterWith` changes the one that it runs in.
  const own = empty.runInAsyncScope(() => new AsyncResource(TYPE, MANUAL));
  try {
    return own.runInAsyncScope(task);
  } finally {
    own.emitDestroy();
  }
}

/** A cheaper {@link detached} for a function that calls no code of the application. */
export function detachedInternal(fn: () => void): void {
  if (keptStorages.size > 0) detached(fn);
  else empty.runInAsyncScope(fn);
}

/** Makes `fn` run in the current async context, wherever it is called from. */
export function bound<Args extends unknown[], T>(fn: (...args: Args) => T): (...args: Args) => T {
  const resource = new AsyncResource(TYPE, MANUAL);
  resource.emitDestroy();
  return (...args) => resource.runInAsyncScope(() => fn(...args));
}

function keeping<T>(storages: Iterable<AsyncLocalStorage<unknown>>, fn: () => T): () => T {
  let task = fn;
  for (const storage of storages) {
    const [store, inner] = [storage.getStore(), task];
    if (store !== undefined) task = () => storage.run(store, inner);
  }
  return task;
}
