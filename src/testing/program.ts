import type { EnsembleNode } from '../api/node.ts';
import type { Clock } from '../seams/clock.ts';
import { tell } from './journal/events.ts';
import type { Chance } from './time/chance.ts';
import type { Machine } from './time/machine.ts';

/**
 * What every program in a simulated process can use. When the process dies, the program ends with
 * it: its promises never settle, and not even a `finally` runs.
 */
export interface ProgramTools {
  /** The clock of the process, with its drift and its jumps. */
  readonly clock: Clock;
  /** Resolves after `ms` on that clock. */
  sleep(ms: number): Promise<void>;
  /** A seeded PRNG with an independent stream. */
  readonly chance: Chance;
  /** Writes a line to the run's trace. */
  note(text: string): void;
}

/** What a program in the process of a simulated server can use. */
export interface Program extends ProgramTools {
  /** The server's id. */
  readonly server: number;
  readonly node: EnsembleNode;
}

export const programTools = ({ id, clock, kernel }: Machine, chance: Chance): ProgramTools => ({
  clock,
  sleep: (ms) => new Promise((resolve) => void clock.setTimer(ms, resolve)),
  chance,
  note: (text) => tell(kernel, id, 'note', text),
});
