import { isStorageError } from '../base/model/errors.ts';
import { ownMessageOf } from '../base/util/exceptions.ts';
import { printableLines } from '../base/util/printable.ts';
import { ZabError } from '../index.ts';
import { Output, type Streams } from './output.ts';
import { type OptionTable, type ParsedOptions, parseOptions, UsageError } from './parse-options.ts';

export const EXIT = { ok: 0, failed: 1, misused: 2, unfinished: 3, interrupted: 130 } as const;

const COMMON_OPTIONS = { json: { type: 'boolean' }, help: { type: 'boolean', short: 'h' } } as const;

/** The parsed command line. */
export interface SubcommandArguments<Options extends OptionTable> extends Omit<ParsedOptions<Options>, 'positionals'> {
  readonly words: readonly string[];
}

/** A command that does one task and exits. `run` resolves to the exit code. */
export interface Subcommand<Options extends OptionTable = OptionTable> {
  readonly usage: string;
  /** The command's options besides `--json` and `--help`. */
  readonly options: Options;
  /** The minimum and maximum number of positional arguments. */
  readonly words: readonly [min: number, max: number];
  run(given: SubcommandArguments<Options>, output: Output): Promise<number>;
}

/** Runs a command with the arguments after its name. Resolves with the exit code. */
export async function runSubcommand(
  command: Subcommand,
  args: readonly string[],
  streams: Streams = process,
): Promise<number> {
  const output = new Output(streams, args.includes('--json'));
  try {
    const { values, positionals, refuseIneffective } = parseOptions(args, { ...command.options, ...COMMON_OPTIONS });
    if (values.help) {
      streams.stdout.write(command.usage);
      return EXIT.ok;
    }
    checkCount(positionals.length, command.words);
    return await command.run({ words: positionals, values, refuseIneffective }, output);
  } catch (error) {
    return reportFailure(error, command, output, streams);
  } finally {
    output.end();
  }
}

function checkCount(count: number, [min, max]: Subcommand['words']): void {
  if (count >= min && count <= max) return;
  const expected = min === max ? min : `${min} or ${max}`;
  throw new UsageError(`expected ${expected} ${max === 1 ? 'argument' : 'arguments'}, got ${count}`);
}

function reportFailure(error: unknown, { usage }: Subcommand, output: Output, { stderr }: Streams): number {
  if (error instanceof UsageError) {
    output.end();
    stderr.write(`zab-ensemble: ${printableLines(error.message)}\n\n${usage}`);
    return EXIT.misused;
  }
  const code = error instanceof ZabError && !isStorageError(error) ? error.code : 'FAILED';
  const message = ownMessageOf(error);
  // The code is for programs.
  output.report(code, message.replace(/^BAD_ARGUMENTS(?: \(-8\)(?: \S+)?)?: /, ''));
  return code === 'ABORTED' ? EXIT.interrupted : EXIT.failed;
}
