#!/usr/bin/env node
import { readFileSync } from 'node:fs';
import { check } from './cli/check.ts';
import { ConfigurationError, configureServer } from './cli/configured-server.ts';
import type { FileCommand } from './cli/files/command.ts';
import { members } from './cli/members.ts';
import { serve } from './cli/serve.ts';
import { EXIT, parseServerCommand, type ServerCommand, USAGE } from './cli/server-command.ts';
import { processLogger } from './cli/server-log.ts';

/*
 * The `zab-ensemble` command. It and the modules in cli/ import the library through index.ts, which the build keeps
 * external, so that there is one copy of each class.
 */

/** Subcommands that parse their own arguments and resolve to the exit code. Each is loaded on demand. */
const SUBCOMMANDS: Readonly<Record<string, (args: readonly string[]) => Promise<number>>> = {
  shell: async (args) => (await import('./cli/shell/shell.ts')).runShell(args, version()),
  history: async (args) => runOnFiles((await import('./cli/files/history.ts')).historyCommand, args),
  show: async (args) => runOnFiles((await import('./cli/files/show.ts')).showCommand, args),
  backup: async (args) => runOnFiles((await import('./cli/files/backup.ts')).backupCommand, args),
  restore: async (args) => runOnFiles((await import('./cli/files/backup.ts')).restoreCommand, args),
};

async function runOnFiles(command: FileCommand, args: readonly string[]): Promise<number> {
  return (await import('./cli/files/command.ts')).runFileCommand(command, args);
}

function version(): string {
  const manifest = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as { version: string };
  return manifest.version;
}

async function runServerCommand(command: ServerCommand): Promise<number> {
  const log = processLogger(command);
  try {
    const server = await configureServer(command, log);
    if (command.members !== undefined) await members(server);
    else if (command.check) await check(server);
    else await serve(server, version());
    return EXIT.ok;
  } catch (error) {
    if (!(error instanceof ConfigurationError)) return reportFailure(error, command);
    if (command.isJson) log('error', error.message);
    else process.stderr.write(`zab-ensemble: ${error.message}\n`);
    return EXIT.misconfigured;
  }
}

function reportFailure(error: unknown, command?: ServerCommand): number {
  processLogger(command)('error', `the server has failed: ${error instanceof Error ? error.message : String(error)}`);
  return EXIT.failed;
}

async function main(args: readonly string[]): Promise<number> {
  // A closed log pipe must not stop the server.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  if (Object.hasOwn(SUBCOMMANDS, args[0] ?? '')) return SUBCOMMANDS[args[0]](args.slice(1));
  let command: ReturnType<typeof parseServerCommand>;
  try {
    command = parseServerCommand(args);
  } catch (error) {
    process.stderr.write(`zab-ensemble: ${(error as Error).message}\n\n${USAGE}`);
    return EXIT.misconfigured;
  }
  if (typeof command === 'object') return runServerCommand(command);
  process.stdout.write(command === 'help' ? USAGE : `${version()}\n`);
  return EXIT.ok;
}

main(process.argv.slice(2))
  .catch(reportFailure)
  .then((code) => {
    process.exitCode = code;
  });
