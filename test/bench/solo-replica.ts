import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { ask, modeOf } from '../compatibility/interop/apache.ts';

const PROGRAM = fileURLToPath(new URL('solo-program.mjs', import.meta.url));

/** An application that hosts a standalone replica, in a process of its own. */
export class SoloReplica {
  #process: ChildProcess | undefined;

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
    const child = spawn(process.execPath, [PROGRAM, data, String(this.clientPort)], {
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    this.#process = child;
    const isUp = async (): Promise<boolean> =>
      (await modeOf({ fourLetter: (word) => ask(this.clientPort, word, 1000) })) !== undefined;
    while (!(await isUp())) {
      if (child.exitCode !== null || child.signalCode !== null) throw new Error('the server ended as it started');
      await sleep(20);
    }
  }

  async stop(): Promise<void> {
    const child = this.#process;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const gone = once(child, 'exit');
    child.kill('SIGKILL');
    await gone;
  }
}
