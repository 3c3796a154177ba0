import { detached } from '../../base/util/detached.ts';
import { SteadyMap } from '../../base/util/steady-map.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { TaskPool } from '../../io/async/task-pool.ts';
import { abortable } from '../../io/async/waits.ts';
import type { CallOwner } from '../runtime/writer/write-call.ts';
import { type CopyTerms, MapCopy, type MapSource, writesThrough } from './map-copy.ts';

/** The most copies of one path that load at a time. A session has read all the data of one before its memory is checked. */
const MAX_LOADS = 8;

/** The copies of one path. */
class Copies extends Set<MapCopy> {
  readonly loads = new TaskPool(MAX_LOADS);
}

/** One open map's use of a copy. The map and its pending writes refer to it. */
export interface CopyUse<T, Input> extends CallOwner {
  readonly copy: MapCopy<T, Input>;
  /** Whether the copy was made for it. */
  readonly isFirst: boolean;
}

type AnyUse = CopyUse<unknown, never>;

/** The copies that the maps of a node or a session use, by path. Opens with the same terms share one. */
export class OpenMaps {
  readonly #source: MapSource;
  readonly #paths = new SteadyMap<string, Copies>();
  /**
   * Closes the copy of a map that was dropped without a listener or a close, because each copy decodes every write. The
   * last copy of a path stays, and deletes its expired keys.
   */
  readonly #forgotten = new FinalizationRegistry<MapCopy>((copy) => {
    if (copy.users > 1 || this.#paths.get(copy.terms.path)!.size > 1) void this.#leave(copy);
  });

  constructor(source: MapSource) {
    this.#source = source;
  }

  /** Whether a map of this path is open or loading. */
  has(path: string): boolean {
    return this.#paths.has(path);
  }

  /** Resolves when the copy has every entry that was committed before the call. */
  async open<T, Input>(terms: CopyTerms<T, Input>, signal: AbortSignal): Promise<CopyUse<T, Input>> {
    const use = (this.#join(terms) ?? (await this.#whenLoadable(terms, signal))) as CopyUse<T, Input>;
    try {
      await use.copy.opened(use.isFirst, signal);
    } catch (error) {
      await this.close(use);
      throw error;
    }
    // A simulation, which measures no memory, must not depend on the garbage collector.
    if (internalsOf(writesThrough(this.#source)).account?.memory) this.#forgotten.register(use, use.copy, use);
    return use;
  }

  /** Must be called only once for each use. */
  close(use: AnyUse): Promise<void> | undefined {
    this.#forgotten.unregister(use);
    return this.#leave(use.copy);
  }

  #leave(copy: MapCopy): Promise<void> | undefined {
    if (--copy.users > 0) return undefined;
    const { path } = copy.terms;
    const copies = this.#paths.get(path)!;
    copies.delete(copy);
    if (copies.size === 0) this.#paths.delete(path);
    return copy.close();
  }

  #join(terms: CopyTerms<unknown, never>): AnyUse | undefined {
    for (const copy of this.#paths.get(terms.path) ?? []) if (copy.suits(terms)) return useOf(copy, false);
    return undefined;
  }

  #whenLoadable(terms: CopyTerms<unknown, never>, signal: AbortSignal): Promise<AnyUse> {
    const copiesNow = (): Copies => this.#paths.getOrInsertComputed(terms.path, () => new Copies());
    return abortable<AnyUse>(signal, (resolve, reject) => {
      const load = async (): Promise<void> => {
        if (signal.aborted) return;
        const shared = this.#join(terms);
        if (shared !== undefined) return resolve(shared);
        const [copy, copies] = [new MapCopy(this.#source, terms), copiesNow()];
        copies.add(copy);
        copy.parts.contents.memory.copies = () => copies.size;
        resolve(useOf(copy, true));
        await copy.load();
      };
      // The copy works for all its maps, so it has the async context of none.
      detached(() => copiesNow().loads.add(() => load().catch(reject)));
      return () => {};
    });
  }
}

function useOf(copy: MapCopy, isFirst: boolean): AnyUse {
  copy.users++;
  return { copy, isFirst, pending: 0 };
}
