import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect } from 'vitest';
import { RunningChild, runChildSync } from '../../../support/children.ts';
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
const source = (name: string): string => join(import.meta.dirname, name);

/** A program that runs until its standard input ends. */
export class Program {
  readonly #child: RunningChild;
  readonly #lines: AsyncIterator<string>;

  private constructor([command, ...args]: readonly string[]) {
    this.#child = new RunningChild(command, args, { diesWithParent: true });
    this.#lines = createInterface({ input: this.#child.process.stdout! })[Symbol.asyncIterator]();
  }

  /** Compiles `NAME.java` into `dir` and runs it. */
  static java(dir: string, name: string, ...args: string[]): Program {
    requirePackages('/usr/bin/javac', ...JARS);
    runChildSync('javac', [...JAVAC_FLAGS, '-cp', classPath, '-d', dir, source(`${name}.java`)]);
    return new Program(['java', ...JAVA_FLAGS, '-cp', `${dir}:${classPath}`, name, ...args]);
  }

  static python(file: string, ...args: string[]): Program {
    requirePackages('/usr/bin/python3', '/usr/lib/python3/dist-packages/kazoo');
    return new Program(['/usr/bin/python3', source(file), ...args]);
  }

  tell(line: string): void {
    this.#child.process.stdin?.write(`${line}\n`);
  }

  /** The next line that it prints. */
  async answer(): Promise<string> {
    const { value, done } = await this.#lines.next();
    if (done) throw new Error(`the program has ended: ${this.#child.stderr}`);
    return value;
  }

  /** Throws what the program has said if it has ended. */
  mustRun(): void {
    if (!this.#child.isRunning) throw new Error(`the program has ended: ${this.#child.stderr}`);
  }

  async finish(): Promise<void> {
    this.#child.process.stdin?.end();
    const { code } = await this.#child.closed;
    expect(code, this.#child.stderr).toBe(0);
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }
}
