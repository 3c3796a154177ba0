import { fileURLToPath } from 'node:url';
import { bundle } from '../../support/bundle.ts';
import { type Ended, RunningChild, runChild } from '../../support/children.ts';

/** The script of the command `zab-ensemble`. */
export const COMMAND: string = fileURLToPath(await bundle(new URL('../../../src/cli.ts', import.meta.url)));

/** The command `zab-ensemble` in a process of its own. */
export class ServerProcess extends RunningChild {
  constructor(...args: readonly string[]) {
    super(process.execPath, [COMMAND, ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
  }

  /** What came on the standard output from now on is looked at by {@link says}. */
  forget(): void {
    this.stdout = '';
  }

  /** Sends a signal, and rejects if the command does not end in time. */
  override stop(signal: NodeJS.Signals): Promise<Ended> {
    this.kill(signal);
    return this.ended();
  }
}

/** The end of a command that ends by itself. */
export async function run(...args: readonly string[]): Promise<Ended> {
  await using server = new ServerProcess(...args);
  return await server.ended();
}

/** The same by a user without the rights of root. */
export async function runUnprivileged(...args: readonly string[]): Promise<Pick<Ended, 'code' | 'stdout' | 'stderr'>> {
  const nobody = process.getuid?.() === 0 ? { uid: 65534, gid: 65534 } : {};
  const { code, stdout, stderr } = await runChild(process.execPath, [COMMAND, ...args], { ...nobody, mayFail: true });
  return { code, stdout, stderr };
}
