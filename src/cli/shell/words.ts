import { isUtf8 } from 'node:buffer';

/** An invalid command. The message gives the reason or the correct usage. */
export class UsageError extends Error {}

/**
 * A quoted or a bare word with the ASCII white space around it, or else a quote that is never closed. As in zkCli, a
 * blank after such a quote starts a bare word if nothing else can.
 */
const WORD = /[ \t-\r]*(?:"([^"]*)"|'([^']*)'|([^"'][^ \t-\r]*))[ \t-\r]*|["']/g;

/**
 * Splits a line into words as zkCli does. A quote is special only at the start of a word, and there are no escapes. A
 * quote that is never closed is dropped with a warning.
 */
export function wordsOf(line: string, warn: (text: string) => void): string[] {
  if (line.trim() === '') return [];
  return [...line.matchAll(WORD)].flatMap(([match, double, single, bare]) => {
    const word = double ?? single ?? bare;
    if (word === undefined) warn(`ignored a ${match} that is never closed`);
    return word ?? [];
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
