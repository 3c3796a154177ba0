import { fileURLToPath } from 'node:url';
import { answerCalls } from '../../../examples/support/processes.ts';
import { CASES } from './cases.ts';
import { Server, type Through } from './server.ts';
import { Stage } from './stage.ts';

/* The process of the row "width", which runs the servers and the cases. */

/** A case through one interface. */
export interface Line {
  readonly name: string;
  readonly through: Through;
  readonly sizes: readonly number[];
  readonly isMissing: boolean;
}

const command = fileURLToPath(new URL('cli.js', import.meta.resolve('zab-ensemble')));

const handlers = {
  lines: (): Line[] =>
    CASES.flatMap(({ name, through, size, isMissing = false }) =>
      through.map((one) => ({ name, through: one, sizes: [size, 10 * size], isMissing })),
    ),

  /** Resolves to the CPU time at each size, µs. */
  async measure({ name, through, sizes, folder, pass }: Line & { folder: string; pass: number }): Promise<number[]> {
    const chosen = CASES.find((other) => other.name === name)!;
    // A command starts cold whatever has run before it.
    const played = through === 'cli' ? sizes : [sizes[0], ...sizes];
    const times: number[] = [];
    for (const share of chosen.isAlone ? played.map((n) => [n]) : [played]) {
      const server = await new Server(through, folder).start();
      for (const n of share) times.push(await Stage.play(chosen, n, server, { pass, command }));
      await server.close();
    }
    return times.slice(-sizes.length);
  },
};
export type WidthHandlers = typeof handlers;

answerCalls(handlers);
