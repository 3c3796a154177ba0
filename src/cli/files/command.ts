import { readFile, stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { readProperties } from '../../config/properties.ts';
import { type Moment, parseZxidHex, ZabError } from '../../index.ts';
import { isStorageError } from '../../model/errors.ts';
import { printable, printableLines } from '../../util/printable.ts';
import { readTextFile } from '../../util/text-file.ts';
import { jsonText } from '../shell/text.ts';

/* Shared code of the commands that work on files. */

export const EXIT = { ok: 0, failed: 1, misused: 2, unfinished: 3 } as const;

const OPTIONS = {
  json: { type: 'boolean' },
  from: { type: 'string' },
  to: { type: 'string' },
  recursive: { type: 'boolean', short: 'r' },
  help: { type: 'boolean', short: 'h' },
} as const;

type OptionName = keyof typeof OPTIONS;

/** The parsed command line. */
export interface FileArguments {
  readonly words: readonly string[];
  readonly isRecursive: boolean;
  readonly from: Moment | undefined;
  readonly to: Moment | undefined;
}

/** A command on files. `run` resolves to the exit code. */
export interface FileCommand {
  readonly usage: string;
  readonly options: readonly OptionName[];
  /** The number of positional arguments. */
  readonly words: number;
  run(given: FileArguments, output: Output): Promise<number>;
}

class UsageError extends Error {}

/** Runs a command with the arguments after its name. Resolves with the exit code. */
export async function runFileCommand(
  command: FileCommand,
  args: readonly string[],
  { stdout, stderr }: Streams = process,
): Promise<number> {
  const output = new Output(stdout, stderr, args.includes('--json'));
  try {
    const given = parseArguments(command, args);
    if (given !== undefined) return await command.run(given, output);
    stdout.write(command.usage);
    return EXIT.ok;
  } catch (error) {
    if (error instanceof UsageError) {
      stderr.write(`zab-ensemble: ${error.message}\n\n${command.usage}`);
      return EXIT.misused;
    }
    const code = error instanceof ZabError && !isStorageError(error) ? error.code : 'FAILED';
    // The code is for programs.
    output.report(
      code,
      (error instanceof Error ? error.message : String(error)).replace(/^BAD_ARGUMENTS(?: \(-8\)(?: \S+)?)?: /, ''),
    );
    return EXIT.failed;
  }
}

/** Returns undefined for `--help`. */
function parseArguments({ options, words }: FileCommand, args: readonly string[]): FileArguments | undefined {
  const { values, positionals } = parsed([...options, 'help'], args);
  if (values.help) return undefined;
  if (positionals.length !== words)
    throw new UsageError(`expected ${words} ${words === 1 ? 'argument' : 'arguments'}, got ${positionals.length}`);
  return {
    words: positionals,
    isRecursive: values.recursive === true,
    from: readMoment('--from', values.from),
    to: readMoment('--to', values.to),
  };
}

function parsed(names: readonly OptionName[], args: readonly string[]) {
  const options = Object.fromEntries(names.map((name) => [name, OPTIONS[name]])) as typeof OPTIONS;
  try {
    return parseArgs({ args: [...args], allowPositionals: true, options });
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

/** Reads a zxid, such as `0x500000123`, or a time. */
function readMoment(option: string, text: string | undefined): Moment | undefined {
  if (text === undefined) return undefined;
  const zxid = text.startsWith('0x') ? parseZxidHex(text.slice(2)) : undefined;
  if (zxid !== undefined) return { zxid };
  const time = /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(text) : Number.NaN;
  if (Number.isNaN(time))
    throw new UsageError(
      `${option} must be a zxid such as 0x500000123 or a time such as 2026-12-19T08:00Z, not ${text}`,
    );
  return { time };
}

/**
 * Resolves the directories of a server from its data directory or its configuration file. Only two keys of the file are
 * read, so it can be a file that this server would reject.
 */
export async function findDirectories(
  path: string,
): Promise<{ readonly dataDir: string; readonly dataLogDir?: string }> {
  const found = await stat(path).catch(() => undefined);
  if (!found?.isFile()) return { dataDir: resolve(path) };
  const { text } = readTextFile(await readFile(path));
  const values = new Map(readProperties(text).map(({ key, value }) => [key, value]));
  const [dataDir, dataLogDir] = [values.get('dataDir'), values.get('dataLogDir')];
  if (!dataDir) throw new UsageError(`${path}: dataDir is not set`);
  return { dataDir: resolve(dataDir), dataLogDir: dataLogDir ? resolve(dataLogDir) : undefined };
}

/** Where a command writes to. */
export interface Streams {
  readonly stdout: NodeJS.WritableStream;
  readonly stderr: NodeJS.WritableStream;
}

/** The buffered output of a command, with backpressure for a slow reader. */
export class Output {
  readonly #stdout: NodeJS.WritableStream;
  readonly #stderr: NodeJS.WritableStream;
  readonly isJson: boolean;
  #text = '';

  constructor(stdout: NodeJS.WritableStream, stderr: NodeJS.WritableStream, isJson: boolean) {
    this.#stdout = stdout;
    this.#stderr = stderr;
    this.isJson = isJson;
  }

  /** Reports an error on standard error. */
  report(code: string, message: string): void {
    this.#stderr.write(
      this.isJson ? `${jsonText({ error: code, message })}\n` : `zab-ensemble: ${printableLines(message)}\n`,
    );
  }

  /** Adds one line, with control characters escaped. */
  line(text: string): void {
    this.#text += `${printable(text)}\n`;
  }

  /** Resolves with false if the reader has closed the pipe. */
  flush(): Promise<boolean> {
    const text = this.#text;
    this.#text = '';
    if (text === '') return Promise.resolve(true);
    return new Promise((done) => this.#stdout.write(text, (error) => done(!error)));
  }

  /** Flushes only if the buffer is large. */
  flushLater(): Promise<boolean> {
    return this.#text.length < 0x10000 ? Promise.resolve(true) : this.flush();
  }
}
