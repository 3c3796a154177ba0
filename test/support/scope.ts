import { AsyncLocalStorage } from 'node:async_hooks';

/*
 * A scope owns temporary directories and child processes, and releases them when it ends. Under Vitest, each file and
 * each test has one (setup.ts), which ends after all of its hooks. The outermost scope ends when the process exits, so
 * a program that runs without Vitest needs no setup.
 */

/** Frees a resource. It must do the essential part synchronously, because an exiting process awaits nothing. */
type Release = () => unknown;

export class Scope {
  /** The tests of a file whose scope is shared have no scopes of their own. */
  isShared = false;
  readonly #releases = { process: new Set<Release>(), directory: new Set<Release>() };

  /** Takes over a resource, and returns a function that makes the scope forget it. */
  own(kind: 'process' | 'directory', release: Release): () => void {
    // A test that has timed out keeps running after its scope has ended.
    const releases = (open.has(this) ? this : currentScope()).#releases[kind];
    releases.add(release);
    return () => void releases.delete(release);
  }

  /** Returns the releases in their order. Processes come first, because they may still write to the directories. */
  releases(): Release[] {
    return [...this.#releases.process, ...this.#releases.directory];
  }
}

/** The scopes that run one inside the other. The innermost comes first. */
const nested = [new Scope()];
/** The scope of a concurrent test follows that test's async context. */
const concurrent = new AsyncLocalStorage<Scope>();
/** These scopes have not ended yet. */
const open = new Set(nested);

process.on('exit', () => {
  for (const release of [...open].reverse().flatMap((scope) => scope.releases())) release();
});

/** Returns the scope that owns whatever is created now. */
export function currentScope(): Scope {
  const scope = concurrent.getStore();
  return scope !== undefined && open.has(scope) ? scope : nested[0];
}

/** Calls `release` when the current test ends. Unlike Vitest's `onTestFinished`, it works in a concurrent test. */
export const afterTest = (release: Release): void => void currentScope().own('process', release);

/** A file calls this at its top level if what one of its tests creates must last until the end of the file. */
export function shareFileScope(): void {
  currentScope().isShared = true;
}

/** Runs `body` in a scope of its own. Calls can be nested, but must not run concurrently. */
export async function inScope<T>(body: () => T | Promise<T>): Promise<T> {
  const end = beginScope();
  try {
    return await body();
  } finally {
    await end();
  }
}

/** Runs `body` in a scope of its own, beside other such calls. */
export function inConcurrentScope(body: () => Promise<void>): Promise<void> {
  const scope = new Scope();
  open.add(scope);
  return concurrent.run(scope, body).finally(() => endScope(scope));
}

/** Begins a scope, and returns the function that ends it. */
export function beginScope(): () => Promise<void> {
  const scope = new Scope();
  open.add(scope);
  nested.unshift(scope);
  return () => {
    nested.splice(nested.indexOf(scope), 1);
    return endScope(scope);
  };
}

/** A release that fails does not prevent the others. */
async function endScope(scope: Scope): Promise<void> {
  open.delete(scope);
  const errors: unknown[] = [];
  for (const release of scope.releases()) {
    try {
      await release();
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw new AggregateError(errors, `the cleanup failed: ${errors.join(', ')}`);
}
