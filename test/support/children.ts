import { type ChildProcess, type SpawnOptions, type SpawnSyncOptions, spawn, spawnSync } from 'node:child_process';
import { Child, type Handlers } from '../../examples/support/processes.ts';
import { currentScope, type Scope } from './scope.ts';
import { within } from './waiting.ts';

/* Tests start their processes here. A process that still runs when its scope ends is killed (scope.ts). */

/** Describes how a process has ended, and what it has written to those outputs that are pipes. */
export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Adds to the options of `spawn`. With `detached`, every signal goes to the child's whole process group. */
export interface StartOptions extends SpawnOptions {
  /** This scope owns the child instead of the current one, as when a test restarts a server that its file shares. */
  readonly scope?: Scope;
  /** The kernel kills the child even if this process is killed and cannot clean up. This needs Linux's `setpriv`. */
  readonly diesWithParent?: boolean;
}

interface RunOptions {
  /** The child reads this text as its standard input. */
  readonly input?: string;
  /** A failure of the child is returned instead of thrown. */
  readonly mayFail?: boolean;
}

/** An error shows this many characters from the end of the output. */
const SHOWN = 20_000;

const failure = (command: readonly string[], problem: string, output: string): Error =>
  new Error(`${command.join(' ')}: ${problem}\n${output.slice(-SHOWN)}`);

/** Starts a child process, and captures what it writes to pipes. */
export class RunningChild implements AsyncDisposable {
  readonly process: ChildProcess;
  stdout = '';
  stderr = '';
  /** This text has both outputs in their order of arrival, and the reason if the program could not be started. */
  output = '';
  /** Resolves when the process has ended and its pipes are closed. Unlike {@link ended}, it has no time limit. */
  readonly closed: Promise<Ended>;
  readonly #command: readonly string[];
  readonly #isGroup: boolean;
  readonly #watchers = new Set<() => void>();
  #isClosed = false;

  constructor(command: string, args: readonly string[] = [], options: StartOptions = {}) {
    const { scope = currentScope(), diesWithParent, ...rest } = options;
    this.#command = [command, ...args];
    this.#isGroup = rest.detached === true;
    this.process = diesWithParent
      ? spawn('setpriv', ['--pdeathsig', 'KILL', command, ...args], rest)
      : spawn(command, args, rest);
    const disown = scope.own('process', () => this[Symbol.asyncDispose]());
    this.process.on('error', (error) => this.#capture('stderr', `${error.message}\n`));
    // A child may end without reading its input.
    this.process.stdin?.on('error', () => {});
    for (const name of ['stdout', 'stderr'] as const)
      this.process[name]?.setEncoding('utf8').on('data', (text) => this.#capture(name, text));
    this.closed = new Promise((resolve) => {
      this.process.once('close', (code, signal) => {
        this.#isClosed = true;
        disown();
        for (const look of this.#watchers) look();
        resolve({ code, signal, stdout: this.stdout, stderr: this.stderr });
      });
    });
  }

  get pid(): number | undefined {
    return this.process.pid;
  }

  get isRunning(): boolean {
    return this.process.exitCode === null && this.process.signalCode === null;
  }

  /** Resolves to the match once the child has written `pattern`. Rejects if it ends first, or after `limit` ms. */
  says(pattern: RegExp, where: 'stdout' | 'stderr' | 'output' = 'stdout', limit?: number): Promise<RegExpExecArray> {
    const found = new Promise<RegExpExecArray>((resolve, reject) => {
      const look = (): void => {
        const match = pattern.exec(this[where]);
        if (match === null && !this.#isClosed) return;
        this.#watchers.delete(look);
        if (match !== null) resolve(match);
        else reject(new Error(`ended without ${pattern}`));
      };
      this.#watchers.add(look);
      look();
    });
    return this.#within(`${pattern}`, found, limit);
  }

  /** Resolves when the process has ended, with any exit code. Rejects after `limit` ms. */
  ended(limit?: number): Promise<Ended> {
    return this.#within('the end of the process', this.closed, limit);
  }

  /** Sends a signal, unless the process has ended. */
  kill(signal: NodeJS.Signals = 'SIGKILL'): void {
    if (this.#isClosed || this.pid === undefined) return;
    try {
      if (this.#isGroup) process.kill(-this.pid, signal);
      else this.process.kill(signal);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }

  /** Sends a signal, and waits for the end without a time limit. */
  stop(signal?: NodeJS.Signals): Promise<Ended> {
    this.kill(signal);
    return this.closed;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.kill();
    // A grandchild that the signal does not reach could keep the pipes open forever.
    if (!this.#isGroup) for (const stream of this.process.stdio) stream?.destroy();
    await this.closed;
  }

  #capture(name: 'stdout' | 'stderr', text: string): void {
    this[name] += text;
    this.output += text;
    for (const look of this.#watchers) look();
  }

  async #within<T>(what: string, promise: Promise<T>, limit?: number): Promise<T> {
    try {
      return await within(what, promise, limit);
    } catch (error) {
      throw failure(this.#command, (error as Error).message, this.output);
    }
  }
}

/** Runs a program to its end. Rejects with the output unless the program exits by itself with code 0. */
export async function runChild(
  command: string,
  args: readonly string[] = [],
  { input, mayFail, ...options }: StartOptions & RunOptions = {},
): Promise<Ended> {
  const child = new RunningChild(command, args, options);
  child.process.stdin?.end(input);
  const ended = await child.closed;
  if (mayFail || (ended.code === 0 && !child.process.killed)) return ended;
  const how = child.process.killed ? 'was killed, and ended' : 'ended';
  throw failure([command, ...args], `${how} with ${ended.signal ?? ended.code}`, child.output);
}

/** Works like {@link runChild}, but blocks. With `mayFail`, `error` tells of a timeout or of a missing program. */
export function runChildSync(
  command: string,
  args: readonly string[] = [],
  { mayFail, ...options }: SpawnSyncOptions & RunOptions & { readonly encoding?: BufferEncoding } = {},
): Ended & { readonly error?: Error } {
  const result = spawnSync(command, args, { maxBuffer: Infinity, ...options, encoding: options.encoding ?? 'utf8' });
  const { status: code, signal, error } = result;
  const [stdout, stderr] = [result.stdout ?? '', result.stderr ?? ''];
  if (mayFail || (code === 0 && error === undefined)) return { code, signal, stdout, stderr, error };
  throw failure([command, ...args], error?.message ?? `ended with ${signal ?? code}`, stdout + stderr);
}

/** Gives a scope the ownership of the examples' {@link Child}, which answers remote calls. */
export class RpcChild<H extends Handlers> extends Child<H> {
  constructor(name: string, module: URL, nodeOptions: readonly string[] = [], scope = currentScope()) {
    super(name, module, nodeOptions);
    scope.own('process', () => this.kill());
  }
}
