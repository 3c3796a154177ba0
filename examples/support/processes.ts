import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

/*
 * Remote calls over the IPC channel of `fork`: the parent calls a handler of the child by name, and receives its result
 * as JSON, or an error.
 */

/** A child's handlers. Arguments and results must be JSON values. */
export type Handlers = Record<string, (argument: never) => unknown>;

interface Call {
  readonly call: number;
  readonly name: string;
  readonly argument: unknown;
}
interface Reply {
  readonly call: number;
  readonly result?: unknown;
  readonly error?: string;
}

/** Sends an unsolicited note to the parent. It is delivered even if this process is killed right afterwards. */
export function notifyParent(note: unknown): void {
  process.send?.({ note });
}

/** Serves the parent's calls. The process exits when the parent does. */
export function answerCalls(handlers: Handlers): void {
  process.on('message', (message: Call) => {
    const handler = handlers[message.name] as ((argument: unknown) => unknown) | undefined;
    const reply = (rest: Omit<Reply, 'call'>): void => void process.send?.({ call: message.call, ...rest });
    Promise.resolve()
      .then(() => {
        if (handler === undefined) throw new Error(`no handler ${message.name}`);
        return handler(message.argument);
      })
      .then(
        (result) => reply({ result }),
        (error) => reply({ error: error instanceof Error ? (error.stack ?? error.message) : String(error) }),
      );
  });
  process.on('disconnect', () => process.exit(0));
}

/** A child process that runs a module with {@link answerCalls}. */
export class Child<H extends Handlers> {
  readonly name: string;
  readonly #process: ChildProcess;
  readonly #waiting = new Map<number, { resolve: (value: unknown) => void; reject: (error: Error) => void }>();
  #calls = 0;
  /** Receives the notes that the child sends with {@link notifyParent}. */
  onNote: ((note: unknown) => void) | undefined;

  /** `module` is the URL of the child's TypeScript or JavaScript file. */
  constructor(name: string, module: URL, nodeOptions: readonly string[] = []) {
    this.name = name;
    this.#process = fork(fileURLToPath(module), { execArgv: [...process.execArgv, ...nodeOptions] });
    this.#process.on('message', (message) => {
      if ('note' in (message as object)) this.onNote?.((message as { note: unknown }).note);
      else this.#answered(message as Reply);
    });
    this.#process.on('error', (error) => this.#failAll(error));
    this.#process.on('exit', (code, signal) => this.#failAll(new Error(`${name} exited (${signal ?? code})`)));
  }

  get pid(): number {
    return this.#process.pid ?? 0;
  }

  /** Calls a handler of the child. Rejects when the handler throws and when the child ends. */
  call<K extends keyof H & string>(name: K, argument: Parameters<H[K]>[0]): Promise<Awaited<ReturnType<H[K]>>> {
    const call = ++this.#calls;
    return new Promise((resolve, reject) => {
      if (this.#process.exitCode !== null || this.#process.signalCode !== null)
        return reject(new Error(`${this.name} has exited`));
      this.#waiting.set(call, { resolve: resolve as (value: unknown) => void, reject });
      this.#process.send({ call, name, argument });
    });
  }

  /** Kills the process with SIGKILL, and resolves when it has exited. */
  async kill(): Promise<void> {
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return;
    const gone = once(this.#process, 'exit');
    this.#process.kill('SIGKILL');
    await gone;
  }

  #answered(reply: Reply): void {
    const waiting = this.#waiting.get(reply.call);
    this.#waiting.delete(reply.call);
    if (reply.error === undefined) waiting?.resolve(reply.result);
    else waiting?.reject(new Error(`${this.name}: ${reply.error}`));
  }

  #failAll(error: Error): void {
    for (const { reject } of this.#waiting.values()) reject(error);
    this.#waiting.clear();
  }
}

/** Milliseconds on a clock that all processes of this machine share, and that is monotonic within each. */
export const sharedNow = (): number => performance.timeOrigin + performance.now();

/** Polls every 5 ms until there is a result, and rejects after 30 s. */
export async function until<T>(what: string, ask: () => Promise<T | undefined | false>): Promise<T> {
  for (const end = sharedNow() + 30_000; sharedNow() < end; await sleep(5)) {
    const reply = await ask();
    if (reply !== undefined && reply !== false) return reply;
  }
  throw new Error(`timed out after 30 s waiting for ${what}`);
}
