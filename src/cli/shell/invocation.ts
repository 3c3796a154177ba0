import type { ConnectOptions } from '../../index.ts';
import { CONNECTION_OPTIONS, CONNECTION_USAGE, connectOptionsOf } from '../connection/options.ts';
import { hint } from '../hint.ts';
import { parseOptions } from '../parse-options.ts';
import { COMMAND_NAMES } from './help.ts';

export const USAGE = `Usage: zab-ensemble shell [host:port,...[/chroot]] [options] [command ...]

A ZooKeeper client like zkCli.sh. Given a command, it runs it and exits; otherwise it reads one
command per line. Without an address it connects to localhost:2181. "help" lists the commands.

  --continue-on-error
                      go on after a line that fails, as zkCli does, and exit with the code of the
                      last command; without it, a script stops at its first failure
  --json              print results and errors as JSON, one line each
  --server ADDRESS    the address, as an option
  --wait              retry a closed port until the timeout, for a server that is starting
${CONNECTION_USAGE}
zkCli's options -server, -timeout, -r and -waitforconnection also work.

Exit codes: 0 success, 1 a command failed, 2 invalid command line, 127 unknown command.
`;

/** The command line of `zab-ensemble shell`. */
export interface Invocation {
  readonly servers: string;
  readonly options: ConnectOptions;
  readonly waitsForServer: boolean;
  readonly continuesOnError: boolean;
  readonly isJson: boolean;
  readonly isHelp: boolean;
  readonly command: readonly string[];
}

const OPTIONS = {
  'continue-on-error': { type: 'boolean', default: false },
  json: { type: 'boolean', default: false },
  help: { type: 'boolean', short: 'h', default: false },
  server: { type: 'string' },
  wait: { type: 'boolean', default: false },
  ...CONNECTION_OPTIONS,
} as const;

const ZKCLI_OPTIONS: ReadonlyMap<string, string> = new Map([
  ['-server', '--server'],
  ['-timeout', '--timeout'],
  ['-r', '--read-only'],
  ['-waitforconnection', '--wait'],
]);

const OPTION_NAMES = ['-h', ...Object.keys(OPTIONS).map((name) => `--${name}`)];

const takesValue = (word: string): boolean =>
  Object.entries(OPTIONS).some(([name, { type }]) => word === `--${name}` && type === 'string');

function checkedOption(word: string): string {
  const option = ZKCLI_OPTIONS.get(word) ?? word;
  const [name] = option.split('=');
  if (name === '--' || OPTION_NAMES.includes(name)) return option;
  if (name === '-client-configuration')
    throw new Error('-client-configuration is not supported: use the TLS options and --jaas instead');
  throw new Error(`Unknown option '${name}'.${hint(name, [...OPTION_NAMES, '-waitforconnection'])}`);
}

/** Whether the first positional argument is the command, even a mistyped one. An address never precedes a path. */
const startsCommand = ([word, next]: readonly string[]): boolean =>
  COMMAND_NAMES.includes(word) || (/^\w+$/.test(word) && word !== 'localhost' && next?.startsWith('/') === true);

/** Options and the address precede the command, which has its own options. */
export function parseInvocation(given: readonly string[]): Invocation {
  const args: string[] = [];
  const rest = [...given];
  let address: string | undefined;
  while (rest.length > 0) {
    if (rest[0].startsWith('-')) {
      const option = checkedOption(rest.shift()!);
      args.push(option, ...rest.splice(0, takesValue(option) ? 1 : 0));
    } else if (address !== undefined || args.some((arg) => arg.startsWith('--server=') || arg === '--server')) break;
    else if (startsCommand(rest)) break;
    else address = rest.shift();
  }
  const { values, positionals, refuseIneffective } = parseOptions(args, OPTIONS);
  if (positionals.length > 0) throw new Error('the options must precede --');
  if (rest.length > 0) refuseIneffective(['continue-on-error'], 'on a single command');
  if (address !== undefined && values.server !== undefined)
    throw new Error(`two addresses were given: ${address} and ${values.server}`);
  return {
    servers: address ?? values.server ?? 'localhost:2181',
    options: connectOptionsOf(values),
    waitsForServer: values.wait,
    continuesOnError: values['continue-on-error'],
    isJson: values.json,
    isHelp: values.help,
    command: rest,
  };
}
