import type { MultiOperation } from '../../api/operations.ts';
import type { QueueStep } from '../queues/transacted.ts';
import type { Key } from '../runtime/writer/lane.ts';
import type { Message } from '../topics/messages.ts';

/** A call, of which only its lane matters here. */
export interface KeyedCall {
  readonly key: Key;
}

/** Calls that succeed or fail together, with what they do. */
export interface CallGroup<Call> {
  readonly calls: Call[];
  /** The operations on maps. The checks come first. */
  readonly operations: MultiOperation[];
  readonly steps: QueueStep[];
  messages?: Message[];
}

/** A member of a disjoint-set forest. The root of a tree is its earliest lane. */
interface LaneGroup<Call> extends CallGroup<Call> {
  readonly index: number;
  parent: LaneGroup<Call> | undefined;
}

interface Owned {
  readonly callers: readonly KeyedCall[];
  readonly operations: readonly MultiOperation[];
}

/** After this many repeated checks the readers of a znode form one group, so that a transaction stays small. */
const MAX_REPEATS = 256;

/**
 * Divides the calls of an attempt into groups that do not depend on each other, each of which becomes a section of the
 * transaction. Calls belong together if they have the same lane, or if one changes a znode that the other uses.
 */
export class CallDivision<Call extends KeyedCall> {
  readonly #calls: readonly Call[];
  readonly #lanes = new Map<Key, LaneGroup<Call>>();
  readonly #checks: Owned[] = [];
  readonly #changes: Owned[] = [];
  readonly #messages: (readonly [KeyedCall, Message])[] = [];
  #repeats = 0;

  constructor(calls: readonly Call[]) {
    this.#calls = calls;
    for (const { key } of calls)
      if (!this.#lanes.has(key))
        this.#lanes.set(key, { calls: [], operations: [], steps: [], index: this.#lanes.size, parent: undefined });
  }

  get hasChanges(): boolean {
    return this.#changes.length > 0 || this.#messages.length > 0;
  }

  /** Each group of these callers gets the operations. */
  check(callers: readonly KeyedCall[], operations: readonly MultiOperation[]): void {
    this.#repeats += callers.length - 1;
    if (this.#repeats > MAX_REPEATS) this.unite(callers);
    this.#checks.push({ callers, operations });
  }

  change(callers: readonly KeyedCall[], operations: readonly MultiOperation[]): void {
    if (operations.length === 0) return;
    this.unite(callers);
    this.#changes.push({ callers, operations });
  }

  publish(caller: KeyedCall, message: Message): void {
    this.#messages.push([caller, message]);
  }

  unite(callers: readonly KeyedCall[]): void {
    for (let i = 1; i < callers.length; i++) {
      const [a, b] = [this.#groupOf(callers[0]), this.#groupOf(callers[i])];
      if (a.index < b.index) b.parent = a;
      else if (a !== b) a.parent = b;
    }
  }

  /** The groups in the order of their first calls. `callers` has the call of each step. */
  finish(steps: readonly QueueStep[], callers: readonly KeyedCall[]): CallGroup<Call>[] {
    if (!this.#areIndependent(steps, callers)) this.unite(callers);
    for (const call of this.#calls) this.#groupOf(call).calls.push(call);
    for (const [i, step] of steps.entries()) this.#groupOf(callers[i]).steps.push(step);
    for (const [caller, message] of this.#messages) (this.#groupOf(caller).messages ??= []).push(message);
    for (const owned of this.#checks) this.#distribute(owned);
    for (const owned of this.#changes) this.#distribute(owned);
    return [...this.#lanes.values()].filter(({ parent }) => parent === undefined);
  }

  /** A put with an id or a limit depends on all earlier steps. Other puts must only keep their order. */
  #areIndependent(steps: readonly QueueStep[], callers: readonly KeyedCall[]): boolean {
    let latest = 0;
    return steps.every((step, i) => {
      if ('claim' in step) return true;
      const before = latest;
      latest = this.#groupOf(callers[i]).index;
      return latest >= before && step.batch.id === undefined && step.queue.limit === Number.POSITIVE_INFINITY;
    });
  }

  #distribute({ callers, operations }: Owned): void {
    for (const caller of callers) {
      const own = this.#groupOf(caller).operations;
      if (own.at(-1) !== operations.at(-1)) own.push(...operations);
    }
  }

  #groupOf({ key }: KeyedCall): LaneGroup<Call> {
    let group = this.#lanes.get(key)!;
    while (group.parent !== undefined) group = group.parent = group.parent.parent ?? group.parent;
    return group;
  }
}
