import { once } from 'node:events';
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { RunningChild } from '../../../support/children.ts';
import { currentScope } from '../../../support/scope.ts';
import { type ApacheMember, type ApacheServer, apacheServer, ask, modeOf } from '../apache.ts';
import { COMMAND } from '../build.ts';

export type ServerKind = 'apache' | 'ours';
export const PROGRAMS: Readonly<Record<ServerKind, string>> = { apache: 'Apache ZooKeeper', ours: 'zab-ensemble' };

/** The place of one server: its `zoo.cfg`, data directory and ports, on which either program runs. */
export class Seat {
  readonly id: number;
  readonly clientPort: number;
  readonly #apache: ApacheServer;
  readonly #scope = currentScope();
  #ours: RunningChild | undefined;
  #kind: ServerKind = 'apache';

  constructor(options: {
    readonly id: number;
    readonly dir: string;
    readonly clientPort: number;
    readonly servers: readonly ApacheMember[];
    readonly config: Readonly<Record<string, string | number>>;
    /** Of Apache's virtual machine. */
    readonly properties?: Readonly<Record<string, string>>;
  }) {
    this.id = options.id;
    this.clientPort = options.clientPort;
    this.#apache = apacheServer(options);
  }

  /** What runs here, or ran here last. */
  get kind(): ServerKind {
    return this.#kind;
  }

  /** Resolves when the process has begun; `mode` tells when it serves. */
  async start(kind: ServerKind): Promise<void> {
    this.#kind = kind;
    if (kind === 'apache') return this.#apache.start();
    const output = openSync(this.#logFile, 'a');
    this.#ours = new RunningChild(process.execPath, [COMMAND, join(this.#apache.dir, 'zoo.cfg')], {
      stdio: ['ignore', output, output],
      diesWithParent: true,
      scope: this.#scope,
    });
    closeSync(output);
    await once(this.#ours.process, 'spawn');
  }

  /** Resolves when the process is gone. */
  async stop(signal: NodeJS.Signals): Promise<void> {
    const child = this.#ours;
    this.#ours = undefined;
    await child?.stop(signal);
    await this.#apache.stop(signal);
  }

  /** Throws when the process has ended by itself. */
  check(): void {
    const gone = this.#kind === 'apache' ? this.#apache.pid === undefined : !this.#ours?.isRunning;
    if (gone)
      throw new Error(
        `server ${this.id} (${PROGRAMS[this.#kind]}) has ended:\n${this.log().split('\n').slice(-20).join('\n')}`,
      );
  }

  fourLetter(word: string): Promise<string> {
    return ask(this.clientPort, word);
  }

  /** Asks with little patience: a question that came as the port was opened may stay without an answer. */
  mode(): Promise<string | undefined> {
    return modeOf({ fourLetter: (word) => ask(this.clientPort, word, 2000) });
  }

  /** The last transaction that it has applied; undefined while it does not serve. */
  async zxid(): Promise<bigint | undefined> {
    const found = /^Zxid: 0x([0-9a-f]+)$/m.exec(await this.fourLetter('srvr').catch(() => ''));
    return found === null ? undefined : BigInt(`0x${found[1]}`);
  }

  /** A number of `mntr`, without its `zk_`; undefined where there is none of that name, and while it does not serve. */
  async gauge(name: string): Promise<number | undefined> {
    const found = new RegExp(`^zk_${name}\t(\\S+)$`, 'm').exec(await this.fourLetter('mntr').catch(() => ''));
    return found === null ? undefined : Number(found[1]);
  }

  get #logFile(): string {
    return join(this.#apache.dir, 'zab-ensemble.log');
  }

  /** What the program that runs here has logged, over every start. */
  log(): string {
    if (this.#kind === 'apache') return this.#apache.log();
    return existsSync(this.#logFile) ? readFileSync(this.#logFile, 'utf8') : '';
  }
}
