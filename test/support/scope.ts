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
    const releases = (open.includes(this) ? this : currentScope()).#releases[kind];
    releases.add(release);
    return () => void releases.delete(release);
  }

  /** Returns the releases in their order. Processes come first, because they may still write to the directories. */
  releases(): Release[] {
    return [...this.#releases.process, ...this.#releases.directory];
  }
}

/** These scopes have not ended yet. The innermost comes first. */
const open = [new Scope()];

process.on('exit', () => {
  for (const release of open.flatMap((scope) => scope.releases())) release();
});

/** Returns the scope that owns whatever is created now. */
export const currentScope = (): Scope => open[0];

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

/** Begins a scope, and returns the function that ends it. A release that fails does not prevent the others. */
export function beginScope(): () => Promise<void> {
  const scope = new Scope();
  open.unshift(scope);
  return async () => {
    open.splice(open.indexOf(scope), 1);
    const errors: unknown[] = [];
    for (const release of scope.releases()) {
      try {
        await release();
      } catch (error) {
        errors.push(error);
      }
    }
    if (errors.length > 0) throw new AggregateError(errors, `the cleanup failed: ${errors.join(', ')}`);
  };
}
