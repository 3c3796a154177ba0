/** One operation of a concurrent history. */
export interface Operation<S> {
  /** For reports. */
  readonly name: string;
  /** The position of the invocation in the order of all invocations and responses. */
  readonly called: number;
  /**
   * The position of the response; Infinity if the outcome is unknown. Such an operation can take effect at any time
   * after its invocation, or never.
   */
  readonly returned: number;
  /**
   * Returns the state after the operation, or undefined if the operation cannot have its result in
   * `state`. Must not change `state`.
   */
  step(state: S): S | undefined;
}

/** A sequential specification of the object that the operations act on. */
export interface SequentialModel<S> {
  readonly initial: S;
  /** A string that is equal if and only if the states are equal. */
  key(state: S): string;
}

/**
 * The result of {@link checkLinearizable}. `undecided` means that the search reached its bound. `violated` names the
 * operation that the longest valid order could not include.
 */
export type Verdict =
  | { readonly kind: 'linearizable' }
  | { readonly kind: 'undecided' }
  | { readonly kind: 'violated'; readonly at: string; readonly state: string };

/**
 * Searches for a linearization: an order of the operations that explains all results, and in which an operation that
 * returned before another was invoked comes first. This is Wing and Gong's search with Lowe's memoization. Operations
 * with an unknown outcome are tried last, and an attempt is pruned if an earlier one failed that differs only in having
 * used fewer of them.
 *
 * @param maxSteps the maximum number of operations to try
 */
export function checkLinearizable<S>(
  model: SequentialModel<S>,
  operations: readonly Operation<S>[],
  maxSteps: number,
): Verdict {
  return new Search(model, operations).run(maxSteps);
}

interface Frame<S> {
  readonly state: S;
  /** Operations that can be next. `at` is the index of the one that is being tried. */
  readonly candidates: readonly number[];
  at: number;
}

class Search<S> {
  readonly #model: SequentialModel<S>;
  /** Operations with known outcome, then the others, each in the order of the calls. */
  readonly #operations: readonly Operation<S>[];
  readonly #known: number;
  readonly #done: boolean[];
  /** All operations with known outcome before this index are done. */
  #first = 0;
  #doneKnown = 0;
  /**
   * For each progress and state, the sets of operations with unknown outcome that were used there.
   */
  readonly #tried = new Map<string, boolean[][]>();
  #steps = 0;
  #longest = -1;
  #stuck = { at: '', state: '' };

  constructor(model: SequentialModel<S>, operations: readonly Operation<S>[]) {
    this.#model = model;
    const byCall = (a: Operation<S>, b: Operation<S>): number => a.called - b.called;
    const known = operations.filter((o) => o.returned !== Number.POSITIVE_INFINITY).sort(byCall);
    const unknown = operations.filter((o) => o.returned === Number.POSITIVE_INFINITY).sort(byCall);
    this.#operations = [...known, ...unknown];
    this.#known = known.length;
    this.#done = this.#operations.map(() => false);
  }

  run(maxSteps: number): Verdict {
    const stack: Frame<S>[] = [this.#frame(this.#model.initial)];
    while (this.#doneKnown < this.#known) {
      if (this.#steps > maxSteps) return { kind: 'undecided' };
      const frame = stack.at(-1);
      if (frame === undefined) return { kind: 'violated', ...this.#stuck };
      const next = this.#tryNext(frame);
      if (next === undefined) {
        stack.pop();
        const before = stack.at(-1);
        if (before !== undefined) this.#undo(before.candidates[before.at]);
        continue;
      }
      stack.push(this.#frame(next));
    }
    return { kind: 'linearizable' };
  }

  /** Tries the next candidates of the frame until one leads to a new state. */
  #tryNext(frame: Frame<S>): S | undefined {
    while (++frame.at < frame.candidates.length) {
      this.#steps++;
      const candidate = frame.candidates[frame.at];
      const next = this.#operations[candidate].step(frame.state);
      if (next === undefined) continue;
      this.#do(candidate);
      if (this.#isNew(next)) return next;
      this.#undo(candidate);
    }
    return undefined;
  }

  #frame(state: S): Frame<S> {
    const { candidates, limit } = this.#candidates();
    if (this.#doneKnown > this.#longest && candidates.length > 0) {
      this.#longest = this.#doneKnown;
      const blocking = candidates.find((i) => this.#operations[i].returned === limit);
      this.#stuck = {
        at: blocking === undefined ? '' : this.#operations[blocking].name,
        state: this.#model.key(state),
      };
    }
    return { state, candidates, at: -1 };
  }

  /** The pending operations that were called before the first answer of any pending one. */
  #candidates(): { candidates: number[]; limit: number } {
    const operations = this.#operations;
    const candidates: number[] = [];
    let limit = Number.POSITIVE_INFINITY;
    for (let i = this.#first; i < this.#known && operations[i].called < limit; i++) {
      if (this.#done[i]) continue;
      candidates.push(i);
      limit = Math.min(limit, operations[i].returned);
    }
    const possible = candidates.filter((i) => operations[i].called < limit);
    // Try operations in the order of their answers, because they most likely took effect in that
    // order.
    possible.sort((a, b) => operations[a].returned - operations[b].returned);
    for (let i = this.#known; i < operations.length && operations[i].called < limit; i++)
      if (!this.#done[i]) possible.push(i);
    return { candidates: possible, limit };
  }

  #do(index: number): void {
    this.#done[index] = true;
    if (index >= this.#known) return;
    this.#doneKnown++;
    while (this.#first < this.#known && this.#done[this.#first]) this.#first++;
  }

  #undo(index: number): void {
    this.#done[index] = false;
    if (index >= this.#known) return;
    this.#doneKnown--;
    this.#first = Math.min(this.#first, index);
  }

  #isNew(state: S): boolean {
    const beyond: number[] = [];
    for (let i = this.#first + 1, left = this.#doneKnown - this.#first; left > 0; i++) {
      if (!this.#done[i]) continue;
      beyond.push(i);
      left--;
    }
    const key = `${this.#first}:${beyond}:${this.#model.key(state)}`;
    const used = this.#done.slice(this.#known);
    const tried = this.#tried.get(key);
    if (tried === undefined) {
      this.#tried.set(key, [used]);
      return true;
    }
    if (tried.some((set) => set.every((was, i) => !was || used[i]))) return false;
    tried.push(used);
    return true;
  }
}
