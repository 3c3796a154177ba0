import { readUtf8 } from './bytes.ts';

/** How the bytes of a text file are to be read. */
export type TextForm = 'plain' | 'UTF-8 with a byte-order mark' | 'UTF-16' | 'UTF-32';

export interface TextFile {
  /** The text as it was typed. */
  readonly text: string;
  /** The text with one character per byte, as Java reads properties. In UTF-16 and UTF-32 it equals `text`. */
  readonly latin1: string;
  readonly form: TextForm;
  readonly encoding: 'UTF-8' | 'UTF-16' | 'UTF-32' | 'Windows-1252';
}

/** The characters of the bytes 0x80 to 0x9f, where Windows-1252 differs from ISO 8859-1. */
const WINDOWS_1252 = '€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8dŽ\x8f\x90‘’“”•–—˜™š›œ\x9džŸ';

/**
 * Decodes a hand-written text file. A byte-order mark, which is not part of the text, shows UTF-32 or the UTF-16 that
 * PowerShell's `>` writes. Zeros next to the first characters show UTF-16 too. In other files each line is UTF-8 if it
 * is valid as that, and otherwise Windows-1252, because several editors can have added to one file.
 */
export function readTextFile(bytes: Uint8Array): TextFile {
  const wide = wideFormOf(bytes);
  if (wide !== undefined) {
    const text = wideCharacters(bytes, wide).replace(/^\ufeff/, '');
    const form = wide.width === 2 ? 'UTF-16' : 'UTF-32';
    return { text, latin1: text, form, encoding: form };
  }
  const hasMark = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf;
  const body = bytes.subarray(hasMark ? 3 : 0);
  const latin1 = Array.from(body, (byte) => String.fromCharCode(byte)).join('');
  let encoding: TextFile['encoding'] = 'UTF-8';
  const text = latin1.replaceAll(/[^\r\n]+/g, (line, at: number) => {
    const decoded = readUtf8(body, at, at + line.length);
    // Each replacement character must have been in the file.
    if (decoded.split('\ufffd').length === line.split('\xef\xbf\xbd').length) return decoded;
    encoding = 'Windows-1252';
    return line.replaceAll(/[\x80-\x9f]/g, (letter) => WINDOWS_1252[letter.charCodeAt(0) - 0x80]);
  });
  return { text, latin1, form: hasMark ? 'UTF-8 with a byte-order mark' : 'plain', encoding };
}

/** The layout of UTF-16 or UTF-32. */
export interface WideForm {
  readonly width: 2 | 4;
  readonly isLittleEndian: boolean;
}

/** Needs the first four bytes of a file, or all of a shorter one. Undefined for an encoding that extends ASCII. */
export function wideFormOf(bytes: Uint8Array): WideForm | undefined {
  const [a, b, c, d] = bytes;
  if (a === 0xff && b === 0xfe && c === 0 && d === 0) return { width: 4, isLittleEndian: true };
  if (a === 0 && b === 0 && c === 0xfe && d === 0xff) return { width: 4, isLittleEndian: false };
  if ((a === 0xff && b === 0xfe) || (a !== 0 && b === 0 && (bytes.length === 2 || (c !== 0 && d === 0))))
    return { width: 2, isLittleEndian: true };
  if ((a === 0xfe && b === 0xff) || (a === 0 && b !== 0 && (bytes.length === 2 || (c === 0 && d !== 0))))
    return { width: 2, isLittleEndian: false };
  return undefined;
}

/** Decodes the complete code units in `bytes`. */
export function wideCharacters(bytes: Uint8Array, { width, isLittleEndian }: WideForm): string {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const out: string[] = [];
  for (let at = 0; at + width <= bytes.length; at += width) {
    const code = width === 2 ? view.getUint16(at, isLittleEndian) : view.getUint32(at, isLittleEndian);
    out.push(String.fromCodePoint(code > 0x10ffff ? 0xfffd : code));
  }
  return out.join('');
}
