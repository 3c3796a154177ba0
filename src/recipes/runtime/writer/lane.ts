import { Chain, type Link } from '../../../base/util/chain.ts';

/** Calls with the same key are applied in order. */
export type Key = string | number | symbol | undefined;

/** What a lane knows of the round that has it. */
interface Owner<Held> {
  readonly lanes: Set<Held>;
  /** Settles when the attempt in progress has ended. */
  readonly attempt: Promise<unknown> | undefined;
  /** A call of the lane was cancelled. */
  cancelled(): void;
}

type LaneCall<Call> = Link<Call> & { readonly key: Key; readonly bytes: number };

const NONE: readonly never[] = [];

/** The pending calls of one key, in order. The calls link to each other, and so do the lanes that wait for a round. */
export class Lane<Call extends LaneCall<Call>> extends Chain<Call> implements Link<Lane<Call>> {
  previous: Lane<Call> | undefined;
  next: Lane<Call> | undefined;
  chain: Chain<Lane<Call>> | undefined;
  round: Owner<Lane<Call>> | undefined;
  /** Whether the lane's next round must be its own, because other sessions write the same znodes. */
  isContended = false;
  /** The wait queue in which the lane takes turns, once it is known which of its reads is contended. */
  turn: string | undefined;
  /** The attempts that had calls in flight when those joined this lane. Its next attempt waits for them. */
  predecessors: readonly Promise<unknown>[] = NONE;

  constructor(readonly key: Key) {
    super();
  }

  /** How many keys the lane adds to a round. */
  get width(): number {
    return 1;
  }

  /** The size of their first calls. */
  get bytes(): number {
    return this.first?.bytes ?? 0;
  }
}

/** The lane of many keys that have one blind call each. It lasts for one round. */
export class CommonLane<Call extends LaneCall<Call>> extends Lane<Call> {
  /** Includes the keys whose calls have left. */
  readonly keys: Key[] = [];
  #bytes = 0;

  constructor() {
    super(undefined);
  }

  override get width(): number {
    return this.keys.length;
  }

  override get bytes(): number {
    return this.#bytes;
  }

  override add(call: Call): void {
    super.add(call);
    this.keys.push(call.key);
    this.#bytes += call.bytes;
  }
}
