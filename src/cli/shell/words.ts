import { isUtf8 } from 'node:buffer';

/** An invalid command. The message gives the reason or the correct usage. */
export class UsageError extends Error {}

/** A quoted word, or else everything up to the next ASCII white space. */
const WORD = /(?:"([^"]*)"|'([^']*)')(?![^ \t-\r])|[^ \t-\r]+/g;

/**
 * Splits a line into words. As in zkCli, a quote is special only at the start of a word, and there are no escapes.
 * Throws a {@link UsageError} for a quote that does not enclose a whole word.
 */
export function wordsOf(line: string): string[] {
  return [...line.matchAll(WORD)].map(({ 0: word, 1: double, 2: single, index }) => {
    if (!/^["']/.test(word)) return word;
    const quoted = double ?? single;
    if (quoted !== undefined) return quoted;
    // The word is not repeated, because it might be part of a password.
    throw new UsageError(
      `the ${word[0]} in column ${index + 1} is not closed at the end of a word. Write "two words", or 'a "quoted" word'`,
    );
  });
}

/** Bytes that are not UTF-8 are kept in a string as the unpaired surrogates U+DC80 to U+DCFF. */
const ESCAPE_BASE = 0xdc00;

/** Decodes a line of a script so that {@link bytesOf} restores each of its words exactly. */
export function textOf(line: Buffer): string {
  return line.toString('latin1').replaceAll(/[\x80-\xff]+/g, (run) => {
    const bytes = Buffer.from(run, 'latin1');
    return isUtf8(bytes) ? bytes.toString() : run.replaceAll(/./g, (c) => escaped(c.charCodeAt(0)));
  });
}

const escaped = (byte: number): string => String.fromCharCode(ESCAPE_BASE + byte);

export function bytesOf(word: string): Buffer {
  const parts = word.split(/([\udc80-\udcff])/u);
  return Buffer.concat(
    parts.map((part, i) => (i % 2 === 0 ? Buffer.from(part) : Buffer.of(part.charCodeAt(0) - ESCAPE_BASE))),
  );
}
