import { hint } from '../hint.ts';
import { UsageError } from './words.ts';

/** The syntax of a command. */
export interface CommandSyntax {
  /** As `help` shows it. */
  readonly usage: string;
  /** Options without a value, separated by blanks. */
  readonly flags?: string;
  /** Options with a value, likewise. */
  readonly values?: string;
  /** The options with a value that can be given several times, likewise. */
  readonly lists?: string;
  /** The minimum and maximum number of positional arguments. @default none */
  readonly words?: readonly [min: number, max: number];
  /** Whether the second positional argument is data, which might begin with a hyphen. */
  readonly takesData?: boolean;
  /** Whether `true` or `watch` after the path means `-w`, as in old versions of zkCli. */
  readonly hasOldWatchForm?: boolean;
}

const INTEGER = /^[+-]?\d+$/;

/** An option, and its value if that is part of the same word. */
type Option = readonly [name: string, value?: string];

/** The arguments of a command, parsed by zkCli's rules: `-se`, `-v3` and `-v=3` work, and `--` ends the options. */
export class Arguments {
  readonly words: readonly string[];
  readonly warnings: string[] = [];
  readonly #usage: string;
  readonly #flags: readonly string[];
  readonly #values: readonly string[];
  readonly #options = new Map<string, string[]>();

  /** Throws a {@link UsageError} if the arguments do not match the syntax. */
  constructor(name: string, syntax: CommandSyntax, given: readonly string[]) {
    const [min, max] = syntax.words ?? [0, 0];
    this.#usage = `${name} ${syntax.usage}`.trimEnd();
    this.#flags = syntax.flags?.split(' ') ?? [];
    this.#values = syntax.values?.split(' ') ?? [];
    const words: string[] = [];
    const rest = [...given];
    let hyphenatedData: string | undefined;
    for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
      const mightBeData = syntax.takesData === true && words.length === 1;
      // `set /a --` has no other data.
      if (word === '--' && !(name === 'set' && mightBeData && rest.length === 0)) words.push(...rest.splice(0));
      else if (!/^-./s.test(word)) words.push(word);
      else if (!this.#readOptions(word, rest, mightBeData)) {
        if (!mightBeData || /^--?[A-Za-z]+$/.test(word)) throw this.#unrecognized(word, mightBeData);
        hyphenatedData = word;
        words.push(word);
      }
    }
    if (words.length < min) throw this.usageError();
    const lists = syntax.lists?.split(' ') ?? [];
    for (const [option, values] of this.#options)
      if (new Set(values).size > 1 && !lists.includes(option))
        throw this.usageError(`-${option} can have only one value`);
    this.words = words.slice(0, max);
    if (words.length <= max) return;
    // With another candidate for the data, the word was probably meant as an option.
    if (hyphenatedData !== undefined) throw this.#unrecognized(hyphenatedData, false);
    const extra = words.slice(max);
    if (!syntax.hasOldWatchForm || !/^(?:true|watch)$/.test(extra.join(' '))) {
      // The words are not repeated, because they might be part of a password.
      const count = extra.length === 1 ? 'an extra argument' : `${extra.length} extra arguments`;
      throw this.usageError(`${name} got ${count}${syntax.takesData ? '. Put quotes around data with blanks' : ''}`);
    }
    this.#options.set('w', []);
    this.warnings.push(`"${name} path watch" is deprecated; use "${name} -w path"`);
  }

  /** Records the options in `word`, taking a value from `rest` if needed. False if it is not made of options. */
  #readOptions(word: string, rest: string[], mightBeData: boolean): boolean {
    const options = this.#optionsIn(word);
    if (options === undefined) return false;
    // `-v3` is an option, but `-very-long` is not.
    const isText = ([name, value = '0']: Option): boolean => name.length === 1 && !INTEGER.test(value);
    if (mightBeData && options.some(isText)) return false;
    for (const [name, attached] of options) {
      const value = this.#values.includes(name) ? (attached ?? rest.shift()) : '';
      if (value === undefined) throw new UsageError(`Missing argument for option: ${name}`);
      this.#options.set(name, [...this.all(name), value]);
    }
    return true;
  }

  #optionsIn(word: string): Option[] | undefined {
    const [, name, value] = /^--?([^=]*)(?:=(.*))?$/s.exec(word)!;
    if (this.#values.includes(name)) return [[name, value]];
    if (value !== undefined) return undefined;
    if (this.#flags.includes(name)) return [[name]];
    if (word.startsWith('--')) return undefined;
    const letters = [...name];
    const end = letters.findIndex((letter) => !this.#flags.includes(letter));
    const flags = (end === -1 ? letters : letters.slice(0, end)).map((letter): Option => [letter]);
    if (end === -1) return flags;
    return this.#values.includes(letters[end])
      ? [...flags, [letters[end], name.slice(end + 1) || undefined]]
      : undefined;
  }

  #unrecognized(word: string, mightBeData: boolean): UsageError {
    const names = [...this.#flags, ...this.#values].map((name) => `-${name}`);
    const advice = hint(word, names) || (mightBeData ? ' Put -- before data that begins with a hyphen.' : '');
    return new UsageError(`Unrecognized option: ${word}${advice === '' ? '' : `.${advice}`}`);
  }

  usageError(problem?: string): UsageError {
    return new UsageError(problem === undefined ? this.#usage : `${problem}. The usage is: ${this.#usage}`);
  }

  has(option: string): boolean {
    return this.#options.has(option);
  }

  /** The values that an option was given. */
  all(option: string): readonly string[] {
    return this.#options.get(option) ?? [];
  }

  /** Throws a {@link UsageError} if `option` was given with one of `others`, because one would have no effect. */
  refuseTogether(option: string, ...others: readonly string[]): void {
    const other = others.find((name) => this.has(name));
    if (this.has(option) && other !== undefined) throw this.usageError(`-${option} cannot be combined with -${other}`);
  }

  text(option: string): string | undefined {
    return this.all(option)[0];
  }

  number(option: string): number | undefined {
    const text = this.text(option);
    if (text === undefined) return undefined;
    if (!INTEGER.test(text) || !Number.isSafeInteger(Number(text)))
      throw new UsageError(`-${option} must be an integer, not ${text}`);
    return Number(text);
  }
}
