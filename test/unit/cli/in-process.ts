import { Writable } from 'node:stream';
import { backupCommand, restoreCommand } from '../../../src/cli/files/backup.ts';
import { historyCommand } from '../../../src/cli/files/history.ts';
import { showCommand } from '../../../src/cli/files/show.ts';
import { runSubcommand } from '../../../src/cli/subcommand.ts';
import { copyCommand, exportCommand, importCommand } from '../../../src/cli/subtree/commands.ts';

export const COMMANDS = {
  backup: backupCommand,
  history: historyCommand,
  restore: restoreCommand,
  show: showCommand,
  export: exportCommand,
  import: importCommand,
  copy: copyCommand,
};

/** Runs a subcommand as the command line does, without the time that a process takes. */
export async function run(
  name: keyof typeof COMMANDS,
  ...args: readonly string[]
): Promise<{ code: number; stdout: string; stderr: string }> {
  const written = { stdout: [] as Buffer[], stderr: [] as Buffer[] };
  const into = (where: keyof typeof written): Writable =>
    new Writable({
      write(chunk, _encoding, done) {
        written[where].push(chunk);
        done();
      },
    });
  const code = await runSubcommand(COMMANDS[name], args, { stdout: into('stdout'), stderr: into('stderr') });
  return { code, stdout: String(Buffer.concat(written.stdout)), stderr: String(Buffer.concat(written.stderr)) };
}
