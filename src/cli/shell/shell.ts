import type { Readable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { NOT_UTF8 } from '../../base/util/text-file.ts';
import { type WatchEvent, ZabError } from '../../index.ts';
import { Arguments } from './arguments.ts';
import { callsOf, unlessAborted, Writes } from './calls.ts';
import { COMMANDS, type CommandName, type ShellCommand } from './commands.ts';
import { complete } from './completion.ts';
import { Connection } from './connection.ts';
import { COMMAND_NAMES, helpLines, SYNTAXES, unknownCommand } from './help.ts';
import { scriptLines, Terminal } from './input.ts';
import { type Invocation, parseInvocation, USAGE } from './invocation.ts';
import { type CommandResult, Output, type OutputStream } from './output.ts';
import { UsageError, wordsOf } from './words.ts';

const EXIT = { ok: 0, failed: 1, misused: 2, unknown: 127, interrupted: 130 } as const;

/** How long an interrupted shell waits for its session to close, in ms. After that the session is left to expire. */
const CLOSE_WAIT = 500;

const DONE: CommandResult = { value: null };

/** The standard streams. */
export interface ShellStreams {
  readonly stdin: Readable & { readonly isTTY?: boolean };
  readonly stdout: OutputStream;
  readonly stderr: OutputStream;
}

/** Runs `zab-ensemble shell`. Resolves to the exit code. */
export async function runShell(
  given: readonly string[],
  version: string,
  streams: ShellStreams = process,
): Promise<number> {
  let invocation: Invocation;
  try {
    invocation = parseInvocation(given);
  } catch (error) {
    streams.stderr.write(`zab-ensemble: ${(error as Error).message}\n\n${USAGE}`);
    return EXIT.misused;
  }
  if (invocation.isHelp) {
    streams.stdout.write(USAGE);
    return EXIT.ok;
  }
  const shell = new Shell(invocation, version, streams);
  const interrupt = (): void => {
    // Ending by the signal, not with an exit code, also stops the script that has started this process.
    shell.interrupt().then(() => process.kill(process.pid, 'SIGINT'));
  };
  process.once('SIGINT', interrupt);
  try {
    return await shell.main();
  } finally {
    process.off('SIGINT', interrupt);
  }
}

class Shell {
  readonly #command: readonly string[];
  readonly #stopsAtFailure: boolean;
  readonly #version: string;
  readonly #streams: ShellStreams;
  readonly #output: Output;
  readonly #connection: Connection;
  /** The lines so far, for `history` and `redo`. */
  readonly #history: string[] = [];
  #terminal: Terminal | undefined;
  #printsWatches = true;
  /** Cancels the latest command. */
  #cancellation = new AbortController();
  #running: Promise<unknown> | undefined;
  #isInterrupted = false;
  #hasQuit = false;

  constructor(
    { servers, options, waitsForServer, continuesOnError, isJson, command }: Invocation,
    version: string,
    streams: ShellStreams,
  ) {
    this.#command = command;
    this.#stopsAtFailure = !continuesOnError && !streams.stdin.isTTY;
    this.#version = version;
    this.#streams = streams;
    this.#output = new Output(streams.stdout, streams.stderr, isJson);
    this.#connection = new Connection(servers, options, waitsForServer, () => this.#terminal?.redraw());
  }

  /** Resolves to the exit code of the last command. */
  async main(): Promise<number> {
    const { stdin, stdout } = this.#streams;
    try {
      if (this.#command.length > 0) return await this.#run(this.#command);
      if (!stdin.isTTY || !stdout.isTTY) return await this.#runLines(scriptLines(stdin));
      this.#terminal = new Terminal(stdin, stdout, {
        prompt: () => `${this.#connection.description}> `,
        complete: (line) => complete(line, this.#connection.session),
        cancel: () => this.#cancellation.abort(),
      });
      await this.#run('connect');
      return await this.#runLines(this.#terminal.lines());
    } finally {
      this.#terminal?.close();
      if (!this.#isInterrupted) await this.#connection.close();
    }
  }

  /** Cancels the running command and runs no other. Resolves when the process can end. */
  async interrupt(): Promise<void> {
    this.#isInterrupted = true;
    this.#cancellation.abort();
    await this.#running;
    this.#terminal?.close();
    await Promise.race([this.#connection.close(), delay(CLOSE_WAIT)]);
  }

  async #runLines(lines: AsyncIterable<string>): Promise<number> {
    let code: number = EXIT.ok;
    let number = 0;
    for await (const line of lines) {
      number++;
      if (this.#isInterrupted) return EXIT.interrupted;
      if (line.trim() === '') continue;
      if (/^\s*\S*\0/.test(line)) {
        this.#output.error(new UsageError(`standard input ${NOT_UTF8}`));
        return EXIT.misused;
      }
      this.#history.push(line);
      if (line.trimStart().startsWith('#')) continue;
      const result = await this.#run(line, this.#stopsAtFailure ? number : undefined);
      if (this.#hasQuit) break;
      code = result;
      if (this.#output.isBroken || (this.#stopsAtFailure && code !== EXIT.ok)) break;
    }
    return code;
  }

  /**
   * Runs a line, or the words of the command line, and prints the result. Resolves to the exit code. `lineNumber` is
   * given if a failure ends the script.
   */
  #run(command: string | readonly string[], lineNumber?: number): Promise<number> {
    this.#cancellation = new AbortController();
    const running = this.#runWith(this.#cancellation.signal, command, lineNumber);
    this.#running = running;
    return running;
  }

  async #runWith(signal: AbortSignal, command: string | readonly string[], lineNumber?: number): Promise<number> {
    const writes = new Writes();
    try {
      const [name, ...words] = typeof command === 'string' ? wordsOf(command) : command;
      if (!COMMAND_NAMES.includes(name)) {
        this.#output.error(unknownCommand(name), undefined, lineNumber);
        return EXIT.unknown;
      }
      const args = this.#argumentsOf(name, words);
      if (name === 'redo') return await this.#runWith(signal, this.#recall(args.words[0]), lineNumber);
      this.#hasQuit = name === 'quit' || name === 'exit';
      if (this.#hasQuit) return EXIT.ok;
      const result = Object.hasOwn(COMMANDS, name)
        ? await this.#runCommand(COMMANDS[name as CommandName], args, signal, writes)
        : await this.#runBuiltin(name, args.words[0], signal);
      await unlessAborted(this.#output.result(result), signal);
      return this.#output.isBroken ? EXIT.failed : EXIT.ok;
    } catch (error) {
      if (signal.aborted) this.#output.error(new ZabError('ABORTED', `Cancelled: ${writes.outcome}`));
      else this.#output.error(error, writes.applied > 0 ? writes.outcome : undefined, lineNumber);
      return signal.aborted ? EXIT.interrupted : EXIT.failed;
    } finally {
      this.#output.progress.end();
    }
  }

  #argumentsOf(name: string, words: readonly string[]): Arguments {
    const args = new Arguments(name, SYNTAXES[name], words);
    // A session takes the empty path for the root, but in a script it is usually an unset variable.
    if (args.words[0] === '' && name !== 'getEphemerals')
      throw new UsageError(`the first argument of ${name} is empty`);
    if (this.#command.length > 0 && (name === 'addWatch' || args.has('w')))
      throw new UsageError('a watch has no effect on a single command: start the shell without one, and type it there');
    for (const warning of args.warnings) this.#output.warn(warning);
    return args;
  }

  /** An earlier line, which also replaces the `redo` in the history. */
  #recall(number: string): string {
    const line = /^\d+$/.test(number) ? this.#history.slice(0, -1)[Number(number)] : undefined;
    if (line === undefined) throw new UsageError('Command index out of range');
    if (wordsOf(line)[0] === 'redo') throw new UsageError('No redoing redos');
    this.#history[this.#history.length - 1] = line;
    return line;
  }

  async #runCommand(
    command: ShellCommand,
    args: Arguments,
    signal: AbortSignal,
    writes: Writes,
  ): Promise<CommandResult> {
    const context = {
      session: callsOf(await this.#connection.open(signal), signal, writes),
      watcher: this.#watcher,
      watches: this.#connection.watches,
      output: this.#output,
      stdin: this.#command.length > 0 ? this.#streams.stdin : undefined,
      signal,
    };
    return command.run(context, args);
  }

  async #runBuiltin(name: string, word: string | undefined, signal: AbortSignal): Promise<CommandResult> {
    switch (name) {
      case 'close':
        await unlessAborted(this.#connection.close(), signal);
        return DONE;
      case 'connect':
        if (word) this.#connection.servers = word;
        await unlessAborted(this.#connection.close(), signal);
        await this.#connection.open(signal);
        return DONE;
      case 'help': {
        const lines = helpLines(word);
        return { lines, value: lines, note: word === undefined ? '"help COMMAND" describes a command.' : undefined };
      }
      case 'history': {
        const from = Math.max(0, this.#history.length - 11);
        return { lines: this.#history.slice(from).map((line, i) => `${from + i} - ${line}`), value: this.#history };
      }
      case 'printwatches':
        if (word !== undefined && word !== 'on' && word !== 'off') throw new UsageError('printwatches on|off');
        if (word !== undefined) this.#printsWatches = word === 'on';
        return {
          lines: word === undefined ? [`printwatches is ${this.#printsWatches ? 'on' : 'off'}`] : [],
          value: this.#printsWatches,
        };
      case 'version':
        return { lines: [`zab-ensemble ${this.#version}`], value: this.#version };
      default:
        return DONE;
    }
  }

  readonly #watcher = (event: WatchEvent): void => {
    if (!this.#printsWatches) return;
    this.#output.event(event);
    this.#terminal?.redraw();
  };
}
