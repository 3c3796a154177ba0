import { join } from 'node:path';
import { ask, modeOf } from '../compatibility/interop/apache.ts';
import { RunningChild } from '../support/children.ts';
import { eventually } from '../support/waiting.ts';
import { buildOptions } from './earlier.ts';

const PROGRAM = join(import.meta.dirname, 'solo-program.mjs');

/** An application that hosts a standalone replica, in a process of its own. */
export class SoloReplica {
  #process: RunningChild | undefined;

  /** `dir` has the data directory in `data`. */
  constructor(
    readonly dir: string,
    readonly clientPort: number,
  ) {}

  get pid(): number | undefined {
    return this.#process?.pid;
  }

  /** Resolves when it serves. */
  async start(): Promise<void> {
    const data = join(this.dir, 'data');
    const child = new RunningChild(process.execPath, [...buildOptions(), PROGRAM, data, String(this.clientPort)], {
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    this.#process = child;
    const isUp = async (): Promise<boolean> =>
      (await modeOf({ fourLetter: (word) => ask(this.clientPort, word, 1000) })) !== undefined;
    await eventually(
      'the server serves',
      () => {
        if (!child.isRunning) throw new Error('the server ended as it started');
        return isUp();
      },
      { timeout: Infinity, interval: 20 },
    );
  }

  async stop(): Promise<void> {
    await this.#process?.stop();
  }
}
