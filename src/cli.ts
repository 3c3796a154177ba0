#!/usr/bin/env node
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import type Long from 'long';
import type { FileCommand } from './cli/files/command.ts';
import { checkData, dryRunLogger, dryRunStorage, hasLockFile } from './cli/inspect.ts';
import { LineFile } from './cli/line-file.ts';
import { forceMembers } from './config/forced-members.ts';
import { findFileTroubles, findFolderTroubles } from './host/config/directories.ts';
import {
  type AuditLog,
  configFromZooCfg,
  createEnsembleNode,
  type EnsembleNode,
  type EnsembleNodeOptions,
  fileStorage,
  keepMembers,
  type LogLevel,
  lineLogger,
  type ServerSpec,
  systemClock,
  ZabError,
} from './index.ts';

/* `npx zab-ensemble zoo.cfg` runs a server from a ZooKeeper configuration file. */

const USAGE = `Usage: zab-ensemble [options] <zoo.cfg>
       zab-ensemble members <zoo.cfg> [<id>,<id>... [--force]]
       zab-ensemble shell [<host:port>,...] [<command>]
       zab-ensemble history <dataDir> <path>
       zab-ensemble show <file>
       zab-ensemble backup <dataDir> <folder>
       zab-ensemble restore <backup> <dataDir>

Runs a ZooKeeper server from a ZooKeeper configuration file until SIGTERM or SIGINT.

With "members" it prints the members that the stopped server of this file knows. If a majority of
them is lost for good, the server can begin again with those that are left: their ids are given.
Without --force the command only tells what would happen, and what can be lost.

With "shell" it talks to servers, like zkCli.sh. With "history", "show", "backup" and "restore" it
works on their files. Each has a --help of its own.

  --check             report errors in the file, settings without effect, folders that this
                      user can't write and data that is corrupt or missing, and exit
  --strict            treat every warning about the file, such as an unknown key, as an error
  --log-level LEVEL   the lowest level that is logged: debug, info (the default), warn or error
  --log-format FORM   text (the default), or json with one object per line
  --audit-log FILE    tell in this file who changes what; with audit.enable=true and without this
                      option the log has these lines
  -h, --help          print this
  -v, --version       print the version

Exit codes: 0 stopped by a signal (or the file is in order), 1 the server has failed,
2 an error in the file, in a folder that it names or on the command line. A server whose disk hangs
while it stops ends by SIGKILL.
`;

const EXIT = { ok: 0, failed: 1, misconfigured: 2 } as const;

/** How long the process may take to exit after its node has ended, ms. */
const EXIT_TIMEOUT = 2000;

const LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn', 'error'];

interface Command {
  readonly file: string;
  readonly check: boolean;
  /** The members that are left; undefined if a server is to run. */
  readonly members?: readonly number[];
  readonly force: boolean;
  readonly level: LogLevel;
  readonly isJson: boolean;
  readonly auditFile?: string;
  readonly isStrict?: boolean;
}

/** Reports a wrong file or command line, without a stack. */
function refuse(message: string): void {
  if (command?.isJson) log('error', message);
  else process.stderr.write(`zab-ensemble: ${message}\n`);
  process.exitCode = EXIT.misconfigured;
}

function version(): string {
  const manifest = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as { version: string };
  return manifest.version;
}

/** Reads the command line; undefined if there is nothing left to do. */
function readCommand(): Command | undefined {
  try {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: {
        check: { type: 'boolean' },
        strict: { type: 'boolean' },
        force: { type: 'boolean', default: false },
        'log-level': { type: 'string', default: 'info' },
        'log-format': { type: 'string', default: 'text' },
        'audit-log': { type: 'string' },
        help: { type: 'boolean', short: 'h' },
        version: { type: 'boolean', short: 'v' },
      },
    });
    const form = {
      ...readLogForm(values['log-level'], values['log-format']),
      auditFile: values['audit-log'],
      isStrict: values.strict,
    };
    if (values.help) process.stdout.write(USAGE);
    else if (values.version) process.stdout.write(`${version()}\n`);
    else if (positionals[0] === 'members' && positionals.length > 1)
      return { ...readMembers(positionals, values.force), ...form };
    else if (values.force) throw new Error('--force belongs to the command "members"');
    else if (positionals.length === 1)
      return { file: positionals[0], check: values.check ?? false, force: false, ...form };
    else throw new Error(`one configuration file is needed, not ${positionals.length}`);
  } catch (error) {
    process.stderr.write(`zab-ensemble: ${(error as Error).message}\n\n${USAGE}`);
    process.exitCode = EXIT.misconfigured;
  }
  return undefined;
}

function readMembers([, file, list, ...more]: readonly string[], force: boolean): Omit<Command, 'level' | 'isJson'> {
  if (more.length > 0) throw new Error('the ids of the members are one list, such as 1,4');
  if (list === undefined && force) throw new Error('--force needs the ids of the members that are left, such as 1,4');
  if (list !== undefined && !/^\d+(?:,\d+)*$/.test(list))
    throw new Error(`the ids of the members must be a list such as 1,4, not ${list}`);
  return { file, check: false, members: list?.split(',').map(Number) ?? [], force };
}

function readLogForm(level: string, format: string): Pick<Command, 'level' | 'isJson'> {
  // In upper case too, as in ZooKeeper's own log configuration.
  const found = LEVELS.find((name) => name === level.toLowerCase());
  if (found === undefined) throw new Error(`--log-level must be ${LEVELS.join(', ')}, not ${level}`);
  if (format !== 'text' && format !== 'json') throw new Error(`--log-format must be text or json, not ${format}`);
  return { level: found, isJson: format === 'json' };
}

/**
 * Creates the server that the file describes, without starting it; undefined if the file has an
 * error.
 */
async function nodeOf(file: string): Promise<{ node: EnsembleNode; options: EnsembleNodeOptions } | undefined> {
  try {
    const { options, warnings } = await configFromZooCfg(file);
    if (command?.isStrict && warnings.length > 0)
      throw new ZabError('BAD_OPTIONS', warnings.map((text) => `${file}: ${text}`).join('\n'));
    for (const warning of warnings) log('warn', `${file}: ${warning}`);
    const auditFile = command?.check || command?.members !== undefined ? undefined : command?.auditFile;
    const audit = auditFile === undefined ? options.audit : auditTo(auditFile);
    return { node: createEnsembleNode({ ...options, logger: log, audit }), options };
  } catch (error) {
    if (!(error instanceof ZabError)) throw error;
    // Errors of the file's reader begin with its name, those of the options do not.
    refuse(error.message.startsWith(file) ? error.message : `${file}: ${error.message}`);
    return undefined;
  }
}

/** Throws a ZabError if the file can't be written. */
function auditTo(path: string): AuditLog {
  try {
    const file = new LineFile(path, (error) => log('error', `lines for the audit log are lost: ${error.message}`));
    const write = lineLogger({ format: command?.isJson ? 'json' : 'text', write: (line) => file.add(line) });
    return (line, entry) =>
      command?.isJson ? write('info', entry.command ?? entry.operation, { ...entry }) : write('info', line);
  } catch (error) {
    throw new ZabError('BAD_OPTIONS', `--audit-log: ${(error as Error).message}`);
  }
}

function describe(options: EnsembleNodeOptions): string {
  const { id, servers, standalone, dataDir } = options;
  return `server ${id}, ${standalone ? 'standalone' : `one of ${servers.length}`}, data in ${dataDir}, ${clientsOf(options)}`;
}

function clientsOf(options: EnsembleNodeOptions): string {
  const { clientPort, clientHost, clientPortUnification, secureClientPort, secureClientHost } = options;
  const ports = [
    clientPort &&
      `clients ${clientPortUnification ? 'with TLS or without ' : ''}on ${shownPort(clientPort, clientHost)}`,
    secureClientPort && `clients over TLS on ${shownPort(secureClientPort, secureClientHost)}`,
  ];
  return ports.filter(Boolean).join(', ') || 'no client port';
}

/** With an asterisk for all addresses, as in `ss` and `netstat`. */
function shownPort(port: number, host = '::'): string {
  if (host === '::') return `*:${port}`;
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** Reports whether a server with this file could run here. */
async function check(file: string, options: EnsembleNodeOptions): Promise<void> {
  const { dataDir = '', dataLogDir = dataDir } = options;
  const troubles = await findFolderTroubles([dataDir, dataLogDir]);
  if (troubles.length === 0) await checkData(options, log).catch((error: Error) => troubles.push(error.message));
  if (command?.auditFile !== undefined) troubles.push(...(await findFileTroubles(command.auditFile)));
  if (troubles.length > 0) return refuse(troubles.map((trouble) => `${file}: ${trouble}`).join('\n'));
  const text = `${file} is in order: ${describe(options)}`;
  if (command?.isJson) log('info', text);
  else process.stdout.write(`${text}\n`);
}

/** Reports the members of a stopped server, or forces others on it. */
async function members(
  file: string,
  options: EnsembleNodeOptions,
  ids: readonly number[],
  force: boolean,
): Promise<void> {
  const { dataDir = '', dataLogDir } = options;
  try {
    const storage = force ? fileStorage({ dataDir, dataLogDir }) : await dryRunStorage(options);
    const server = {
      ...options,
      storage,
      clock: systemClock(),
      logger: force ? log : dryRunLogger(log),
      mayRun: !force && hasLockFile(dataDir),
    };
    process.stdout.write(`${await forceMembers(server, ids, force)}\n`);
  } catch (error) {
    refuse(`${file}: ${(error as Error).message}`);
  }
}

/** Saves the members of a reconfigured ensemble where the next start reads them. */
async function keep(file: string, id: number, version: Long, servers: readonly ServerSpec[]): Promise<void> {
  if (!servers.some((server) => server.id === id)) {
    return log(
      'warn',
      'this server is not among the members of the ensemble any more: it follows without a vote until it is stopped',
    );
  }
  try {
    const kept = await keepMembers(file, version, servers, id);
    if (kept !== undefined) log('info', `the members of the ensemble have changed and are saved in ${kept}`);
  } catch (error) {
    log('error', 'could not save the members of the ensemble in the configuration file: only dataDir has them', {
      error,
    });
  }
}

/** Runs the server until a signal stops it or it fails. */
async function serve(node: EnsembleNode, options: EnsembleNodeOptions, file: string): Promise<void> {
  let stopping = false;
  const stop = (signal: NodeJS.Signals): void => {
    log('info', `stopping: ${signal}`);
    stopping = true;
    node.stop();
  };
  // Only once: a second signal ends a process that does not finish.
  process.once('SIGTERM', stop);
  process.once('SIGINT', stop);
  node.on('role', (role) => role !== 'stopped' && log('info', role.toUpperCase()));
  node.on('serving', (serving) => {
    if (!serving) return log(stopping ? 'info' : 'warn', 'not serving');
    const under = node.leaderId === node.id ? '' : ` server ${node.leaderId}`;
    log('info', `serving: ${node.role}${under}, epoch ${node.epoch}, ${clientsOf(options)}`);
  });
  let kept = Promise.resolve();
  node.on('config', (version, servers) => {
    kept = kept.then(() => keep(file, node.id, version, servers));
  });
  log('info', `zab-ensemble ${version()} on Node ${process.version}, process ${process.pid}: ${describe(options)}`);
  try {
    await node.start();
    await node.closed;
  } catch (error) {
    // A start that a signal interrupts is not a failure.
    if (!stopping) throw error;
    await node.closed;
  } finally {
    process.off('SIGTERM', stop);
    process.off('SIGINT', stop);
    node.closed.catch(() => {}).then(() => setTimeout(terminate, EXIT_TIMEOUT).unref());
  }
  log('info', 'stopped');
}

/** Ends a process with a thread that is stuck in a system call. `process.exit` would wait for that thread. */
function terminate(): void {
  log('error', 'a system call has not returned, probably on a hung disk: killing the process');
  process.kill(process.pid, 'SIGKILL');
  // The first process of a container cannot kill itself.
  process.abort();
}

/** Writes warnings and errors to the standard error, and other lines to the standard output. */
function writeLine(line: string, level: LogLevel): void {
  const stream = level === 'warn' || level === 'error' ? process.stderr : process.stdout;
  stream.write(`${line}\n`);
}

/** Commands with a command line of their own. A call loads only what it needs. */
const COMMANDS: Readonly<Record<string, (args: readonly string[]) => Promise<number>>> = {
  shell: async (args) => (await import('./cli/shell/shell.ts')).runShell(args, version()),
  history: async (args) => runOnFiles((await import('./cli/files/history.ts')).historyCommand, args),
  show: async (args) => runOnFiles((await import('./cli/files/show.ts')).showCommand, args),
  backup: async (args) => runOnFiles((await import('./cli/files/backup.ts')).backupCommand, args),
  restore: async (args) => runOnFiles((await import('./cli/files/backup.ts')).restoreCommand, args),
};

async function runOnFiles(other: FileCommand, args: readonly string[]): Promise<number> {
  return (await import('./cli/files/command.ts')).runFileCommand(other, args);
}

const own = Object.hasOwn(COMMANDS, process.argv[2] ?? '') ? COMMANDS[process.argv[2]] : undefined;
const command = own === undefined ? readCommand() : undefined;
const writeLog = lineLogger({ level: command?.level, format: command?.isJson ? 'json' : 'text', write: writeLine });

function log(level: LogLevel, text: string, fields: Readonly<Record<string, unknown>> = {}): void {
  // Every line of this process is about the same server.
  const { server: _, ...rest } = fields;
  writeLog(level, text, rest);
}

async function main(): Promise<void> {
  // A closed log pipe must not stop the server.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
  if (own !== undefined) {
    process.exitCode = await own(process.argv.slice(3));
    return;
  }
  if (command === undefined) return;
  const made = await nodeOf(command.file);
  if (made === undefined) return;
  if (command.members !== undefined) await members(command.file, made.options, command.members, command.force);
  else if (command.check) await check(command.file, made.options);
  else await serve(made.node, made.options, command.file);
}

main().catch((error: unknown) => {
  log('error', `the server has failed: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = EXIT.failed;
});
