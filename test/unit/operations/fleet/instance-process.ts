import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { createInterface } from 'node:readline';
import { RunningChild } from '../../../support/children.ts';
import { eventually } from '../../../support/waiting.ts';
import type { Commands } from './instance-program.ts';

export const INSTANCE_PROGRAM = new URL('./instance-program.ts', import.meta.url);
const PATIENCE = 90_000;

/** Runs instance-program.ts, or a program with other commands. */
export class InstanceProcess<Known extends Record<string, (...args: never[]) => Promise<unknown>> = Commands> {
  readonly #child: RunningChild;
  readonly #calls = new Map<number, (reply: { result?: unknown; error?: string }) => void>();
  #lastCall = 0;
  /** The exit code or the signal. */
  #exit: number | string | null = null;

  /** `command` is the runtime, its options, the bundled program and the library. */
  constructor([runtime, ...args]: readonly string[], options: object) {
    const child = new RunningChild(runtime, [...args, JSON.stringify(options)]);
    this.#child = child;
    createInterface({ input: child.process.stdout! }).on('line', (line) => {
      const reply = JSON.parse(line);
      this.#calls.get(reply.id)?.(reply);
    });
    child.process.on('close', (code, signal) => {
      this.#exit = code ?? signal;
      for (const settle of this.#calls.values()) settle({ error: `the instance has exited with ${this.#exit}` });
    });
  }

  get log(): string {
    return this.#child.stderr;
  }

  set log(text: string) {
    this.#child.stderr = text;
  }

  call<Name extends keyof Known & string>(name: Name, ...args: Parameters<Known[Name]>): ReturnType<Known[Name]> {
    const id = ++this.#lastCall;
    return new Promise((resolve, reject) => {
      assert.equal(this.#exit, null, 'the instance has exited');
      const timer = setTimeout(() => this.#calls.get(id)?.({ error: 'no reply' }), PATIENCE);
      this.#calls.set(id, ({ result, error }) => {
        clearTimeout(timer);
        this.#calls.delete(id);
        if (error === undefined) resolve(result);
        else reject(new Error(`${name}: ${error}`));
      });
      this.#child.process.stdin!.write(`${JSON.stringify([id, name, ...args])}\n`);
    }) as ReturnType<Known[Name]>;
  }

  logged(text: string): Promise<true> {
    return eventually(`'${text}' in the log`, () => this.log.includes(text));
  }

  /** Shuts the instance down. Its process must then exit by itself. */
  async stop(): Promise<void> {
    this.#child.process.stdin!.end();
    await this.#child.ended(PATIENCE);
    assert.equal(this.#exit, 0);
  }

  async kill(): Promise<void> {
    await this.#child.stop();
  }
}

/** Waits until all instances serve, and one voter can fail. */
export const healthy = (instances: readonly InstanceProcess[]): Promise<true> =>
  eventually('a healthy fleet', async () => {
    const statuses = await Promise.all(instances.map((instance) => instance.call('status')));
    return statuses.every((status) => status?.tolerated === 1);
  });

/** The acknowledged writes to a fleet. */
export class Ledger {
  readonly #digests: Record<string, string> = {};
  #started = 0;

  get size(): number {
    return Object.keys(this.#digests).length;
  }

  async write(instance: InstanceProcess, data = `value ${this.#started}`): Promise<void> {
    const path = await instance.call('create', `/n${this.#started++}`, data);
    this.#digests[path] = createHash('sha256').update(data).digest('hex');
  }

  /** Each instance must have exactly these writes. */
  async verify(instances: readonly InstanceProcess[]): Promise<void> {
    for (const instance of instances) assert.deepEqual(await instance.call('read'), this.#digests);
  }
}
