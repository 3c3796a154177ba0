import { randomUUID } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { join } from 'node:path';
import type { EnsembleNode, Session, SessionOptions } from 'zab-ensemble';
import { runChild } from '../../support/children.ts';
import { spread } from '../stats.ts';
import type { Case } from './case.ts';
import type { Server } from './server.ts';
import { all } from './shapes.ts';

export interface Plan {
  /** A pass repeats an operation for this much CPU time, ms. */
  readonly pass: number;
  /** The file of the command `zab-ensemble`. */
  readonly command: string;
}

const PASSES = 3;

/** A command prints its CPU time when it exits. */
const REPORT = `data:text/javascript,process.on('exit', () => console.error('CPU', ...Object.values(process.cpuUsage())))`;

/** What all threads of this process have used, µs. */
function cpuTime(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

/** Gives one run of a case its path and its meters, and ends whatever the run has started. */
export class Stage {
  readonly path = `/${randomUUID().slice(0, 8)}`;
  readonly #plan: Plan;
  readonly #ending = new AbortController();
  #fail!: (error: unknown) => void;
  readonly #failed = new Promise<never>((_, reject) => (this.#fail = reject));
  readonly #tasks: Promise<unknown>[] = [];
  readonly #owned: { close(): unknown }[] = [];

  private constructor(
    readonly server: Server,
    plan: Plan,
  ) {
    this.#plan = plan;
    setMaxListeners(0, this.signal);
  }

  /** Resolves to the case's CPU time at the size `n`, µs. */
  static async play({ run }: Case, n: number, server: Server, plan: Plan): Promise<number> {
    const stage = new Stage(server, plan);
    try {
      return await Promise.race([run(stage, n), stage.#failed]);
    } finally {
      stage.#ending.abort();
      await Promise.all(stage.#tasks);
      await Promise.all(stage.#owned.map((owned) => owned.close()));
    }
  }

  get node(): EnsembleNode {
    return this.server.node;
  }

  get session(): Session {
    return this.server.session;
  }

  /** What a map or a mirror is opened on. */
  get source(): EnsembleNode | Session {
    return this.server.through === 'network' ? this.session : this.node;
  }

  /** It is aborted when the run ends. */
  get signal(): AbortSignal {
    return this.#ending.signal;
  }

  /** Returns a new name for a file or a directory. */
  scratch(): string {
    return join(this.server.directory, randomUUID());
  }

  /** Closes `owned` when the run ends. */
  own<T extends { close(): unknown }>(owned: T): T {
    this.#owned.push(owned);
    return owned;
  }

  /** `task` must end with {@link signal}. If it rejects before that, the run fails. */
  background(task: Promise<unknown>): void {
    this.#tasks.push(task.catch((error) => this.signal.aborted || this.#fail(error)));
  }

  sessions(count: number, options?: SessionOptions): Promise<Session[]> {
    return all(count, async () => this.own(await this.server.openSession(options)));
  }

  /** Times work that cannot be repeated, and divides by the `count` of its operations. */
  async once(count: number, work: () => unknown): Promise<number> {
    const begin = cpuTime();
    await work();
    return (cpuTime() - begin) / count;
  }

  /** Times calls of `count` operations each: the median of some passes, after a first call that does not count. */
  async repeat(count: number, call: (turn: number) => unknown): Promise<number> {
    await call(0);
    const times: number[] = [];
    for (let turn = 1; times.length < PASSES;) {
      const [begin, first] = [cpuTime(), turn];
      do await call(turn++);
      while (cpuTime() - begin < 1000 * this.#plan.pass);
      times.push((cpuTime() - begin) / (turn - first) / count);
    }
    return spread(times).median;
  }

  /** Times a synchronous read, which must find something. Many share a look at the clock, which costs more. */
  read(look: (i: number) => unknown): Promise<number> {
    const count = 500;
    return this.repeat(count, () => {
      for (let i = 0; i < count; i++) if (look(i) === undefined) throw new Error('a read has found nothing');
    });
  }

  /** Times a command with its start, and with what it makes the server do. */
  async command(count: number, ...args: string[]): Promise<number> {
    const begin = cpuTime();
    const { stderr } = await runChild(process.execPath, ['--import', REPORT, this.#plan.command, ...args]);
    const [, user, system] = /CPU (\d+) (\d+)/.exec(stderr)!;
    return (Number(user) + Number(system) + cpuTime() - begin) / count;
  }
}
