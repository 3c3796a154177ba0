import { SteadyMap } from '../../base/util/steady-map.ts';

/*
 * The runtime holds all that the recipes of one session share (docs/internals/recipes.md): its lease, its time, its
 * watches, its markers and its writers. A recipe object therefore has no state that must outlive it, and a new object
 * for each call costs no more requests than one for all calls.
 *
 * A kept session has a runtime of its own for what outlasts a session, such as pending writes. Parts are found by their
 * class and created on first use, so this file depends on none of them.
 */
export class Runtime<Source extends object> {
  readonly #source: Source;
  readonly #parts = new Map<object, unknown>();
  readonly #tables = new Map<object, SteadyMap<string, object>>();

  constructor(source: Source) {
    this.#source = source;
  }

  /** The session's only instance of a class. */
  one<Part>(kind: new (source: Source) => Part): Part {
    if (!this.#parts.has(kind)) this.#parts.set(kind, new kind(this.#source));
    return this.#parts.get(kind) as Part;
  }

  /** The session's instances of a class, usually by path. Whoever adds one must delete it when it is unused. */
  all<Part extends object>(kind: { readonly prototype: Part }): SteadyMap<string, Part> {
    return this.#tables.getOrInsertComputed(kind, () => new SteadyMap()) as SteadyMap<string, Part>;
  }
}

/** A runtime is no property of its session, because an application can wrap a session or implement its own. */
const runtimes = new WeakMap<object, Runtime<object>>();

/** Every request calls this and `one`, so both avoid the closure that `getOrInsertComputed` would allocate. */
export function runtimeOf<Source extends object>(source: Source): Runtime<Source> {
  if (!runtimes.has(source)) runtimes.set(source, new Runtime(source));
  return runtimes.get(source) as Runtime<Source>;
}
