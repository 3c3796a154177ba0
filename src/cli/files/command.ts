import { readFile, stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { readProperties } from '../../config/properties.ts';
import { type Moment, parseZxidHex, ZabError } from '../../index.ts';
import { printable, printableLines } from '../../util/printable.ts';
import { readTextFile } from '../../util/text-file.ts';
import { jsonText } from '../shell/text.ts';

/* What the commands on files have in common. */

export const EXIT = { ok: 0, failed: 1, misused: 2, unfinished: 3 } as const;

const OPTIONS = {
  json: { type: 'boolean' },
  from: { type: 'string' },
  to: { type: 'string' },
  recursive: { type: 'boolean', short: 'r' },
  help: { type: 'boolean', short: 'h' },
} as const;

type OptionName = keyof typeof OPTIONS;

/** What stands on the command line. */
export interface Given {
  readonly words: readonly string[];
  readonly isRecursive: boolean;
  readonly from: Moment | undefined;
  readonly to: Moment | undefined;
}

/** A command on files. `run` resolves to the exit code. */
export interface FileCommand {
  readonly usage: string;
  readonly options: readonly OptionName[];
  /** How many words it takes. */
  readonly words: number;
  run(given: Given, output: Output): Promise<number>;
}

class UsageError extends Error {}

/** Runs a command with the words behind its name. Resolves to the exit code. */
export async function runFileCommand(
  command: FileCommand,
  args: readonly string[],
  { stdout, stderr }: Streams = process,
): Promise<number> {
  const output = new Output(stdout, stderr, args.includes('--json'));
  try {
    const given = readGiven(command, args);
    if (given !== undefined) return await command.run(given, output);
    stdout.write(command.usage);
    return EXIT.ok;
  } catch (error) {
    if (error instanceof UsageError) {
      stderr.write(`zab-ensemble: ${error.message}\n\n${command.usage}`);
      return EXIT.misused;
    }
    const code = error instanceof ZabError ? error.code : 'FAILED';
    // The code is for programs.
    output.report(
      code,
      (error instanceof Error ? error.message : String(error)).replace(/^BAD_ARGUMENTS(?: \(-8\)(?: \S+)?)?: /, ''),
    );
    return EXIT.failed;
  }
}

/** Undefined if the usage was asked for. */
function readGiven({ options, words }: FileCommand, args: readonly string[]): Given | undefined {
  const { values, positionals } = parsed([...options, 'help'], args);
  if (values.help) return undefined;
  if (positionals.length !== words) throw new UsageError(`${words} arguments are needed, not ${positionals.length}`);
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
 * The folders of a server: given as its data directory or as its configuration file. Only two keys of
 * the file count, so it may be one that this server would refuse.
 */
export async function findHomes(path: string): Promise<{ readonly dataDir: string; readonly dataLogDir?: string }> {
  const found = await stat(path).catch(() => undefined);
  if (!found?.isFile()) return { dataDir: resolve(path) };
  const { text } = readTextFile(await readFile(path));
  const values = new Map(readProperties(text).map(({ key, value }) => [key, value]));
  const [dataDir, dataLogDir] = [values.get('dataDir'), values.get('dataLogDir')];
  if (!dataDir) throw new UsageError(`${path}: it has no dataDir`);
  return { dataDir: resolve(dataDir), dataLogDir: dataLogDir ? resolve(dataLogDir) : undefined };
}

/** Where a command writes to. */
export interface Streams {
  readonly stdout: NodeJS.WritableStream;
  readonly stderr: NodeJS.WritableStream;
}

/** The output of a command: any number of lines, for a reader that may be slower. */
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

  /** Tells on the standard error what went wrong. */
  report(code: string, message: string): void {
    this.#stderr.write(
      this.isJson ? `${jsonText({ error: code, message })}\n` : `zab-ensemble: ${printableLines(message)}\n`,
    );
  }

  /** Adds one line, whatever characters the text has. */
  line(text: string): void {
    this.#text += `${printable(text)}\n`;
  }

  /** Resolves to false when nobody reads any more. */
  flush(): Promise<boolean> {
    const text = this.#text;
    this.#text = '';
    if (text === '') return Promise.resolve(true);
    return new Promise((done) => this.#stdout.write(text, (error) => done(!error)));
  }

  /** Writes when much has come together. */
  flushLater(): Promise<boolean> {
    return this.#text.length < 0x10000 ? Promise.resolve(true) : this.flush();
  }
}
