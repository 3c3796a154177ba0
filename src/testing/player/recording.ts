/** A run as the player shows it. Times are simulated ms. Lists are long, so their items are tuples. */
export interface Recording {
  readonly seed: number;
  readonly digest: string;
  readonly events: number;
  readonly simulatedMs: number;
  /** What went wrong; null if nothing did. */
  readonly failure: string | null;
  /** False if the recorded run differed, because the code under test is not deterministic. */
  readonly isSame: boolean;
  /** The number of earlier trace lines that were dropped. */
  readonly dropped: number;
  readonly lanes: readonly Lane[];
  /** The faults that were injected. */
  readonly faults: readonly (readonly [begin: number, end: number, line: number, text: string])[];
  readonly story: readonly RecordedLine[];
  readonly messages: readonly Message[];
  readonly writes: readonly Write[];
  readonly changes: readonly StateChange[];
  /** Blocked event loops. */
  readonly pauses: readonly (readonly [lane: number, begin: number, end: number])[];
}

/** A server or a client; 0 is the simulation itself, with the network and the faults. */
export interface Lane {
  readonly id: number;
  readonly name: string;
}

export type RecordedLine = readonly [at: number, lane: number, isDetail: 0 | 1, text: string];

/** `arrived` is -1 for a message that was lost, and `line` that of its arrival, or -1. */
export type Message = readonly [from: number, to: number, sent: number, arrived: number, line: number, text: string];

/** A disk write. `isLost` means that a crash came first. */
export type Write = readonly [server: number, begin: number, end: number, isLost: 0 | 1];

/** A server's state from a line of the trace on. */
export type StateChange = readonly [line: number, at: number, server: number, field: Field, value: string];

/** `log` and `tree` are the zxids of the last durable and of the last applied transaction. */
export type Field = 'role' | 'epoch' | 'log' | 'tree';
