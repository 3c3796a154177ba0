import { listFiles, readText } from '../../repo/files.ts';
import { anchorOf } from './anchors.ts';

/** A code block of the manual. */
export interface Block {
  /** The page and the heading above the block, as in a link. */
  readonly section: string;
  readonly language: string;
  readonly code: string;
}

export const manualPages = (): string[] => listFiles().filter((path) => /^(?:README|docs\/.*)\.md$/.test(path));

/** Also finds blocks that are indented or fenced in another way, so that none escapes the tests. */
export function blocksIn(page: string, text: string = readText(page)): Block[] {
  let section = page;
  const parts = text.matchAll(/^#+ ([^\n]+)$|^([ >]*)(`{3,}|~{3,})([^\n]*)\n(.*?)^\2\3$/gms);
  return [...parts].flatMap(([, heading, , , language, code]) => {
    if (heading === undefined) return [{ section, language, code }];
    section = `${page}#${anchorOf(heading)}`;
    return [];
  });
}

export const blocksOf = (page: string, language: string): string[] =>
  blocksIn(page)
    .filter((block) => block.language === language)
    .map(({ code }) => code);
