import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

const CLI = resolve('node_modules/zab-ensemble/dist/cli.js');

/** Runs the `zab-ensemble` command and resolves with its output. */
export const runCommand = async (...args: string[]): Promise<string> =>
  (await promisify(execFile)(process.execPath, [CLI, ...args])).stdout;

export interface ServerPorts {
  readonly quorum: number;
  readonly election: number;
  readonly client: number;
  readonly admin: number;
}

/** One member of an ensemble, run by the `zab-ensemble` command from a configuration file with CRLF line ends. */
export class ServerProcess {
  readonly dataDir: string;
  readonly configFile: string;
  readonly ports: ServerPorts;
  /** The output since the last start. */
  log = '';
  #child: ChildProcess | null = null;

  constructor(root: string, id: number, all: readonly ServerPorts[]) {
    this.dataDir = join(root, `server ${id}`);
    this.configFile = join(root, `zoo${id}.cfg`);
    this.ports = all[id - 1];
    mkdirSync(this.dataDir);
    writeFileSync(join(this.dataDir, 'myid'), `${id}\r\n`);
    const lines = [
      `dataDir=${this.dataDir.replaceAll('\\', '\\\\')}`,
      'snapCount=50',
      'reconfigEnabled=true',
      'skipACL=yes',
      'admin.enableServer=true',
      `admin.serverPort=${this.ports.admin}`,
      ...all.map(
        ({ quorum, election, client }, i) => `server.${i + 1}=127.0.0.1:${quorum}:${election};127.0.0.1:${client}`,
      ),
    ];
    writeFileSync(this.configFile, lines.join('\r\n'));
  }

  get address(): string {
    return `127.0.0.1:${this.ports.client}`;
  }

  /** Resolves when the server serves. */
  async start(): Promise<void> {
    const child = spawn(process.execPath, [CLI, this.configFile]);
    this.#child = child;
    this.log = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (this.log += chunk));
    await this.logged(/serving: /);
  }

  async logged(pattern: RegExp): Promise<void> {
    for (const deadline = Date.now() + 60_000; !pattern.test(this.log); await sleep(50))
      if (Date.now() > deadline) throw new Error(`${pattern} is not in the log:\n${this.log}`);
  }

  async kill(): Promise<void> {
    if (this.#child?.kill('SIGKILL')) await once(this.#child, 'exit');
    this.#child = null;
  }
}
