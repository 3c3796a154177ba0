import { type ParseArgsConfig, parseArgs } from 'node:util';
import { hint } from './hint.ts';

/** The command line is invalid. */
export class UsageError extends Error {}

export type OptionTable = NonNullable<ParseArgsConfig['options']>;

type Parsed<Options extends OptionTable> = ReturnType<typeof parseArgs<{ options: Options; allowPositionals: true }>>;

export type OptionValues<Options extends OptionTable> = Parsed<Options>['values'];

/** Parses options and positional arguments. Throws a {@link UsageError}, which suggests a fix for a mistyped option. */
export function parseOptions<Options extends OptionTable>(args: readonly string[], options: Options): Parsed<Options> {
  const config = { args: [...args], allowPositionals: true, options } as const;
  try {
    return parseArgs(config);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== 'ERR_PARSE_ARGS_UNKNOWN_OPTION') throw new UsageError(message);
    const { tokens } = parseArgs({ ...config, strict: false, tokens: true });
    const unknown = tokens.find((token) => token.kind === 'option' && !Object.hasOwn(options, token.name));
    // The value after `=` can be a password.
    const [word] = args[unknown?.index ?? 0].split('=');
    const names = Object.keys(options).map((name) => `--${name}`);
    throw new UsageError(`Unknown option '${word}'.${hint(word, names)}`);
  }
}
