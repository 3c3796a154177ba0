/** How the bytes of a text file are to be read. */
export type TextForm = 'plain' | 'UTF-8 with a byte-order mark' | 'UTF-16';

export interface TextFile {
  readonly text: string;
  readonly form: TextForm;
}

/**
 * Decodes a hand-written text file. UTF-16, as PowerShell's `>` writes it, is recognised by its byte-order mark or by
 * the zeros next to the first characters. Everything else is one character per byte, as Java reads properties. A
 * byte-order mark is not part of the text.
 */
export function readTextFile(bytes: Uint8Array): TextFile {
  const [a, b, c, d] = bytes;
  if (a === 0xff && b === 0xfe) return utf16(bytes, 2, 1);
  if (a === 0xfe && b === 0xff) return utf16(bytes, 2, 0);
  if (a === 0xef && b === 0xbb && c === 0xbf)
    return { text: characters(bytes.subarray(3), 1), form: 'UTF-8 with a byte-order mark' };
  if (a !== 0 && b === 0 && (bytes.length === 2 || (c !== 0 && d === 0))) return utf16(bytes, 0, 1);
  if (a === 0 && b !== 0 && (bytes.length === 2 || (c === 0 && d !== 0))) return utf16(bytes, 0, 0);
  return { text: characters(bytes, 1), form: 'plain' };
}

/** `high` is the index of the upper byte in each pair. */
function utf16(bytes: Uint8Array, start: number, high: 0 | 1): TextFile {
  return { text: characters(bytes.subarray(start), 2, high), form: 'UTF-16' };
}

function characters(bytes: Uint8Array, width: 1 | 2, high: 0 | 1 = 0): string {
  const out: string[] = [];
  for (let at = 0; at + width <= bytes.length; at += width) {
    out.push(String.fromCharCode(width === 1 ? bytes[at] : (bytes[at + high] << 8) | bytes[at + 1 - high]));
  }
  return out.join('');
}
