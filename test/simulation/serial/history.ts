/* A history is what the callers of the recipes have asked for and seen. It knows nothing of znodes. */

/** A step on a key of a map, on a value or on a counter. Null stands for a missing key. `work` names who makes it. */
export type KeyStep = { readonly on: string; readonly work?: string } & (
  | { readonly op: 'get'; readonly value: string | null }
  /** A local read after a sync. It hides an expired key, but cannot delete it. */
  | { readonly op: 'peek'; readonly value: string | null }
  | { readonly op: 'has'; readonly result: boolean }
  /** A compare-and-set has found another version than the one that had this value. */
  | { readonly op: 'differs'; readonly value: string | null }
  | { readonly op: 'set'; readonly value: string; readonly ttl?: number; readonly keepTtl?: boolean }
  | { readonly op: 'expire'; readonly ttl: number }
  | { readonly op: 'delete' }
  /** The work is lost, as far as this key is concerned. */
  | { readonly op: 'lose' }
  /** Whether the rule for late work has let it replace or delete the key. */
  | { readonly op: 'may'; readonly result: boolean }
  | { readonly op: 'add'; readonly amount: number; readonly ttl?: number; readonly keepTtl?: boolean }
);

export interface Put {
  readonly value: string;
  readonly priority?: number;
  readonly id?: string;
  readonly keepId?: number;
  readonly orderingKey?: string;
}

/** A step on a queue. `result` is absent if the caller has not learnt it. A `hold` names one delivery. */
export type QueueStep = { readonly on: string } & (
  | ({ readonly op: 'put'; readonly result?: boolean } & Put)
  | { readonly op: 'remove' | 'retry'; readonly id: string; readonly result?: boolean }
  | { readonly op: 'runNow' | 'setAsideById'; readonly id: string; readonly result?: string }
  /** `id` is that of the first element, if the call has learnt one. */
  | { readonly op: 'inspect'; readonly orderingKey: string; readonly size: number; readonly id?: string }
  | { readonly op: 'take'; readonly value: string; readonly hold: string; readonly inOrder: boolean }
  | { readonly op: 'empty' }
  /** `postpone` is a release with a delay. */
  | { readonly op: 'holds' | 'done' | 'release' | 'postpone' | 'setAside'; readonly hold: string }
  /** Nothing is left but these dead letters. */
  | { readonly op: 'drained'; readonly values: readonly string[] }
);

/** The step `throw` ends a function, and takes its writes back. */
export type Step = KeyStep | QueueStep | { readonly op: 'throw'; readonly on?: undefined };

export interface Call {
  /** The instance that has made the call. */
  readonly who: string;
  readonly name: string;
  /** Positions among all starts and ends. The start identifies the call. An `unknown` call ends at Infinity. */
  readonly start: number;
  readonly end: number;
  /** The same in simulated ms. */
  readonly startedAt: number;
  readonly endedAt: number;
  readonly outcome: 'done' | 'not-done' | 'unknown';
  /** What the call did if it happened. An `unknown` call has one alternative for each run of its function. */
  readonly runs: readonly (readonly Step[])[];
  /** This step must be possible if the call changes anything. */
  readonly fence?: Step;
  /** An instance's calls in one lane take effect in the order of their starts. */
  readonly lane?: string;
}

/** The ensemble's time can step by `ms` at some moment between `from` and `to`. */
export interface ClockStep {
  readonly from: number;
  readonly to: number;
  readonly ms: number;
}

export interface History {
  /** In the order of their starts. */
  readonly calls: readonly Call[];
  readonly clockSteps: readonly ClockStep[];
}

/** The keys and queues that a call uses. Calls that share none commute. */
export const subjectsOf = ({ runs, fence }: Call): string[] => [
  ...new Set([...runs.flat(), fence].flatMap((step) => step?.on ?? [])),
];

export const isAheadInLane = (a: Call, b: Call): boolean =>
  a.lane !== undefined && a.lane === b.lane && a.who === b.who && a.start < b.start;
