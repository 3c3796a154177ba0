import { checkedPath } from '../../../client/session/arguments.ts';
import { parentsOf } from '../../../recipes/queues/layout.ts';
import { checkHasTree, PageError } from '../page-error.ts';
import type { PageRequest } from '../page-tree.ts';
import { Catalogue } from './catalogue.ts';
import { lockAt } from './locks.ts';
import { mapAt, mapSummaryAt } from './maps.ts';
import { cursorIn } from './paging.ts';
import { type QueueQuery, queueAt, queueSummaryAt } from './queues.ts';
import { Reader } from './reader.ts';
import { scheduleAt } from './schedules.ts';
import type { LockView, RecipeKind, RecipeList, RecipeView, Some } from './views.ts';

/** The most rows of one list. */
const ROWS = 100;
/** In the list of all recipes: the contenders of a lock, or the runs of a schedule. */
const BRIEF = 3;

const textOf = ({ url }: PageRequest): string => (url.searchParams.get('text') ?? '').toLowerCase();

const queueQueryOf = (parameters: URLSearchParams, mayChange: boolean): QueueQuery => ({
  count: ROWS,
  from: Number(parameters.get('from')) || 0,
  cursors: {
    waiting: cursorIn(parameters, 'waiting'),
    delayed: cursorIn(parameters, 'delayed'),
    retrying: cursorIn(parameters, 'retrying'),
  },
  find: parameters.get('find'),
  mayChange,
});

/** The page's API for the application's recipes. The caller sees what the client port would return to it. */
export class PageRecipes {
  readonly #catalogue = new Catalogue();
  readonly #allowsChanges: boolean;

  constructor(allowsChanges: boolean) {
    this.#allowsChanges = allowsChanges;
  }

  /** The recipes whose path contains the text. */
  async list(request: PageRequest): Promise<RecipeList> {
    const { host, caller } = request;
    checkHasTree(host);
    const [reader, text] = [new Reader(host, caller), textOf(request)];
    const { time, recipes } = await this.#catalogue.find(host);
    const paths: Record<RecipeKind, string[]> = {
      queue: [],
      schedule: [],
      lock: [],
      election: [],
      semaphore: [],
      map: [],
    };
    await reader.each(recipes, ({ kind, path }) => {
      if (path.toLowerCase().includes(text) && caller.canSee(path)) paths[kind].push(path);
    });
    const some = async <View>(
      all: readonly string[],
      viewOf: (path: string) => View | Promise<View>,
    ): Promise<Some<View>> => ({
      total: all.length,
      items: await reader.each(all.slice(0, ROWS).sort(), viewOf),
    });
    const sizes = await reader.each(paths.queue, (path) => ({ path, size: reader.count(parentsOf(path).entries) }));
    const longest = sizes.sort((a, b) => b.size - a.size).map(({ path }) => path);
    const queues = await some(longest, (path) => queueSummaryAt(path, reader));
    const locks = await reader.each(['election', 'semaphore', 'lock'] as const, (kind) =>
      some(paths[kind], (path) => lockAt(kind, path, BRIEF, reader)),
    );
    return {
      now: reader.now,
      searched: time,
      queues: { ...queues, items: queues.items.toSorted((a, b) => b.waiting - a.waiting) },
      schedules: await some(paths.schedule, (path) => scheduleAt(path, BRIEF, reader)),
      locks: { total: locks.reduce((sum, { total }) => sum + total, 0), items: locks.flatMap(({ items }) => items) },
      maps: await some(paths.map, (path) => mapSummaryAt(path, reader)),
    };
  }

  async recipe(request: PageRequest): Promise<RecipeView & { readonly now: number }> {
    const { host, caller } = request;
    checkHasTree(host);
    const path = checkedPath(request.url.searchParams.get('path') || '/');
    if (!caller.canSee(path)) throw new PageError(403, 'The ACL does not permit this with these credentials.');
    const reader = new Reader(host, caller);
    return { ...(await this.#view(path, request, reader)), now: reader.now };
  }

  #view(path: string, request: PageRequest, reader: Reader): Promise<RecipeView> {
    const { searchParams } = request.url;
    const kind = searchParams.get('kind');
    if (kind === 'queue') return queueAt(path, queueQueryOf(searchParams, this.#allowsChanges), reader);
    if (kind === 'schedule') return scheduleAt(path, 2 * ROWS, reader);
    if (kind === 'map') return mapAt(path, ROWS, textOf(request), reader);
    if (['lock', 'election', 'semaphore'].includes(kind ?? ''))
      return lockAt(kind as LockView['kind'], path, ROWS, reader);
    throw new PageError(400, 'The parameter kind must be queue, schedule, map, lock, election or semaphore.');
  }
}
