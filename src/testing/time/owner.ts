/** A process whose events stop with it and wait while it is paused. */
export interface Owner {
  /** 0 for the simulation itself, else the id of a server or of a client's machine. */
  readonly id: number;
  /** Changes when the process dies, which cancels everything scheduled so far. */
  readonly life: number;
  /** Simulated ms before which none of its events happens. */
  readonly pausedUntil: number;
  /** Runs an event in the async context of the process, if it has one. */
  readonly inScope?: ((event: () => void) => void) | undefined;
}
