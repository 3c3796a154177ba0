import { createInterface, type Interface } from 'node:readline';
import { parseArgs } from 'node:util';
import { type ConnectOptions, connect, type Session, TlsError, type WatchEvent, ZabError } from '../../index.ts';
import { printableLines } from '../../util/printable.ts';
import { CONNECTION_OPTIONS, CONNECTION_USAGE, connectOptionsOf } from '../connection/options.ts';
import { COMMANDS, type CommandResult, type ShellContext } from './commands.ts';
import { errorText, jsonText } from './text.ts';
import { Arguments, UsageError, wordsOf } from './words.ts';

const USAGE = `Usage: zab-ensemble shell [host:port,...[/chroot]] [options] [command ...]

A ZooKeeper client like zkCli.sh. Given a command, it runs it and exits; otherwise it reads one
command per line. Without an address it connects to localhost:2181. "help" lists the commands.

  --json              print results and errors as JSON, one line each
${CONNECTION_USAGE}
Exit codes: 0 success, 1 the last command failed, 2 invalid command line, 127 unknown command.
`;

const EXIT = { ok: 0, failed: 1, misused: 2, unknown: 127 } as const;

/** The commands that the shell handles itself, with their usage. */
const BUILTINS: Readonly<Record<string, string>> = {
  close: '',
  connect: 'host:port',
  help: '',
  history: '',
  printwatches: 'on|off',
  quit: '',
  redo: 'cmdno',
  version: '',
};

const EVENTS: Readonly<Record<WatchEvent['type'], string>> = {
  created: 'NodeCreated',
  deleted: 'NodeDeleted',
  dataChanged: 'NodeDataChanged',
  childrenChanged: 'NodeChildrenChanged',
  overflow: 'EventsMissed',
};

/** Runs `zab-ensemble shell`. Resolves to the exit code. */
export async function runShell(given: readonly string[], version: string): Promise<number> {
  let begin: ShellArguments;
  try {
    begin = parseShellArguments(given);
  } catch (error) {
    process.stderr.write(`zab-ensemble: ${(error as Error).message}\n\n${USAGE}`);
    return EXIT.misused;
  }
  if (begin.isHelp) {
    process.stdout.write(USAGE);
    return EXIT.ok;
  }
  const shell = new Shell(begin, version);
  try {
    return begin.command.length > 0 ? await shell.run(begin.command) : await shell.readLines();
  } finally {
    await shell.close();
  }
}

interface ShellArguments {
  readonly servers: string;
  readonly options: ConnectOptions;
  readonly isJson: boolean;
  readonly isHelp: boolean;
  readonly command: readonly string[];
}

const OPTIONS = {
  json: { type: 'boolean', default: false },
  help: { type: 'boolean', short: 'h', default: false },
  ...CONNECTION_OPTIONS,
} as const;

const isCommand = (word: string): boolean => Object.hasOwn(COMMANDS, word) || Object.hasOwn(BUILTINS, word);

const takesValue = (word: string): boolean =>
  Object.entries(OPTIONS).some(([name, { type }]) => word === `--${name}` && type === 'string');

/** Options and the address precede the command, which has its own options. */
function parseShellArguments(given: readonly string[]): ShellArguments {
  let at = 0;
  let hasAddress = false;
  for (; at < given.length; at++) {
    const word = given[at];
    if (takesValue(word)) at++;
    if (word.startsWith('-')) continue;
    if (hasAddress || isCommand(word)) break;
    hasAddress = true;
  }
  const { values, positionals } = parseArgs({ args: given.slice(0, at), allowPositionals: true, options: OPTIONS });
  return {
    servers: positionals[0] ?? 'localhost:2181',
    options: connectOptionsOf(values),
    isJson: values.json,
    isHelp: values.help,
    command: given.slice(at),
  };
}

class Shell {
  readonly #arguments: ShellArguments;
  readonly #version: string;
  #servers: string;
  #context: ShellContext | undefined;
  #printsWatches = true;
  /** The lines so far, for `history` and `redo`. */
  readonly #lines: string[] = [];
  #input: Interface | undefined;

  constructor(begin: ShellArguments, version: string) {
    this.#arguments = begin;
    this.#version = version;
    this.#servers = begin.servers;
  }

  /** Runs one command. Resolves to the exit code. */
  async run([name, ...words]: readonly string[]): Promise<number> {
    if (!isCommand(name)) {
      this.#fail(new UsageError(`Command not found ${name}; "help" lists all commands`));
      return EXIT.unknown;
    }
    try {
      this.#print(
        Object.hasOwn(COMMANDS, name) ? await this.#runCommand(name, words) : await this.#runBuiltin(name, words),
      );
      return EXIT.ok;
    } catch (error) {
      this.#fail(error);
      return EXIT.failed;
    }
  }

  async #runCommand(name: string, words: readonly string[]): Promise<CommandResult> {
    const command = COMMANDS[name];
    const args = new Arguments(name, command, words);
    return command.run(await this.#connected(), args);
  }

  async #connected(): Promise<ShellContext> {
    if (this.#context !== undefined) return this.#context;
    const session = await connect(this.#servers, this.#arguments.options);
    // If the session ends, the next call reports it.
    this.#context = { session, watcher: this.#watcher, watches: new Map() };
    return this.#context;
  }

  async #runBuiltin(name: string, [word = '']: readonly string[]): Promise<CommandResult> {
    switch (name) {
      case 'close':
        await this.close();
        return { value: null };
      case 'connect':
        await this.close();
        if (word !== '') this.#servers = word;
        await this.#connected();
        return { value: null };
      case 'help':
        return { lines: helpLines(), value: helpLines() };
      case 'history': {
        const from = Math.max(0, this.#lines.length - 11);
        return { lines: this.#lines.slice(from).map((line, i) => `${from + i} - ${line}`), value: this.#lines };
      }
      case 'printwatches':
        if (word !== '') this.#printsWatches = word === 'on';
        return {
          lines: word === '' ? [`printwatches is ${this.#printsWatches ? 'on' : 'off'}`] : [],
          value: this.#printsWatches,
        };
      case 'redo': {
        const line = this.#lines[Number(word)];
        if (word === '' || line === undefined || line.startsWith('redo'))
          throw new UsageError('Command index out of range');
        await this.run(wordsOf(line));
        return { value: null };
      }
      case 'version':
        return { lines: [`zab-ensemble ${this.#version}`], value: this.#version };
      default:
        return { value: null };
    }
  }

  /** Reads one command per line until the input ends or "quit". Resolves with the exit code of the last command. */
  async readLines(): Promise<number> {
    const isTerminal = process.stdin.isTTY && process.stdout.isTTY;
    const input = createInterface({
      input: process.stdin,
      output: isTerminal ? process.stdout : undefined,
      completer: (line: string, done: (error: null, result: [string[], string]) => void) => {
        this.#complete(line).then((found) => done(null, found));
      },
      historySize: 1000,
    });
    this.#input = isTerminal ? input : undefined;
    if (isTerminal) {
      await this.run(['connect']);
      input.setPrompt(`${this.#servers}> `);
      input.prompt();
    }
    let code: number = EXIT.ok;
    for await (const line of input) {
      const words = wordsOf(line);
      if (words.length > 0) {
        this.#lines.push(line);
        if (words[0] === 'quit') break;
        code = await this.run(words);
      }
      if (isTerminal) input.prompt();
    }
    input.close();
    return code;
  }

  /** Completes the name of a command, or a path. */
  async #complete(line: string): Promise<[string[], string]> {
    const last = line.slice(line.lastIndexOf(' ') + 1);
    if (last === line)
      return [
        [...Object.keys(COMMANDS), ...Object.keys(BUILTINS)].filter((name) => name.startsWith(line)).sort(),
        line,
      ];
    if (!last.startsWith('/')) return [[], last];
    const parent = last.slice(0, last.lastIndexOf('/')) || '/';
    try {
      const { children } = await (await this.#connected()).session.getChildren(parent);
      const paths = children.map((name) => (parent === '/' ? `/${name}` : `${parent}/${name}`));
      return [paths.filter((path) => path.startsWith(last)).sort(), last];
    } catch {
      return [[], last];
    }
  }

  readonly #watcher = ({ type, path }: WatchEvent): void => {
    if (!this.#printsWatches) return;
    if (this.#arguments.isJson) process.stdout.write(`${jsonText({ event: type, path })}\n`);
    else write(process.stdout, `\nWATCHER::\n\nWatchedEvent state:SyncConnected type:${EVENTS[type]} path:${path}`);
    this.#input?.prompt(true);
  };

  #print({ lines = [], note, value }: CommandResult): void {
    if (this.#arguments.isJson) process.stdout.write(`${jsonText(value)}\n`);
    else if (lines.length > 0) write(process.stdout, lines.join('\n'));
    if (note !== undefined && !this.#arguments.isJson) write(process.stderr, note);
  }

  #fail(error: unknown): void {
    const code = error instanceof TlsError ? error.fault : error instanceof ZabError ? error.code : 'USAGE';
    const text = errorText(error);
    write(process.stderr, this.#arguments.isJson ? jsonText({ error: code, message: text }) : text);
  }

  async close(): Promise<void> {
    const session: Session | undefined = this.#context?.session;
    this.#context = undefined;
    await session?.close().catch(() => {});
  }
}

/** Escapes control characters for a terminal, which would interpret them. A pipe gets the data unchanged. */
function write(stream: NodeJS.WriteStream, text: string): void {
  stream.write(`${stream.isTTY ? printableLines(text) : text}\n`);
}

function helpLines(): string[] {
  const usages = [...Object.entries(COMMANDS).map(([name, { usage }]) => [name, usage]), ...Object.entries(BUILTINS)];
  return usages.map(([name, usage]) => `\t${name} ${usage}`.trimEnd()).sort();
}
