/* Escapes client-supplied text for a log or a terminal, which must not interpret it as commands or further lines. */

/** Control characters, line and paragraph separators, and the marks that reorder text. */
const CONTROLS = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu;

const SHORT: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

/** Escapes the control characters that are not in `kept`, in JSON's notation: a line of JSON keeps its meaning. */
export const printable = (text: string, kept = ''): string =>
  text.replaceAll(CONTROLS, (c) =>
    kept.includes(c) ? c : (SHORT[c] ?? `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`),
  );

/** Like {@link printable}, for text that may have several lines and tabs. */
export const printableLines = (text: string): string => printable(text, '\n\t');
