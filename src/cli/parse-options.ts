import { type ParseArgsConfig, parseArgs } from 'node:util';
import { hint } from './hint.ts';

/** The command line is invalid. */
export class UsageError extends Error {}

export type OptionTable = NonNullable<ParseArgsConfig['options']>;

type Parsed<Options extends OptionTable> = ReturnType<
  typeof parseArgs<{ options: Options; allowPositionals: true; tokens: true }>
>;

export type OptionValues<Options extends OptionTable> = Parsed<Options>['values'];

/** A command line whose syntax is valid. */
export interface ParsedOptions<Options extends OptionTable> {
  readonly values: OptionValues<Options>;
  readonly positionals: string[];
  /** Throws a {@link UsageError} if one of these options was typed. `when` continues "has no effect". */
  readonly refuseIneffective: (names: readonly string[], when: string) => void;
}

/**
 * Parses options and positional arguments. Throws a {@link UsageError} for an unknown option, for a value that another
 * would replace, and for an empty one, which is usually an unset variable.
 */
export function parseOptions<Options extends OptionTable>(
  args: readonly string[],
  options: Options,
): ParsedOptions<Options> {
  const { values, positionals, tokens } = parseKnown(args, options);
  const typed = new Map<string, string | undefined>();
  for (const token of tokens) {
    if (token.kind !== 'option') continue;
    const { name, value } = token;
    if (value === '') throw new UsageError(`--${name} is empty`);
    if (typed.has(name) && typed.get(name) !== value && !options[name].multiple)
      throw new UsageError(`--${name} can have only one value`);
    typed.set(name, value);
  }
  if (positionals.includes('')) throw new UsageError(`argument ${positionals.indexOf('') + 1} is empty`);
  const refuseIneffective = (names: readonly string[], when: string): void => {
    const name = names.find((one) => typed.has(one));
    if (name !== undefined) throw new UsageError(`--${name} has no effect ${when}`);
  };
  return { values: values as OptionValues<Options>, positionals, refuseIneffective };
}

/** The error suggests a fix for a mistyped option. */
function parseKnown(args: readonly string[], options: OptionTable): Parsed<OptionTable> {
  const config = { args: [...args], allowPositionals: true, tokens: true, options } as const;
  try {
    return parseArgs(config);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== 'ERR_PARSE_ARGS_UNKNOWN_OPTION') throw new UsageError(message);
    const { tokens } = parseArgs({ ...config, strict: false });
    const unknown = tokens.find((token) => token.kind === 'option' && !Object.hasOwn(options, token.name));
    // The value after `=` can be a password.
    const [word] = args[unknown?.index ?? 0].split('=');
    const names = Object.keys(options).map((name) => `--${name}`);
    throw new UsageError(`Unknown option '${word}'.${hint(word, names)}`);
  }
}
