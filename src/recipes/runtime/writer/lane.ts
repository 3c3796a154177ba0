/** Calls with the same key are applied in order. */
export type Key = string | number | symbol | undefined;

/** What a lane knows of the round that has it. */
interface Owner {
  /** Settles when the attempt in progress has ended. */
  readonly attempt: Promise<unknown> | undefined;
  /** A call of the lane was cancelled. */
  cancelled(): void;
}

/** The pending calls of one key, in order. */
export class Lane<Call> {
  readonly calls = new Set<Call>();
  /** The call that joined last. */
  last: Call | undefined;
  round: Owner | undefined;
  /** Whether the lane's next round must be its own, because other sessions write the same znodes. */
  isContended = false;
  /** The wait queue in which the lane takes turns, once it is known which of its reads is contended. */
  turn: string | undefined;
  /** The attempts that had calls in flight when those joined this lane. Its next attempt waits for them. */
  predecessors: Promise<unknown>[] = [];

  constructor(readonly key: Key) {}

  get first(): Call | undefined {
    return this.calls.values().next().value;
  }
}
