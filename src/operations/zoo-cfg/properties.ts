/** One setting of a properties file. */
export interface Property {
  readonly key: string;
  /** Without white space at its ends, as in ZooKeeper. */
  readonly value: string;
  /** The line of its key, from 1. */
  readonly line: number;
}

interface LogicalLine {
  readonly text: string;
  readonly line: number;
}

const BLANKS = ' \t\f';
const ESCAPED: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' };

/**
 * Reads the syntax of Java's `Properties.load`. Comments begin with `#` or `!`. A key ends at the
 * first `=`, `:` or blank. A backslash escapes the next character (`\t \n \r \f \uXXXX` have their
 * usual meaning), and at the end of a line it joins the next line. Returns the settings in the
 * order of the file, repeated keys included. Throws a RangeError for a `\u` without four
 * hexadecimal digits.
 */
export function readProperties(text: string): Property[] {
  return logicalLines(text).map(({ text: content, line }) => {
    const keyEnd = endOfKey(content);
    let start = skipBlanks(content, keyEnd);
    if (content[start] === '=' || content[start] === ':') start = skipBlanks(content, start + 1);
    return {
      key: unescaped(content.slice(0, keyEnd), line).trim(),
      value: unescaped(content.slice(start), line).trim(),
      line,
    };
  });
}

/**
 * Removes comments, empty lines and leading blanks, and joins each line that ends in a backslash
 * with the next one.
 */
function logicalLines(text: string): LogicalLine[] {
  const found: LogicalLine[] = [];
  let open: LogicalLine | null = null;
  text.split(/\r\n|\r|\n/).forEach((raw, index) => {
    const content = raw.slice(skipBlanks(raw, 0));
    // A continued line is never a comment, whatever its first character is.
    if (open === null && (content === '' || content[0] === '#' || content[0] === '!')) return;
    const joins = endsInEscape(content);
    const joined: LogicalLine = {
      text: (open?.text ?? '') + (joins ? content.slice(0, -1) : content),
      line: open?.line ?? index + 1,
    };
    if (!joins) found.push(joined);
    // If the joined text is still empty, the next line may be a comment.
    open = joins && joined.text !== '' ? joined : null;
  });
  if (open !== null) found.push(open);
  return found;
}

function endsInEscape(content: string): boolean {
  const [backslashes] = /\\*$/.exec(content) ?? [''];
  return backslashes.length % 2 === 1;
}

function skipBlanks(text: string, from: number): number {
  let at = from;
  while (at < text.length && BLANKS.includes(text[at])) at++;
  return at;
}

function endOfKey(text: string): number {
  for (let at = 0; at < text.length; at++) {
    if (text[at] === '\\') at++;
    else if (text[at] === '=' || text[at] === ':' || BLANKS.includes(text[at])) return at;
  }
  return text.length;
}

function unescaped(text: string, line: number): string {
  return text.replace(/\\(u[0-9A-Fa-f]{4}|.|$)/gs, (_, escaped: string) => {
    if (escaped.length === 5) return String.fromCharCode(Number.parseInt(escaped.slice(1), 16));
    if (escaped === 'u') throw new RangeError(`line ${line}: \\u must be followed by four hexadecimal digits`);
    return ESCAPED[escaped] ?? escaped;
  });
}
