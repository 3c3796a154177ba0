import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { RunningChild, runChild } from '../../../support/children.ts';

const CLI = resolve('node_modules/zab-ensemble/dist/cli.js');

/** Runs the `zab-ensemble` command and resolves with its output. */
export const runCommand = async (...args: string[]): Promise<string> =>
  (await runChild(process.execPath, [CLI, ...args])).stdout;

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
  #child: RunningChild | null = null;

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

  /** Returns the output since the last start. */
  get log(): string {
    return this.#child?.output ?? '';
  }

  get address(): string {
    return `127.0.0.1:${this.ports.client}`;
  }

  /** Resolves when the server serves. */
  async start(): Promise<void> {
    this.#child = new RunningChild(process.execPath, [CLI, this.configFile]);
    await this.logged(/serving: /);
  }

  async logged(pattern: RegExp): Promise<void> {
    await this.#child!.says(pattern, 'output');
  }

  async kill(): Promise<void> {
    await this.#child?.stop();
  }
}
