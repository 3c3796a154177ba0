/** The options of a section, from all its login modules. */
export type LoginSection = ReadonlyMap<string, string>;

/** White space and comments. */
const BETWEEN = /(?:\s|\/\/.*|\/\*[\s\S]*?\*\/)*/y;
/** A quoted string, a bare word, one of `{ } = ;`, or the end. */
const TOKEN = /"((?:[^"\\\n]|\\.)*)"|([\w$*.\-\u0080-\uffff]+)|([{}=;]|$)/y;
const ESCAPED: Readonly<Record<string, string>> = { a: '\x07', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' };
const PASSWORDS = 'org.apache.zookeeper.server.auth.DigestLoginModule';

/** `\101` is the character with this number in octal digits. */
const unescaped = (text: string): string =>
  text.replaceAll(/\\([0-3]?[0-7]{1,2}|.)/g, (_, escaped: string) =>
    /\d/.test(escaped) && escaped < '8'
      ? String.fromCharCode(Number.parseInt(escaped, 8))
      : (ESCAPED[escaped] ?? escaped),
  );

type Token = { readonly text: string; readonly isPunctuation: boolean };

/** The tokens of a file, with one token of lookahead. */
class Tokens {
  next!: Token;
  readonly #text: string;
  #start = 0;
  #end = 0;

  constructor(text: string) {
    this.#text = text;
    this.#read();
  }

  get isEnd(): boolean {
    return this.next.text === '' && this.next.isPunctuation;
  }

  fail(rule: string): never {
    const line = this.#text.slice(0, this.#start).split('\n').length;
    throw new RangeError(`line ${line}: ${rule}`);
  }

  /** Consumes a word or a quoted string. */
  word(what: string): string {
    const { text, isPunctuation } = this.next;
    if (isPunctuation) this.fail(`${what} is expected${text === '' ? '' : ` before ${text}`}`);
    this.#read();
    return text;
  }

  /** Consumes `sign`, or returns false if the next token is something else. */
  accept(sign: string): boolean {
    const isNext = this.next.isPunctuation && this.next.text === sign;
    if (isNext) this.#read();
    return isNext;
  }

  sign(sign: string, place: string): void {
    if (!this.accept(sign)) this.fail(`${sign} is missing ${place}`);
  }

  #read(): void {
    BETWEEN.lastIndex = this.#end;
    BETWEEN.exec(this.#text);
    this.#start = BETWEEN.lastIndex;
    TOKEN.lastIndex = this.#start;
    const match = TOKEN.exec(this.#text);
    if (this.#text[this.#start] === '#')
      this.fail('# does not begin a comment: use //, or put the value in double quotes');
    if (match === null)
      this.fail('a value with characters other than letters, digits and . - _ must be in double quotes');
    this.#end = TOKEN.lastIndex;
    const [, quoted, bare, sign] = match;
    const text = quoted === undefined ? bare : unescaped(quoted);
    this.next = text === undefined ? { text: sign, isPunctuation: true } : { text, isPunctuation: false };
  }
}

/**
 * Parses a JAAS file, which holds the users and passwords of a ZooKeeper server, as Java does. Throws a RangeError with
 * the line number but never a value, which might be a password.
 */
export class JaasFile {
  readonly #sections = new Map<string, { readonly modules: readonly string[]; readonly options: LoginSection }>();

  constructor(text: string) {
    const tokens = new Tokens(text);
    while (!tokens.isEnd) {
      const name = tokens.word('the name of a section');
      if (this.#sections.has(name)) tokens.fail('duplicate section');
      tokens.sign('{', 'after the name of a section');
      const modules: string[] = [];
      const options = new Map<string, string>();
      while (!tokens.accept('}')) modules.push(readModule(tokens, options));
      tokens.sign(';', 'after the } of a section');
      this.#sections.set(name, { modules, options });
    }
  }

  /** The passwords of the accepted users by name, or undefined if the section is missing. */
  users(name: string): Record<string, string> | undefined {
    const options = this.#options(name);
    if (options === undefined) return undefined;
    const users = [...options]
      .filter(([key]) => key.startsWith('user_'))
      .map(([key, password]) => [key.slice('user_'.length), password]);
    if (users.length === 0) throw new RangeError(`section ${name}: has no user; add a line user_NAME="password"`);
    return Object.fromEntries(users);
  }

  /** The credentials to authenticate with, or undefined if the section is missing. */
  login(name: string): { username: string; password: string } | undefined {
    const options = this.#options(name);
    if (options === undefined) return undefined;
    const [username, password] = [options.get('username'), options.get('password')];
    if (username === undefined || password === undefined)
      throw new RangeError(`section ${name}: requires username and password`);
    return { username, password };
  }

  #options(name: string): LoginSection | undefined {
    const section = this.#sections.get(name);
    if (section === undefined) return undefined;
    for (const module of section.modules) {
      if (module.endsWith('.Krb5LoginModule'))
        throw new RangeError(`section ${name}: Kerberos is not supported; use ${PASSWORDS}`);
      if (module !== PASSWORDS) throw new RangeError(`section ${name}: only ${PASSWORDS} is supported`);
    }
    const replaced = [...section.options].find(([, value]) => /\$\{/.test(value));
    if (replaced !== undefined)
      throw new RangeError(
        `section ${name}: ${replaced[0]} has a Java property \${...}, which this server does not expand`,
      );
    return section.options;
  }
}

/** Reads a module with its options into `options`. Returns its class. */
function readModule(tokens: Tokens, options: Map<string, string>): string {
  const module = tokens.word('a login module or }');
  const flag = tokens.word('required');
  if (!/^(?:required|requisite|sufficient|optional)$/i.test(flag))
    tokens.fail('required, requisite, sufficient or optional must follow the login module');
  while (!tokens.accept(';')) {
    const key = tokens.word('an option or ;');
    tokens.sign('=', 'after the name of an option');
    options.set(key, tokens.word('the value of an option'));
  }
  return module;
}
