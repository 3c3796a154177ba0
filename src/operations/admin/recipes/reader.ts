import { Perms } from '../../../base/model/codes.ts';
import type { Stat } from '../../../base/model/records.ts';
import { split } from '../../../recipes/runtime/znodes/own-znode.ts';
import type { ServiceHost } from '../../../server/node/service.ts';
import { pathProblem } from '../../../tree/paths.ts';
import type { ZnodeData } from '../../../tree/znode-data.ts';
import type { Caller } from '../caller.ts';
import { TimeSlice } from '../pacing.ts';
import { Least } from './least.ts';
import type { Excerpt, Some } from './views.ts';

const EXCERPT_BYTES = 300;

/** Reads the tree with a caller's rights, or with all, and yields to the replica. What is hidden counts as missing. */
export class Reader {
  readonly #host: ServiceHost;
  readonly #caller: Caller | undefined;
  readonly #slice: TimeSlice;

  constructor(host: ServiceHost, caller?: Caller) {
    this.#host = host;
    this.#caller = caller;
    this.#slice = new TimeSlice(host.clock);
  }

  get now(): number {
    return this.#host.clock.wall();
  }

  stat(path: string): Stat | undefined {
    return this.#mayRead(path) ? this.#host.node.tree.exists(path) : undefined;
  }

  data(path: string): ZnodeData | undefined {
    return this.#mayRead(path) ? this.#host.node.tree.getData(path) : undefined;
  }

  /** As {@link Caller.canSee}. */
  canSee(path: string): boolean {
    return pathProblem(path) === null && (this.#caller?.canSee(path) ?? true);
  }

  /** Whether the caller would find the znode by listing its ancestors. Its own ACL does not matter. */
  isListed(path: string): boolean {
    return this.canSee(split(path)[0]) && this.#host.node.tree.exists(path) !== undefined;
  }

  count(parent: string): number {
    return this.stat(parent)?.numChildren ?? 0;
  }

  /** Visits the children of a znode until `visit` returns false. Their order differs between replicas. */
  async children(parent: string, visit: (name: string, children: number, ctime: number) => unknown): Promise<void> {
    if (!this.#mayRead(parent)) return;
    let steps = 0;
    for (const [name, children, ctime] of this.#host.eachChild(parent)) {
      if (visit(name, children, ctime) === false) return;
      if (++steps % 64 === 0 && this.#slice.isDue) await this.#slice.take();
    }
  }

  /** The `count` least of the children for which `itemOf` returns something. */
  async least<Item>(
    parent: string,
    count: number,
    itemOf: (name: string, ctime: number) => Item | undefined,
    compare: (a: Item, b: Item) => number,
  ): Promise<Some<Item>> {
    const least = new Least(count, compare);
    await this.children(parent, (name, _, ctime) => {
      const item = itemOf(name, ctime);
      if (item !== undefined) least.add(item);
    });
    return { total: least.total, items: least.sorted() };
  }

  /** Maps items, and yields between them. */
  async each<Item, View>(items: readonly Item[], viewOf: (item: Item) => View | Promise<View>): Promise<View[]> {
    const views: View[] = [];
    for (const item of items) {
      views.push(await viewOf(item));
      await this.pause();
    }
    return views;
  }

  async pause(): Promise<void> {
    if (this.#slice.isDue) await this.#slice.take();
  }

  #mayRead(path: string): boolean {
    return pathProblem(path) === null && (this.#caller?.permitsAt(path, Perms.READ) ?? this.#caller === undefined);
  }
}

export function excerptOf(znode: Pick<ZnodeData, 'data'> | undefined): Excerpt | null {
  if (znode === undefined) return null;
  const data = znode.data ?? new Uint8Array();
  const start = data.subarray(0, EXCERPT_BYTES);
  const text = new TextDecoder().decode(start, { stream: true });
  const isBinary = /[^\P{Cc}\s]|\ufffd/u.test(text);
  const hex = (): string => Array.from(start, (byte) => byte.toString(16).padStart(2, '0')).join(' ');
  return { text: isBinary ? hex() : text, isBinary, bytes: data.length };
}
