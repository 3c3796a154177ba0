import type { Chance } from '../../../src/testing/time/chance.ts';

/** How often clients make each kind of call, as weights. */
export interface Mix {
  readonly register: number;
  readonly multi: number;
  readonly ephemeral: number;
  readonly sequential: number;
  readonly container: number;
  readonly ttl: number;
  readonly acl: number;
  readonly read: number;
  readonly syncedRead: number;
  readonly watch: number;
  readonly nodeSync: number;
}

/** The behaviour of a run's clients. Times are in simulated ms, and probabilities range from 0 to 1. */
export interface WorkloadPlan {
  /** Number of clients in each process, including those without a server. */
  readonly clientsPerServer: number;
  /** Shortest and longest pause of a client between two calls. */
  readonly pause: readonly [number, number];
  /** Number of znodes that all clients write, so that conflicts happen. */
  readonly keys: number;
  readonly mix: Mix;
  /** The usual size of data, the size of large data, and how often data is large; bytes. */
  readonly size: number;
  readonly largeSize: number;
  readonly large: number;
  /** The maximum number of pipelined calls, and the probability of pipelining. */
  readonly pipeline: number;
  readonly pipelined: number;
  /**
   * How often a read sets a one-shot watch, and how often a call has a signal that is soon aborted.
   */
  readonly oneShot: number;
  readonly aborted: number;
  /** The minimum and maximum number of calls per session. */
  readonly sessionCalls: readonly [number, number];
  /** How often a client resumes a session that another client has left, instead of opening one. */
  readonly resumed: number;
  /** How often a client leaves its session open for others instead of closing it. */
  readonly left: number;
  /** Shortest and longest session timeout, ticks. */
  readonly timeout: readonly [number, number];
  /** How often a process watches the whole tree through its node. */
  readonly nodeWatch: number;
  /**
   * How often a session over the wire accepts a server without a quorum, and how often it uses only
   * one server.
   */
  readonly readOnly: number;
  readonly oneServer: number;
  /** How often a session over the wire uses one name for all servers. */
  readonly oneName: number;
  /** How often a session in process has the option `transparentFailover`. @default 0 */
  readonly transparentFailover?: number | undefined;
}

/** Draws a plan. */
export function drawPlan(chance: Chance): WorkloadPlan {
  const wire = chance.fork('wire');
  const weight = (): number => chance.pick([0, 1, 1, 2, 5]);
  const mix = {
    register: chance.between(4, 12),
    read: chance.between(2, 8),
    syncedRead: chance.between(1, 6),
    multi: weight(),
  };
  const rest = { ephemeral: weight(), sequential: weight(), container: weight(), ttl: weight(), acl: weight() };
  const slowest = chance.pick([100, 300, 1000]);
  return {
    clientsPerServer: chance.between(1, 3),
    pause: [0, slowest],
    keys: chance.between(1, 5),
    mix: { ...mix, ...rest, watch: weight(), nodeSync: chance.below(2) },
    size: chance.pick([10, 100, 1000]),
    largeSize: chance.pick([5_000, 50_000, 300_000]),
    large: chance.pick([0, 0.005, 0.02]),
    pipeline: chance.pick([2, 5, 20]),
    pipelined: chance.pick([0, 0.05, 0.2]),
    oneShot: chance.pick([0, 0.2, 0.5]),
    aborted: chance.pick([0, 0.02, 0.1]),
    sessionCalls: chance.pick([
      [1, 10],
      [10, 100],
      [100, 1000],
    ]),
    resumed: chance.pick([0, 0.3, 0.8]),
    left: chance.pick([0, 0.2, 0.6]),
    timeout: chance.pick([
      [2, 4],
      [2, 20],
    ]),
    nodeWatch: chance.pick([0, 0.5, 1]),
    readOnly: wire.pick([0, 0.3, 1]),
    oneServer: wire.pick([0, 0.2]),
    oneName: wire.pick([0, 0.5]),
    transparentFailover: chance.fork('transparent failover').pick([0, 0.5, 0.5, 1]),
  };
}
