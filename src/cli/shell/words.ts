/** An invalid command. The message gives the reason or the correct usage. */
export class UsageError extends Error {}

/** Splits a line into words as zkCli does: on whitespace, with single or double quotes for grouping. */
export function wordsOf(line: string): string[] {
  return [...line.matchAll(/'([^']*)'|"([^"]*)"|([^\s"']+)/g)].map(
    ([, single, double, bare]) => single ?? double ?? bare,
  );
}

/** The syntax of a command. */
export interface CommandSyntax {
  /** As `help` shows it. */
  readonly usage: string;
  /** Options without a value, separated by blanks. */
  readonly flags?: string;
  /** Options with a value, likewise. */
  readonly values?: string;
  /** The minimum and maximum number of positional arguments. @default none */
  readonly words?: readonly [min: number, max: number];
}

export class Arguments {
  readonly words: readonly string[];
  readonly #options = new Map<string, string[]>();

  /** Throws a {@link UsageError} if the arguments do not match the syntax. */
  constructor(
    name: string,
    { usage, flags = '', values = '', words: [min, max] = [0, 0] }: CommandSyntax,
    given: readonly string[],
  ) {
    const words: string[] = [];
    for (let i = 0; i < given.length; i++) {
      const [, option] = /^--?([A-Za-z]+)$/.exec(given[i]) ?? [];
      if (option === undefined) words.push(given[i]);
      else if (flags.split(' ').includes(option)) this.#options.set(option, []);
      else if (!values.split(' ').includes(option)) throw new UsageError(`Unrecognized option: ${given[i]}`);
      else if (++i === given.length) throw new UsageError(`Missing argument for option: ${option}`);
      else this.#options.set(option, [...(this.#options.get(option) ?? []), given[i]]);
    }
    if (words.length < min || words.length > max) throw new UsageError(`${name} ${usage}`);
    this.words = words;
  }

  has(option: string): boolean {
    return this.#options.has(option);
  }

  /** The values that an option was given. */
  all(option: string): readonly string[] {
    return this.#options.get(option) ?? [];
  }

  text(option: string): string | undefined {
    return this.#options.get(option)?.at(-1);
  }

  number(option: string): number | undefined {
    const text = this.text(option);
    if (text === undefined) return undefined;
    if (!/^-?\d+$/.test(text)) throw new UsageError(`-${option} must be an integer, not ${text}`);
    return Number(text);
  }
}
