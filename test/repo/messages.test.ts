import ts from 'typescript';
import { describe, expect, test } from 'vitest';
import { listFiles, readText } from './files.ts';
import { isSource, parse } from './source.ts';

/* Users search the manual for the text that they see, so each message in its tables must be one of the source. */

/** The string literals of a module, and the fixed parts of its templates. Comments do not count. */
function stringsOf(path: string, code: string): string[] {
  const strings: string[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isStringLiteral(node) || ts.isTemplateLiteralToken(node)) strings.push(node.text);
    ts.forEachChild(node, visit);
  };
  visit(parse(path, code));
  return strings;
}

/** The quotes in backticks in the first column of a page's tables of messages. */
function quotesOf(page: string): string[] {
  const tables = page.match(/^\| Message \| Cause \|.*(?:\n\|.*)+/gm) ?? [];
  const cells = tables.flatMap((table) => table.split('\n')).map((row) => row.split('|')[1]);
  return cells.flatMap((cell) => [...cell.matchAll(/`([^`]+)`/g)].map((match) => match[1]));
}

/** An ellipsis in a quote stands for a variable part. One module must have all the fixed parts. */
function isIn(modules: readonly string[], quote: string): boolean {
  const parts = quote.split('…').map((part) => part.trim());
  return modules.some((strings) => parts.every((part) => strings.includes(part)));
}

test('every message that the manual quotes for troubleshooting is in the source', () => {
  const files = listFiles();
  const modules = files.filter(isSource).map((path) => stringsOf(path, readText(path)).join('\n'));
  const quotes = files.filter((path) => path.endsWith('.md')).flatMap((path) => quotesOf(readText(path)));
  expect(quotesOf(readText('docs/operations/troubleshooting.md')).length).toBeGreaterThan(20);
  expect(quotes.filter((quote) => !isIn(modules, quote))).toEqual([]);
});

describe('that check', () => {
  // biome-ignore lint/suspicious/noTemplateCurlyInString: the string is the code of a module
  const modules = [stringsOf('a.ts', '// the disk is slow\nwarn(`waiting for ${count} instances`);').join('\n')];

  test.for([
    ['waiting for … instances', true],
    ['waiting for … servers', false],
    ['the disk is slow', false],
  ] as const)('finds "%s": %s', ([message, isFound]) => {
    const [quote] = quotesOf(`| Message | Cause |\n| --- | --- |\n| \`${message}\` | A \`cause\`. |`);
    expect([quote, isIn(modules, quote)]).toEqual([message, isFound]);
  });
});
