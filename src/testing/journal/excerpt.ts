import { formatLine } from '../time/trace.ts';

/** One event in the application's terms. */
export interface Entry {
  readonly seq: number;
  readonly at: number;
  readonly server: number;
  /** A `takeover` acquires what a running process still believes to hold. A `repeat` starts a job again. */
  readonly kind: 'note' | 'fault' | 'process' | 'recipe' | 'write' | 'takeover' | 'repeat';
  readonly text: string;
  /** The key, path or job, as an error message might name it. */
  readonly subject?: string;
  /** The earlier entries that explain it. */
  readonly causes?: readonly Entry[];
}

const LINES = 13;

/**
 * The entries that most likely explain a failure, in the order of time. The last ones alone would not do, because the
 * cause can be a whole session timeout earlier.
 */
export function excerpt(entries: readonly Entry[], message: string): string[] {
  const named = namedIn(message, entries);
  const last = (count: number, kind: Entry['kind']): Entry[] =>
    entries.filter((entry) => entry.kind === kind).slice(-count);
  const byImportance = [
    entries.slice(-2),
    named.slice(-3),
    last(2, 'fault'),
    // A paused process loses all its holds at once, and any of them can matter.
    last(2, 'takeover'),
    last(1, 'repeat'),
    last(2, 'note'),
    entries.slice(-LINES),
  ].flatMap((group) => group.reverse().flatMap((entry) => [entry, ...(entry.causes ?? [])]));
  return [...new Set(byImportance)]
    .slice(0, LINES)
    .sort((a, b) => a.seq - b.seq)
    .map(formatLine);
}

/** The entries whose subject the message contains, or identifies by a word such as the id of a job. */
function namedIn(message: string, entries: readonly Entry[]): Entry[] {
  const words = wordsOf(message);
  const subjects = [...new Set(entries.flatMap(({ subject = '' }) => (/\w/.test(subject) ? subject : [])))];
  const named = new Set(subjects.filter((subject) => words.includes(wordsOf(subject))));
  for (const word of new Set(words.match(/ \S*[a-z]\S*(?= )/gi))) {
    const matches = subjects.filter((subject) => wordsOf(subject).includes(`${word} `));
    if (matches.length === 1) named.add(matches[0]);
  }
  return entries.filter(({ subject = '' }) => named.has(subject));
}

const wordsOf = (text: string): string => ` ${text.match(/[\w/-]+/g)?.join(' ')} `;

const LONGEST = 60;

/** Text for a part of one line. */
export const brief = (text: string): string =>
  `${text.slice(0, LONGEST).replace(/\p{Cc}/gu, '?')}${text.length > LONGEST ? '...' : ''}`;
