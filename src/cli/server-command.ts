import type { LogLevel } from '../index.ts';
import { parseOptions } from './parse-options.ts';

/* The command line of the commands that take a ZooKeeper configuration file. */

export const USAGE = `Usage: zab-ensemble [options] <zoo.cfg>
       zab-ensemble members <zoo.cfg | dataDir> [<id>,<id>...] [--force]
       zab-ensemble shell [<host:port>,...] [<command>]
       zab-ensemble export <host:port | dataDir> <path>
       zab-ensemble import <file> <host:port> [<path>]
       zab-ensemble copy <host:port | dataDir> <path> [<host:port>] [<path>]
       zab-ensemble history <dataDir> <path>
       zab-ensemble show <file>
       zab-ensemble backup <dataDir> <directory>
       zab-ensemble restore <backup> <dataDir>
       zab-ensemble help [<command>]

Runs a ZooKeeper server from a ZooKeeper configuration file until SIGTERM or SIGINT.

"members" prints the membership stored by a stopped server. If a majority is lost
permanently, pass the ids of the surviving members to restart the ensemble with only those.
A dataDir needs no ids: its server becomes the only member.
Without --force it is a dry run that reports what would change and what data can be lost.

"shell" is a client like zkCli.sh. "export", "import" and "copy" move a subtree. "history", "show",
"backup" and "restore" work on the files of a server. "help <command>" describes each.

  --check             report configuration errors, settings without effect, directories that this
                      user cannot write and corrupt or missing data, then exit
  --strict            treat every warning about the file, such as an unknown key, as an error
  --log-level LEVEL   the minimum level to log: debug, info (the default), warn or error
  --log-format FORM   text (the default), or json with one object per line
  --audit-log FILE    write the audit log to this file; without this option, audit.enable=true
                      writes it to the server log
  -h, --help          print this help
  -v, --version       print the version

Exit codes: 0 stopped by a signal (or --check passed), 1 the server failed, 2 an error in the file,
in a directory that it names or on the command line. If the disk hangs during shutdown, the server
kills itself with SIGKILL.
`;

export const EXIT = { ok: 0, failed: 1, misconfigured: 2 } as const;

const LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn', 'error'];

export interface ServerCommand {
  readonly file: string;
  readonly check: boolean;
  /** The ids given to `members`. Undefined for any other command. */
  readonly members?: readonly number[];
  readonly force: boolean;
  readonly level: LogLevel;
  readonly isJson: boolean;
  readonly auditFile?: string;
  readonly isStrict?: boolean;
}

const OPTIONS = {
  check: { type: 'boolean' },
  strict: { type: 'boolean' },
  force: { type: 'boolean', default: false },
  'log-level': { type: 'string', default: 'info' },
  'log-format': { type: 'string', default: 'text' },
  'audit-log': { type: 'string' },
  help: { type: 'boolean', short: 'h' },
  version: { type: 'boolean', short: 'v' },
} as const;

/** Throws an error that describes what is wrong with the command line. */
export function parseServerCommand(args: readonly string[]): ServerCommand | 'help' | 'version' {
  const { values, positionals, refuseIneffective } = parseOptions(args, OPTIONS);
  const common = {
    ...parseLogOptions(values['log-level'], values['log-format']),
    auditFile: values['audit-log'],
    isStrict: values.strict,
  };
  if (values.help) return 'help';
  if (values.version && args.length > 1) throw new Error('--version takes no other arguments');
  if (values.version) return 'version';
  if (positionals[0] === 'members' && positionals.length > 1) {
    refuseIneffective(['check', 'audit-log'], 'on the command "members"');
    return { ...parseMembers(positionals, values.force), ...common };
  }
  if (values.force) throw new Error('--force is only valid with the command "members"');
  if (positionals.length !== 1) throw new Error(`expected one configuration file, got ${positionals.length}`);
  return { file: positionals[0], check: values.check ?? false, force: false, ...common };
}

function parseMembers(
  [, file, list, ...more]: readonly string[],
  force: boolean,
): Omit<ServerCommand, 'level' | 'isJson'> {
  if (more.length > 0) throw new Error('the member ids must be one list, such as 1,4');
  if (list !== undefined && !/^\d+(?:,\d+)*$/.test(list))
    throw new Error(`the member ids must be a list such as 1,4, not ${list}`);
  return { file, check: false, members: list?.split(',').map(Number) ?? [], force };
}

function parseLogOptions(level: string, format: string): Pick<ServerCommand, 'level' | 'isJson'> {
  // Upper case is accepted too, as in ZooKeeper's log configuration.
  const found = LEVELS.find((name) => name === level.toLowerCase());
  if (found === undefined) throw new Error(`--log-level must be ${LEVELS.join(', ')}, not ${level}`);
  if (format !== 'text' && format !== 'json') throw new Error(`--log-format must be text or json, not ${format}`);
  return { level: found, isJson: format === 'json' };
}
