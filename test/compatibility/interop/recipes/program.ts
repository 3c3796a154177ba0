import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { apacheClassPath, requirePackages } from '../apache.ts';
import { JAVA_FLAGS, JAVAC_FLAGS } from '../matrix/tools.ts';

/* Programs of this folder that use the recipes of Curator and kazoo. */

const JARS = [
  'curator-client.jar',
  'curator-framework.jar',
  'curator-recipes.jar',
  'curator-x-discovery.jar',
  'guava.jar',
  'jackson-core.jar',
  'jackson-databind.jar',
  'jackson-annotations.jar',
];
const classPath = [apacheClassPath, ...JARS.map((jar) => `/usr/share/java/${jar}`)].join(':');
const source = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

/** A program that runs until its standard input ends. */
export class Program {
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;
  #errors = '';

  private constructor(command: readonly string[]) {
    // The kernel ends the program with this process, whatever ends this process.
    this.#child = spawn('setpriv', ['--pdeathsig', 'KILL', ...command], { stdio: ['pipe', 'pipe', 'pipe'] });
    this.#lines = createInterface({ input: this.#child.stdout! })[Symbol.asyncIterator]();
    this.#child.stderr?.on('data', (text) => {
      this.#errors += text;
    });
  }

  /** Compiles `NAME.java` into `dir` and runs it. */
  static java(dir: string, name: string, ...args: string[]): Program {
    requirePackages('/usr/bin/javac', ...JARS);
    execFileSync('javac', [...JAVAC_FLAGS, '-cp', classPath, '-d', dir, source(`${name}.java`)], { stdio: 'pipe' });
    return new Program(['java', ...JAVA_FLAGS, '-cp', `${dir}:${classPath}`, name, ...args]);
  }

  static python(file: string, ...args: string[]): Program {
    requirePackages('/usr/bin/python3', '/usr/lib/python3/dist-packages/kazoo');
    return new Program(['/usr/bin/python3', source(file), ...args]);
  }

  tell(line: string): void {
    this.#child.stdin?.write(`${line}\n`);
  }

  /** The next line that it prints. */
  async answer(): Promise<string> {
    const { value, done } = await this.#lines.next();
    if (done) throw new Error(`the program has ended: ${this.#errors}`);
    return value;
  }

  /** Throws what the program has said if it has ended. */
  mustRun(): void {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null)
      throw new Error(`the program has ended: ${this.#errors}`);
  }

  async finish(): Promise<void> {
    const gone = once(this.#child, 'close');
    this.#child.stdin?.end();
    const [code] = await gone;
    expect(code, this.#errors).toBe(0);
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }
}
