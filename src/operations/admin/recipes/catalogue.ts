import { SCHEDULE } from '../../../base/model/recipe-names.ts';
import { MapLayout } from '../../../recipes/map/layout.ts';
import { parentsOf } from '../../../recipes/queues/layout.ts';
import { childPath, split } from '../../../recipes/runtime/znodes/own-znode.ts';
import { electionPath, historyPath, lastPath } from '../../../recipes/schedules/run-log.ts';
import type { ServiceHost } from '../../../server/node/service.ts';
import { BACKUPS_PATH } from '../../../tree/paths.ts';
import { contentionOf } from './locks.ts';
import { Reader } from './reader.ts';
import type { RecipeKind } from './views.ts';

/** A search is reused for this many times its duration, which bounds its share of the thread in a large tree. */
const REUSE = 20;

export interface Found {
  readonly time: number;
  readonly recipes: readonly { readonly kind: RecipeKind; readonly path: string }[];
}

/** Finds the recipes in the tree by their layouts, regardless of ACLs. */
export class Catalogue {
  #search: Promise<Found> | undefined;
  #freshUntil = Number.POSITIVE_INFINITY;

  find(host: ServiceHost): Promise<Found> {
    const begin = host.clock.now();
    if (this.#search !== undefined && begin < this.#freshUntil) return this.#search;
    this.#freshUntil = Number.POSITIVE_INFINITY;
    this.#search = search(new Reader(host)).finally(() => {
      const duration = host.clock.now() - begin;
      // A small tree is always searched again.
      this.#freshUntil = duration < 50 ? 0 : host.clock.now() + REUSE * duration;
    });
    return this.#search;
  }
}

/** A recipe whose children have fixed names, with those of them that contain no further recipes. */
export function structureAt(path: string, reader: Reader): { kind: RecipeKind; own?: readonly string[] } | undefined {
  const has = (at: string): boolean => reader.stat(at) !== undefined;
  if (has(new MapLayout(path).internal)) return { kind: 'map' };
  const queue = parentsOf(path);
  if ([queue.entries, queue.taken, queue.delayed, queue.marks, queue.consumers].filter(has).length > 1)
    return { kind: 'queue', own: Object.values(queue) };
  const schedule = [electionPath(path), lastPath(path), historyPath(path), childPath(path, SCHEDULE.clocks)];
  return schedule.filter(has).length > 1 ? { kind: 'schedule', own: schedule } : undefined;
}

async function search(reader: Reader): Promise<Found> {
  const time = reader.now;
  const recipes: Found['recipes'][number][] = [];
  for (const parents = ['/']; parents.length > 0; await reader.pause()) {
    const path = parents.pop()!;
    // After an upgrade nobody runs this schedule, so it would be overdue for ever.
    if (path === BACKUPS_PATH) continue;
    const { kind: structure, own = [] } = structureAt(path, reader) ?? {};
    let kind = structure;
    if (structure !== 'map')
      await reader.children(path, (name, children) => {
        if (children === 0) kind ??= contentionOf(name)?.kind;
        else if (!own.includes(childPath(path, name))) parents.push(childPath(path, name));
      });
    // A semaphore has its leases and its waiters in two children.
    const [parent, name] = split(path);
    if (kind === 'semaphore') recipes.push({ kind, path: parent });
    else if (kind !== undefined && !(name === 'locks' && reader.count(childPath(parent, 'leases')) > 0))
      recipes.push({ kind, path });
  }
  return { time, recipes };
}
