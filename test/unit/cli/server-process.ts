import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { bundle } from '../../support/bundle.ts';
import { within } from '../../system/ensemble/client.ts';

/** The script of the command `zab-ensemble`. */
export const COMMAND: string = fileURLToPath(await bundle(new URL('../../../src/cli.ts', import.meta.url)));
/** A start takes seconds on a busy machine. */
const PATIENCE = 60_000;

/** How a process has ended. */
export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** The command `zab-ensemble` in a process of its own. */
export class ServerProcess implements AsyncDisposable {
  readonly process: ChildProcess;
  stdout = '';
  stderr = '';
  readonly #ended: Promise<Ended>;
  readonly #waiting = new Set<() => void>();

  constructor(...args: readonly string[]) {
    this.process = spawn(process.execPath, [COMMAND, ...args], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.process.stdout?.on('data', (chunk) => {
      this.stdout += chunk;
      for (const look of this.#waiting) look();
    });
    this.process.stderr?.on('data', (chunk) => {
      this.stderr += chunk;
      for (const look of this.#waiting) look();
    });
    this.#ended = once(this.process, 'close').then(([code, signal]) => ({
      code,
      signal,
      stdout: this.stdout,
      stderr: this.stderr,
    }));
    this.#ended.then(() => {
      for (const look of this.#waiting) look();
    });
  }

  /** Resolves when the process has ended by itself. */
  ended(): Promise<Ended> {
    return within('the end of the process', this.#ended, PATIENCE);
  }

  /** Resolves to the match when `pattern` was written; rejects when the process ends without. */
  says(pattern: RegExp, where: 'stdout' | 'stderr' = 'stdout'): Promise<RegExpExecArray> {
    const found = new Promise<RegExpExecArray>((resolve, reject) => {
      const look = () => {
        const match = pattern.exec(this[where]);
        const gone = this.process.exitCode !== null || this.process.signalCode !== null;
        if (match === null && !gone) return;
        this.#waiting.delete(look);
        if (match !== null) resolve(match);
        else reject(new Error(`ended without ${pattern}:\n${this.stdout}${this.stderr}`));
      };
      this.#waiting.add(look);
      look();
    });
    return within(`${pattern}`, found, PATIENCE);
  }

  /** What came on the standard output from now on is looked at by {@link says}. */
  forget(): void {
    this.stdout = '';
  }

  /** Sends a signal and waits for the end. */
  stop(signal: NodeJS.Signals): Promise<Ended> {
    this.process.kill(signal);
    return this.ended();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.process.exitCode === null && this.process.signalCode === null) this.process.kill('SIGKILL');
    await this.#ended;
  }
}

/** The end of a command that ends by itself. */
export async function run(...args: readonly string[]): Promise<Ended> {
  await using server = new ServerProcess(...args);
  return await server.ended();
}

/** The same by a user without the rights of root. */
export async function runUnprivileged(...args: readonly string[]): Promise<Pick<Ended, 'code' | 'stdout' | 'stderr'>> {
  const nobody = process.getuid?.() === 0 ? { uid: 65534, gid: 65534 } : {};
  return new Promise((resolve) => {
    execFile(process.execPath, [COMMAND, ...args], nobody, (error, stdout, stderr) =>
      resolve({ code: error === null ? 0 : Number(error.code), stdout, stderr }),
    );
  });
}
