#!/usr/bin/env node
import { existsSync, readFileSync, statSync } from 'node:fs';
import { ownMessageOf } from './base/util/exceptions.ts';
import { printable } from './base/util/printable.ts';
import { check } from './cli/check.ts';
import { ConfigurationError, configureServer } from './cli/configured-server.ts';
import { hint } from './cli/hint.ts';
import { members } from './cli/members.ts';
import { serve } from './cli/serve.ts';
import { EXIT, parseServerCommand, type ServerCommand, USAGE } from './cli/server-command.ts';
import { processLogger } from './cli/server-log.ts';
import { failOnLostOutput } from './cli/standard-output.ts';
import type { Subcommand } from './cli/subcommand.ts';

/* The `zab-ensemble` command. */

/** Subcommands that parse their own arguments and resolve to the exit code. Each is loaded on demand. */
const SUBCOMMANDS: Readonly<Record<string, (args: readonly string[]) => Promise<number>>> = {
  shell: async (args) => (await import('./cli/shell/shell.ts')).runShell(args, version()),
  export: async (args) => run((await import('./cli/subtree/commands.ts')).exportCommand, args),
  import: async (args) => run((await import('./cli/subtree/commands.ts')).importCommand, args),
  copy: async (args) => run((await import('./cli/subtree/commands.ts')).copyCommand, args),
  history: async (args) => run((await import('./cli/files/history.ts')).historyCommand, args),
  show: async (args) => run((await import('./cli/files/show.ts')).showCommand, args),
  backup: async (args) => run((await import('./cli/files/backup.ts')).backupCommand, args),
  restore: async (args) => run((await import('./cli/files/backup.ts')).restoreCommand, args),
  help: async ([topic, ...more]) => (more.length > 0 ? misuse('"help" takes one command') : help(topic)),
};

const COMMAND_NAMES = [...Object.keys(SUBCOMMANDS), 'members', 'version'];

async function run(command: Subcommand, args: readonly string[]): Promise<number> {
  return (await import('./cli/subcommand.ts')).runSubcommand(command, args);
}

async function help(topic = 'help'): Promise<number> {
  if (topic !== 'help' && Object.hasOwn(SUBCOMMANDS, topic)) return SUBCOMMANDS[topic](['--help']);
  if (!COMMAND_NAMES.includes(topic) && !topic.startsWith('-')) return misuse(unknownCommand(topic));
  process.stdout.write(USAGE);
  return EXIT.ok;
}

const unknownCommand = (word: string): string => `unknown command "${printable(word)}".${hint(word, COMMAND_NAMES)}`;

function misuse(message: string): number {
  process.stderr.write(`zab-ensemble: ${message}\n\n${USAGE}`);
  return EXIT.misconfigured;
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
  processLogger(command)('error', `the server has failed: ${ownMessageOf(error)}`);
  return EXIT.failed;
}

/** A configuration file with the name of one of these commands must be given as `./NAME`. */
const RESERVED_NAMES = ['shell', 'history', 'show', 'backup', 'restore'];

/** Whether the arguments start a server from a file that has no extension, or even the name of a command. */
function namesFile([first, next]: readonly string[]): boolean {
  const mightBeServer = next === undefined || /^--(?:check|strict|log-|audit-log)/.test(next);
  return mightBeServer && !RESERVED_NAMES.includes(first) && existsSync(first) && !statSync(first).isDirectory();
}

/** Runs the command that the first argument names. Returns undefined if that is an option or a configuration file. */
function runNamedCommand(args: readonly string[]): Promise<number> | number | undefined {
  const [word = '', ...rest] = args;
  if (!/^[A-Za-z]{1,40}$/.test(word) || word === 'members' || namesFile(args)) return undefined;
  if (Object.hasOwn(SUBCOMMANDS, word)) {
    failOnLostOutput();
    return SUBCOMMANDS[word](rest);
  }
  if (word === 'version') return main(['--version', ...rest]);
  // Any other single word is reported as a missing file.
  return rest.some((arg) => !arg.startsWith('-')) || hint(word, COMMAND_NAMES) !== ''
    ? misuse(unknownCommand(word))
    : undefined;
}

async function main(args: readonly string[]): Promise<number> {
  // A server keeps running if its log cannot be written.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  const code = runNamedCommand(args);
  if (code !== undefined) return code;
  let command: ReturnType<typeof parseServerCommand>;
  try {
    command = parseServerCommand(args);
  } catch (error) {
    return misuse((error as Error).message);
  }
  if (typeof command !== 'object' || command.check || command.members !== undefined) failOnLostOutput();
  if (typeof command === 'object') return runServerCommand(command);
  process.stdout.write(command === 'help' ? USAGE : `${version()}\n`);
  return EXIT.ok;
}

main(process.argv.slice(2))
  .catch(reportFailure)
  .then((code) => {
    process.exitCode = code;
  });
