/** The memory of one thread, in bytes. */
export interface MemoryUse {
  /** Includes garbage, except right after a full collection. */
  readonly heap: number;
  /** Buffers outside the heap, where a large tree keeps its small znodes. */
  readonly buffers: number;
}

/** What a thread can use before it is ended, in bytes. */
export interface MemoryLimits {
  /** Infinity if the runtime has no such limit. */
  readonly heap: number;
  /** Of the container or the machine. */
  readonly process: number;
  /** The part of `process` that is neither this thread's heap nor its buffers. */
  readonly overhead: number;
  /** How many trees the process has. */
  readonly trees: number;
}

/** Measures the host, for the default of the memory budget. */
export interface MemoryMeter {
  /** `collected` is called soon after each full garbage collection, until `stop`. */
  start(collected: () => void): MemoryLimits;
  stop(): void;
  use(): MemoryUse;
  /** Runs a full garbage collection. */
  collect(): void;
}
