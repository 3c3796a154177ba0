import { checkedPath } from '../../../client/session/arguments.ts';
import { entryOf, parentsOf } from '../../../recipes/queues/layout.ts';
import { checkHasTree, PageError } from '../page-error.ts';
import type { PageRequest } from '../page-tree.ts';
import { byRank, type Hit, TextSearch } from '../text-search.ts';
import { Catalogue } from './catalogue.ts';
import { Least } from './least.ts';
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

const searchOf = ({ url }: PageRequest): TextSearch => new TextSearch(url.searchParams.get('text') ?? '');

const queueQueryOf = (parameters: URLSearchParams, mayChange: boolean): QueueQuery => ({
  count: ROWS,
  from: Number(parameters.get('from')) || 0,
  cursors: {
    waiting: cursorIn(parameters, 'waiting', entryOf),
    delayed: cursorIn(parameters, 'delayed', entryOf),
    retrying: cursorIn(parameters, 'retrying', entryOf),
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
    const [reader, search] = [new Reader(host, caller), searchOf(request)];
    const { time, recipes } = await this.#catalogue.find(host);
    const some = async <View>(
      wanted: RecipeKind,
      viewOf: (path: string) => View | Promise<View>,
      sizeOf: (path: string) => number = () => 0,
    ): Promise<Some<View>> => {
      const hits = new Least<Hit & { size: number }>(
        ROWS,
        (a, b) => a.rank - b.rank || b.size - a.size || byRank(a, b),
      );
      for (const [i, { kind, path }] of recipes.entries()) {
        if (kind === wanted && search.matches(path) && caller.canSee(path))
          hits.add({ ...search.hit(path), size: sizeOf(path) });
        if (i % 64 === 0) await reader.pause();
      }
      return { total: hits.total, items: await reader.each(hits.sorted(), ({ name }) => viewOf(name)) };
    };
    const exactFirst = (a: { path: string }, b: { path: string }): number =>
      search.hit(a.path).rank - search.hit(b.path).rank;
    const queues = await some(
      'queue',
      (path) => queueSummaryAt(path, reader),
      (path) => reader.count(parentsOf(path).entries),
    );
    const locks = await reader.each(['election', 'semaphore', 'lock'] as const, (kind) =>
      some(kind, (path) => lockAt(kind, path, BRIEF, reader)),
    );
    return {
      now: reader.now,
      searched: time,
      queues: { ...queues, items: queues.items.toSorted((a, b) => exactFirst(a, b) || b.waiting - a.waiting) },
      schedules: await some('schedule', (path) => scheduleAt(path, BRIEF, reader)),
      locks: {
        total: locks.reduce((sum, { total }) => sum + total, 0),
        items: locks.flatMap(({ items }) => items).sort(exactFirst),
      },
      maps: await some('map', (path) => mapSummaryAt(path, reader)),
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
    if (kind === 'map') return mapAt(path, ROWS, searchOf(request), searchParams, reader);
    if (['lock', 'election', 'semaphore'].includes(kind ?? ''))
      return lockAt(kind as LockView['kind'], path, ROWS, reader);
    throw new PageError(400, 'The parameter kind must be queue, schedule, map, lock, election or semaphore.');
  }
}
