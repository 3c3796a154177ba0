import { compareZxid, type Session } from 'zab-ensemble';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import type { Operator } from './operator.ts';

type Zxid = Session['id'];
type Tree = ReturnType<Simulator['treeOf']>;

const FOLDERS = ['entries', 'delayed', 'set-aside'] as const;

/** An element as the ensemble has committed it. */
interface Element {
  readonly folder: (typeof FOLDERS)[number];
  readonly name: string;
  readonly value: string;
  readonly put: Zxid;
  /** Since when no consumer has it; null while one has it. */
  free: Zxid | null;
}

export interface HistoryRules {
  readonly path: string;
  readonly limit: number;
  /** Whether the queue has a single consumer, which must skip no element. */
  readonly isOrdered?: boolean;
  /** The znode that is made together with the removal of an element. */
  readonly effectOf: (value: string) => string;
  /** Who may delete elements without their effects. */
  readonly operator?: Operator;
}

/**
 * Judges a queue by what the ensemble has committed. Each transaction is looked at on the first
 * server that applies it. No two elements may have the same value.
 */
export class QueueHistory {
  readonly #sim: Simulator;
  readonly #rules: HistoryRules;
  readonly #elements = new Map<string, Element>();
  /** When each element was put, ms of simulated time. */
  readonly #putAt = new Map<string, number>();
  readonly #done = new Set<string>();
  #last: Zxid | undefined;
  /** The last transaction that has removed an element. */
  #lastRemoval: Zxid | undefined;
  #breach: string | undefined;

  constructor(sim: Simulator, rules: HistoryRules) {
    this.#sim = sim;
    this.#rules = rules;
    sim.addProbe({ applied: (_server, _txn, tree) => this.#follow(tree) });
    sim.always('Queue', () => {
      if (this.#breach !== undefined) throw new Error(`${this.#breach} (${sim.now} ms)`);
      return true;
    });
  }

  /** An acknowledged element must have been in the queue. */
  acknowledged(value: string): void {
    if (!this.#putAt.has(value) && !this.#wasDeleted(value))
      this.#fail(`NoLoss: ${value} was acknowledged, and was never there`);
  }

  /** An element must not be delivered after its removal. */
  delivered(value: string): void {
    if (this.#done.has(value) && !this.#wasDeleted(value))
      this.#fail(`Removed: ${value} is delivered after its removal`);
  }

  /** Whether an element that consumers can use was put more than `ms` ago. */
  hasOlderThan(ms: number): boolean {
    const { now } = this.#sim;
    return [...this.#elements.values()].some(
      ({ folder, value }) => folder !== 'set-aside' && now - this.#putAt.get(value)! > ms,
    );
  }

  /** The elements that were set aside. */
  get setAside(): string[] {
    return [...this.#elements.values()].filter(({ folder }) => folder === 'set-aside').map(({ value }) => value);
  }

  #wasDeleted(value: string): boolean {
    return this.#rules.operator?.hasDeleted(({ label }) => label === value) === true;
  }

  #fail(breach: string): void {
    this.#breach ??= breach;
  }

  #follow(tree: Tree): void {
    const { lastZxid } = tree;
    if (this.#last !== undefined && compareZxid(lastZxid, this.#last) <= 0) return;
    this.#last = lastZxid;
    const { path, limit } = this.#rules;
    const there = new Set<string>();
    const added: Element[] = [];
    for (const folder of FOLDERS) {
      for (const name of tree.getChildren(`${path}/${folder}`) ?? []) {
        if (!/^(entry|due)-/.test(name)) continue;
        const key = `${path}/${folder}/${name}`;
        there.add(key);
        if (!this.#elements.has(key)) added.push(elementAt(tree, folder, name, key));
      }
    }
    for (const [key, element] of this.#elements) {
      if (there.has(key)) continue;
      this.#elements.delete(key);
      if (!added.some(({ value }) => value === element.value)) this.#removed(tree, element);
    }
    for (const element of added) this.#added(element);
    const count = [...this.#elements.values()].filter(({ folder }) => folder !== 'set-aside').length;
    if (count > limit) this.#fail(`Limit: there are ${count} elements instead of ${limit}`);
    const taken = new Set(tree.getChildren(`${path}/taken`) ?? []);
    const claimed: Element[] = [];
    for (const element of this.#elements.values()) {
      const isTaken = element.folder === 'entries' && taken.has(element.name);
      if (isTaken && element.free !== null) claimed.push(element);
      element.free = isTaken ? null : (element.free ?? lastZxid);
    }
    if (this.#rules.isOrdered) for (const element of claimed) this.#checkOrder(element);
  }

  #added(element: Element): void {
    const { value, folder, name } = element;
    const isTwice = [...this.#elements.values()].some((other) => other.value === value);
    if (isTwice || this.#done.has(value)) this.#fail(`PutOnce: ${value} is there again as ${name}`);
    if (!this.#putAt.has(value)) this.#putAt.set(value, this.#sim.now);
    this.#elements.set(`${this.#rules.path}/${folder}/${name}`, element);
  }

  #removed(tree: Tree, { value }: Element): void {
    this.#done.add(value);
    this.#lastRemoval = tree.lastZxid;
    if (tree.exists(this.#rules.effectOf(value)) === undefined && !this.#wasDeleted(value))
      this.#fail(`Effect: ${value} is gone without its effect`);
  }

  #checkOrder(element: Element): void {
    const mustGoFirst = ({ folder, name, free }: Element): boolean =>
      folder === 'entries' && name < element.name && free !== null && this.#wasSeen(free, element.put);
    const before = [...this.#elements.values()].filter(mustGoFirst).map(({ name }) => name);
    if (before.length > 0) this.#fail(`Order: ${element.name} is taken before ${before}`);
  }

  /**
   * A consumer looks for elements when it has finished the last one, and when it has seen the one
   * that it takes.
   */
  #wasSeen(free: Zxid, put: Zxid): boolean {
    return compareZxid(free, put) < 0 || (this.#lastRemoval !== undefined && compareZxid(free, this.#lastRemoval) < 0);
  }
}

function elementAt(tree: Tree, folder: Element['folder'], name: string, path: string): Element {
  const znode = tree.getData(path)!;
  return { folder, name, value: znode.text(), put: znode.stat.czxid, free: znode.stat.czxid };
}
