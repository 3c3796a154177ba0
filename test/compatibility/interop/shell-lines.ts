import { Chance } from '../../../src/testing/index.ts';

/*
 * Random command lines for zkCli and our shell. They avoid the deliberate differences, which shell-scripts.test.ts
 * checks one by one, and input that crashes zkCli, such as a version that is not a number.
 */

const NAMES = ['a', 'a', 'a', 'b', 'b', "o'brien", 'é漢', 'two words', 'q"', 'back\\slash', '-s'];
const BAD_PATHS = ['a', '/a/', '//a', '/a/../b', '""', '/😀'];
const DATA = ['x', '{"a":1}', '5"', "it's", '""', "''", '"two words"', `'{"a": "b c"}'`, '-', 'a\\b', '#', '$x'];
const CHARACTERS = [...'ab"\'"\'  \t\\{:,=é漢😀\u00a0\u3000\ufeff'];
const ONE_WORD = /^[ \t]*(?:"[^"]*"|'[^']*'|[^"' \t][^ \t]*)[ \t]*$/;
const READABLE_ACLS = ['world:anyone:cdrwa', 'world:anyone:awrdc,', 'world:anyone:cdrwa,ip:10.0.0.0/8:r'];
const RESTRICTED_ACLS = ['world:anyone:ra', 'world:anyone:crw', 'world:anyone:r,auth::cdrwa'];
const UNREADABLE_ACLS = ['world:anyone:cdwa', 'auth::cdrwa', 'digest:ann:abc=:r', 'world:anyone:'];
const BAD_ACLS = ['junk', 'world:anyone', 'nosuch:x:r', 'world:nobody:r'];

class LineGenerator {
  readonly #chance: Chance;
  /** Whether ACLs can deny access. */
  readonly #isRestricted: boolean;
  /** The paths that earlier lines have tried to create. */
  readonly #known = ['/a'];

  constructor(seed: number) {
    this.#chance = new Chance(seed, 'shell');
    this.#isRestricted = this.#chance.chance(0.4);
  }

  next(): string {
    const pick = <T>(...list: T[]): T => this.#chance.pick(list);
    const create = (): string => this.#create();
    const set = (): string =>
      this.#line('set', this.#options('s', ['v', this.#version()]), [this.#path()], this.#data());
    const limit = (): string => pick('n', 'b', 'N', 'B');
    return pick(
      ...[create, create, create, create, create, set, set, set],
      () => this.#line('delete', this.#options('', ['v', this.#version()]), [this.#path()]),
      () => {
        // Which small batches succeed before a denied one depends on the order of children.
        const size = this.#isRestricted ? '0' : pick('1', '2', '-1');
        return this.#line('deleteall', this.#options('', ['b', size]), [this.#path()]);
      },
      () => this.#line('setAcl', this.#options('s', ['v', this.#version()]), [this.#path(), this.#acl()]),
      () => this.#line('setAcl', ['-R', ...this.#options('', ['v', this.#version()])], [this.#path(), this.#acl(true)]),
      () => this.#line('get', this.#options('sw'), [this.#path()]),
      () => this.#line('ls', this.#options(pick('sw', 'wR')), [pick('/', this.#path())]),
      () => this.#line(pick('get', 'ls', 'stat'), [], [this.#path()], pick('', 'true', 'watch')),
      () => this.#line(pick('getAcl', 'getAllChildrenNumber'), [], [this.#path()]),
      () => this.#line('setquota', [`-${limit()} ${pick(-2, 1, 1000, 2000)}`], [this.#path()]),
      () => this.#line(pick('delquota', `delquota -${limit()}`, 'listquota'), [], [this.#knownPath()]),
      () => pick('addauth digest "ann:p w"', 'set', 'set /a', 'create', 'nonsense /a', '# create /b', 'set /a x -v'),
    )();
  }

  #create(): string {
    const parent = this.#chance.chance(0.3) ? '' : this.#chance.pick(this.#known);
    const path = `${parent}/${this.#chance.pick(NAMES)}`;
    this.#known.push(path);
    const options = this.#chance.chance(0.4) ? this.#options('sec', ['t', this.#chance.pick(['9000000', '0'])]) : [];
    if (this.#chance.chance(0.6)) return this.#line('create', options, [this.#quoted(path)], this.#data());
    const words = [this.#quoted(path), this.#chance.pick(DATA.slice(0, 8)), this.#acl()];
    return this.#line('create', options, words.slice(0, this.#chance.pick([1, 3, 3])));
  }

  /** Options go anywhere among the words. `tail` is last, because it can have `--`. */
  #line(name: string, options: readonly string[], words: readonly string[], tail = ''): string {
    const parts = [...words];
    for (const option of options) parts.splice(this.#chance.below(parts.length + 1), 0, option);
    if (this.#chance.chance(0.03)) parts.push(this.#chance.pick(['-z', '-sz', '--nonsense']));
    const blank = (): string => this.#chance.pick([' ', ' ', ' ', '  ', '\t']);
    return this.#chance.pick(['', '', ' ']) + [name, ...parts, tail].map((part) => part + blank()).join('');
  }

  #options(flags: string, valued?: readonly [name: string, value: string]): string[] {
    const chosen = [...flags].filter(() => this.#chance.chance(0.3));
    const options =
      chosen.length > 1 && this.#chance.chance(0.5) ? [`-${chosen.join('')}`] : chosen.map((f) => `-${f}`);
    if (valued === undefined || this.#chance.chance(0.7)) return options;
    const [name, value] = valued;
    options.push(`-${name}${this.#chance.pick([' ', ' ', '', '='])}${value}`);
    return options;
  }

  #quoted(path: string): string {
    const quotes = ['"', "'"].filter((quote) => !path.includes(quote));
    if (!path.includes(' ') && this.#chance.chance(0.8)) return path;
    if (quotes.length === 0) return '/b';
    const quote = this.#chance.pick(quotes);
    return quote + path + quote;
  }

  #path(): string {
    return this.#chance.chance(0.05) ? this.#chance.pick(BAD_PATHS) : this.#knownPath();
  }

  #knownPath(): string {
    return this.#quoted(this.#chance.pick(this.#known));
  }

  #data(): string {
    if (this.#chance.chance(0.15)) return this.#chance.pick(['-- -5', '-- -s', '-- --', '-x']);
    if (this.#chance.chance(0.5)) return this.#chance.pick(DATA);
    const text = Array.from({ length: this.#chance.between(1, 8) }, () => this.#chance.pick(CHARACTERS)).join('');
    return ONE_WORD.test(text) ? text : this.#data();
  }

  #acl(mustBeReadable = false): string {
    const restricted = [...RESTRICTED_ACLS, ...(mustBeReadable ? [] : UNREADABLE_ACLS)];
    if (this.#chance.chance(0.1)) return this.#chance.pick(BAD_ACLS);
    return this.#chance.pick(this.#isRestricted && this.#chance.chance(0.5) ? restricted : READABLE_ACLS);
  }

  #version(): string {
    return this.#chance.pick(['0', '0', '1', '+1', '-1', '02']);
  }
}

/** The script of one seed. Its paths are meant for an empty chroot. */
export function scriptOf(seed: number): string[] {
  const generator = new LineGenerator(seed);
  return ['create /a', ...Array.from({ length: 40 }, () => generator.next()), 'ls -R /'];
}
