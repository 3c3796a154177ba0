import type { Through } from './server.ts';
import { fill } from './shapes.ts';
import type { Stage } from './stage.ts';

/** One line of the table: a feature at the size n. */
export interface Case {
  /** Says what n is. A name that ends in "each" or "per KB" has its time divided by n, so no time should grow. */
  readonly name: string;
  readonly through: readonly Through[];
  /** The usual size. */
  readonly size: number;
  /** Builds a state of size n, and resolves to the CPU time of an operation, µs. */
  run(stage: Stage, n: number): Promise<number>;
  /** The case depends on the whole tree or log, so each size needs a new server. */
  readonly isAlone?: boolean;
  /** The build under test lacks the feature. */
  readonly isMissing?: boolean;
}

export const timed = (name: string, through: readonly Through[], size: number, run: Case['run']): Case => ({
  name,
  through,
  size,
  run,
});

/** Makes a case whose stage has n znodes. */
export const amongZnodes = (name: string, through: Case['through'], size: number, run: Case['run']): Case =>
  timed(name, through, size, async (stage, n) => {
    await fill(stage, n);
    return run(stage, n);
  });

export const alone = (given: Case): Case => ({ ...given, isAlone: true });

/** A feature's main case runs through every kind of session. */
export const SESSIONS: readonly Through[] = ['node', 'thread', 'network', 'testing'];
/** Its further shapes run through both implementations of a session, or through one if they never reach it. */
export const BOTH: readonly Through[] = ['node', 'network'];
export const NODE: readonly Through[] = ['node'];
/** These interfaces have a replica in the application's process. */
export const REPLICAS: readonly Through[] = ['node', 'thread', 'testing'];
