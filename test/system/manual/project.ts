import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { expect } from 'vitest';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { RunningChild } from '../../support/children.ts';
import { has } from '../../support/prerequisites.ts';
import { COMMAND } from '../../unit/cli/server-process.ts';
import { blocksOf } from './blocks.ts';
import { warningsIn } from './warnings.ts';

/** Whether the machine has the programs that the manual's commands call. */
export const HAS_TOOLS: boolean = has('bash', 'curl', 'openssl');

/** The ports that the pages print. Each is replaced by the first of three free ones. */
const PRINTED_PORTS = [2880, 2883, 2886, 7081, 7082, 7083, 8081, 8082, 8083, 9081, 9082, 9083];

/** A running shell command. */
export interface Terminal {
  /** What it has printed. A test can clear it. */
  output: string;
  readonly status: Promise<number | null>;
  /** Signals the command and its background jobs, and waits until all have ended. */
  kill(signal: NodeJS.Signals): Promise<void>;
}

/** The paths of what the pages call `node` and `npx zab-ensemble`. */
interface Programs {
  readonly node: string;
  readonly command: string;
}

/** The directory in which a reader saves the programs of some pages and types their commands. */
export class Project {
  private constructor(
    readonly directory: string,
    readonly ports: Readonly<Record<string, number>>,
    private readonly programs: Programs,
  ) {}

  /** Saves each `js` block under the name in its first line. */
  static async of(
    directory: string,
    pages: readonly string[],
    programs: Programs = { node: process.execPath, command: COMMAND },
  ): Promise<Project> {
    const free = await freePortRanges(PRINTED_PORTS.length, 3);
    const project = new Project(
      directory,
      Object.fromEntries(PRINTED_PORTS.map((port, i) => [port, free[i]])),
      programs,
    );
    for (const code of pages.flatMap((page) => blocksOf(page, 'js')))
      writeFileSync(join(directory, /^\/\/ (\S+)\n/.exec(code)![1]), project.#onFreePorts(code));
    return project;
  }

  edit(file: string, from: string, to: string): void {
    const code = readFileSync(join(this.directory, file), 'utf8');
    expect(code).toContain(from);
    writeFileSync(join(this.directory, file), code.replace(from, to));
  }

  /** The commands and their background jobs are killed at the end of the test. */
  start(commands: string): Terminal {
    const script = this.#onFreePorts(commands).replaceAll('npx zab-ensemble', `node '${this.programs.command}'`);
    const env = { PATH: dirname(this.programs.node) + delimiter + process.env.PATH };
    // The fourth pipe stays open while any process of the group lives, even one that redirects its output.
    const child = new RunningChild('bash', ['--norc', '-ec', script], {
      cwd: this.directory,
      env,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    });
    return {
      get output() {
        return child.output;
      },
      set output(text) {
        child.output = text;
      },
      status: once(child.process, 'exit').then(([status]) => status),
      kill: async (signal) => void (await child.stop(signal)),
    };
  }

  /** Every command must succeed, and one that ends in `# → text` must print that line. */
  async run(commands: string): Promise<Terminal> {
    const checked = commands.replace(/^(.+?) +# → (.+)$/gm, `said=$($1); echo "$$said"; grep -qxF '$2' <<< "$$said"`);
    const terminal = this.start(checked);
    expect(await terminal.status, terminal.output).toBe(0);
    expect(warningsIn(terminal.output)).toEqual([]);
    return terminal;
  }

  #onFreePorts(text: string): string {
    return text.replace(/\b\d{4}\b/g, (digits) => String(this.ports[digits] ?? digits));
  }
}
