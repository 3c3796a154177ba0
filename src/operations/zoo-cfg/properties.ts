import { Properties, type PropertyNode } from 'properties-file/parser';

/** One setting of a properties file. */
export interface Property {
  readonly key: string;
  /** Without white space at its ends, as in ZooKeeper. */
  readonly value: string;
  /** Its first line, from 1. */
  readonly line: number;
  readonly lastLine: number;
}

/** A value with quotation marks or a trailing comment, which in this format are part of it. */
export const QUOTED_OR_COMMENTED = /^["']|\s#/;

/** A line that is no comment, and has a `\u` that is no escape, as in `C:\users`. */
const BAD_ESCAPE = /^(?!\s*[#!])(?:[^\\]|\\[^u]|\\u[\da-fA-F]{4})*\\u(?![\da-fA-F]{4})/;

/**
 * Reads the syntax of Java's `Properties.load`. Returns the settings in the order of the file, repeated keys included.
 * Throws a RangeError for a `\u` without four hexadecimal digits.
 */
export function readProperties(text: string): Property[] {
  let nodes: PropertyNode[];
  try {
    nodes = new Properties(text).getProperties();
  } catch {
    // The library's message has no line number, and quotes a part of the value, which might be a password.
    const line = text.split(/\r\n|\r|\n/).findIndex((content) => BAD_ESCAPE.test(content)) + 1;
    throw new RangeError(`line ${line}: \\u must be followed by four hexadecimal digits`);
  }
  return nodes.map(({ key, value, startingLineNumber, endingLineNumber }) => ({
    key: key.trim(),
    value: value.trim(),
    line: startingLineNumber,
    lastLine: endingLineNumber,
  }));
}

/** A value in ASCII with `\u` escapes, which means the same in UTF-8 and to Java. */
export const escapedText = (text: string): string =>
  text.replaceAll(/[^\0-\x7f]/g, (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, '0')}`);
