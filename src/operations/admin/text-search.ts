/* What the page's searches match, and in which order. */

/** A key or a path with its rank in a search. */
export interface Hit {
  readonly name: string;
  readonly rank: number;
}

/** Lower ranks come first, and names of the same rank are sorted. */
export const byRank = (a: Hit, b: Hit): number => a.rank - b.rank || (a.name < b.name ? -1 : Number(a.name > b.name));

/** Matches the names that contain a text in any case. Blanks count, because a key can start or end with one. */
export class TextSearch {
  readonly #text: string;
  /** Unlike its lower case, the upper case of a letter does not depend on its position in a word. */
  readonly #upper: string;

  constructor(text: string) {
    this.#text = text;
    this.#upper = text.toUpperCase();
  }

  matches(name: string): boolean {
    return this.#text === '' || name.toUpperCase().includes(this.#upper);
  }

  /** The text itself comes first, and then the paths that end in it. Each is followed by its other cases. */
  hit(name: string): Hit {
    const rank =
      this.#text === '' ? 0 : Math.min(rankOf(name, this.#text), rankOf(name.toUpperCase(), this.#upper) + 1);
    return { name, rank };
  }
}

function rankOf(name: string, text: string): number {
  if (name === text) return 0;
  return name.endsWith(text) && (text[0] === '/' || name.at(-text.length - 1) === '/') ? 2 : 4;
}
