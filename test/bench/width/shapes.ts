import { once } from 'node:events';
import type { Session } from 'zab-ensemble';
import { type Codec, json, Queue, SharedMap } from 'zab-ensemble/recipes';
import { eventually } from '../../support/waiting.ts';
import type { Stage } from './stage.ts';

/* The data, the states and the loops that the cases share. */

export const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

/** Starts all calls at once. */
export const all = <T>(count: number, call: (i: number) => T): Promise<Awaited<T>[]> =>
  Promise.all(range(count).map(call));

/** Awaits the calls in batches, as the manual advises for a bulk load. */
export async function inBatches(count: number, call: (i: number) => unknown, batch = 1000): Promise<void> {
  for (let from = 0; from < count; from += batch) await all(Math.min(batch, count - from), (i) => call(from + i));
}

export async function countOf(items: Iterable<unknown> | AsyncIterable<unknown>): Promise<number> {
  let count = 0;
  for await (const _ of items) count++;
  return count;
}

export const nothing = (): void => {};

export const untilAborted = async ({ signal }: { signal: AbortSignal }): Promise<unknown> =>
  signal.aborted || once(signal, 'abort');

/** Lets a case wait for the calls of a handler or a listener without polling, whose CPU time would count. */
export class Arrivals {
  #left = 0;
  #resolve = nothing;

  readonly arrive = (): void => {
    if (--this.#left === 0) this.#resolve();
  };

  /** Calls `cause`, and resolves after `count` arrivals. */
  async after(count: number, cause: () => unknown): Promise<void> {
    this.#left = count;
    await Promise.all([new Promise<void>((resolve) => (this.#resolve = resolve)), cause()]);
  }
}

export const user = (id: number): object => ({ id, name: `user ${id}`, isActive: true });

export const NOT_ASCII = 'größe 商品 😀';

/** Returns JSON of about that many KB. */
export const document = (kilobytes: number, word = 'item'): { rows: object[] } => ({
  rows: range(13 * kilobytes).map((id) => ({
    id,
    name: `${word} ${id}`,
    tags: ['a', 'b'],
    price: { net: id, tax: 19 },
  })),
});

/** Creates the children `key-0` and so on, which a map reads as its entries. */
export async function fill(
  { session, path }: Pick<Stage, 'session' | 'path'>,
  count: number,
  data = (i: number): string => JSON.stringify(user(i)),
): Promise<void> {
  await session.createPath(path);
  for (let from = 0; from < count; from += 1000) {
    const keys = range(Math.min(1000, count - from)).map((i) => from + i);
    await session.multi(keys.map((i) => ({ type: 'create', path: `${path}/key-${i}`, data: data(i) })));
  }
}

export const untilChildren = ({ node }: Stage, path: string, count: number): Promise<unknown> =>
  eventually(`${count} children of ${path}`, () => node.tree.exists(path)?.numChildren === count, { interval: 10 });

export const openMap = async <T>(stage: Stage, codec: Codec<T>, path = stage.path): Promise<SharedMap<T>> =>
  stage.own(await SharedMap.open(stage.source, path, { codec }));

export const queueOf = ({ session, path }: { session: Session; path: string }): Queue<unknown> =>
  new Queue(session, path, { codec: json() }).on('failed', nothing).on('deadLetter', nothing);

/** Returns the stage's queue with `count` elements. */
export async function backlog(stage: Stage, count: number, options: { delay?: number } = {}): Promise<Queue<unknown>> {
  const queue = queueOf(stage);
  for (let from = 0; from < count; from += 500)
    await queue.putAll(range(Math.min(500, count - from)).map(user), options);
  return queue;
}
