import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface, type Interface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { apacheClassPath, requirePackages } from '../../compatibility/interop/apache.ts';
import type { Contention } from './contend.ts';

/*
 * Programs that use the lock and the election of a library. Their arguments are the servers and the
 * session's timeout in ms. They answer each line of the input with one line:
 *
 *   contend PATH SESSIONS TASKS SECONDS    the time of each hand-over in ms
 *   lead PATH                              "leads", as soon as they do. They lead until they are killed
 */

const source = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
const CURATOR = ['curator-client.jar', 'curator-framework.jar', 'curator-recipes.jar', 'guava.jar'];

export interface Library {
  readonly name: string;
  readonly command: readonly string[];
}

/** Compiles what must be compiled into `folder`. */
export function libraries(folder: string): Library[] {
  requirePackages('/usr/bin/javac', ...CURATOR, '/usr/bin/python3', '/usr/lib/python3/dist-packages/kazoo');
  const classPath = [folder, apacheClassPath, ...CURATOR.map((jar) => `/usr/share/java/${jar}`)].join(':');
  execFileSync('javac', ['-nowarn', '-cp', classPath, '-d', folder, source('CuratorContender.java')], {
    stdio: 'pipe',
  });
  return [
    { name: 'zab-ensemble', command: [process.execPath, ...process.execArgv, source('our-contender.ts')] },
    { name: 'Curator', command: ['java', '-Xmx512m', '-cp', classPath, 'CuratorContender'] },
    { name: 'kazoo', command: ['/usr/bin/python3', source('kazoo_contender.py')] },
  ];
}

/** One such program. */
export class Program {
  readonly #process: ChildProcess;
  readonly #lines: Interface;
  #said = '';

  constructor({ command }: Library, ports: readonly number[], timeout: number) {
    const servers = ports.map((port) => `127.0.0.1:${port}`).join(',');
    // The kernel ends the program with this process, whatever ends this process.
    this.#process = spawn('setpriv', ['--pdeathsig', 'KILL', ...command, servers, String(timeout)], { stdio: 'pipe' });
    this.#lines = createInterface({ input: this.#process.stdout! });
    this.#process.stderr!.on('data', (text) => {
      this.#said += text;
    });
  }

  readonly contend = async ({ path, sessions, tasks, seconds }: Contention): Promise<number[]> => {
    const answer = await this.#ask(`contend ${path} ${sessions} ${tasks} ${seconds}`);
    return answer === '' ? [] : answer.split(' ').map(Number);
  };

  /** Resolves when it leads. */
  async lead(path: string): Promise<void> {
    await this.#ask(`lead ${path}`);
  }

  #ask(command: string): Promise<string> {
    return new Promise((resolve, reject) => {
      const ended = (): void =>
        reject(new Error(`a program has ended before it answered ${command}:\n${this.#said.slice(-3000)}`));
      this.#lines.once('close', ended);
      this.#lines.once('line', (line) => {
        this.#lines.off('close', ended);
        resolve(line);
      });
      this.#process.stdin!.write(`${command}\n`);
    });
  }

  async kill(): Promise<void> {
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return;
    const gone = once(this.#process, 'exit');
    this.#process.kill('SIGKILL');
    await gone;
  }
}
