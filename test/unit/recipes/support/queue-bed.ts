import { afterEach, beforeEach } from 'vitest';
import type { Session } from 'zab-ensemble';
import { Queue, type QueueOptions, text } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

export const PATH = '/queue';

/** A new simulated ensemble for each test, with a queue at {@link PATH}. */
export class QueueBed {
  sim!: Simulator;

  constructor(servers = 1) {
    beforeEach(async () => {
      this.sim = createSimulation({ seed: 12, servers });
      await this.sim.start();
    });
    afterEach(() => this.sim.close());
  }

  readonly run = <T>(promise: Promise<T>): Promise<T> => this.sim.run(promise);

  readonly open = (): Promise<Session> => this.sim.openSession(1);

  readonly queueOf = (session: Session, options: Partial<QueueOptions<string>> = {}): Queue<string> =>
    new Queue(session, PATH, { codec: text, clock: this.sim.machine(1).clock, ...options });

  readonly namesIn = (directory: string): string[] => this.sim.node(1).tree.getChildren(`${PATH}/${directory}`) ?? [];
}

/** Counts the calls of a method of a session whose first argument `matches`. */
export function countCalls(
  session: Session,
  method: 'getChildren' | 'exists' | 'multi',
  matches: RegExp = /(?:)/,
): () => number {
  const original = session[method] as (...args: unknown[]) => never;
  let count = 0;
  session[method] = (...args: unknown[]) => {
    if (matches.test(String(args[0]))) count++;
    return original.apply(session, args);
  };
  return () => count;
}

export const numbered = (count: number): string[] => Array.from({ length: count }, (_, i) => `${i}`);
