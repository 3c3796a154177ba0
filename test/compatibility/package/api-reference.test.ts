import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { anchorOf } from '../../system/manual/anchors.ts';
import { Declarations } from './declarations.ts';
import { root } from './project.ts';

const read = (path: string): string => readFileSync(join(root, 'docs', path), 'utf8');

/** The level of each heading by its anchor. Markdown numbers the anchors that would repeat. */
function headingsOf(page: string): Map<string, number> {
  const headings = new Map<string, number>();
  for (const [, { length }, name] of read(`api/${page}`).matchAll(/^(#+) (.+)$/gm)) {
    let anchor = anchorOf(name);
    for (let n = 1; headings.has(anchor); n++) anchor = `${anchorOf(name)}-${n}`;
    headings.set(anchor, length);
  }
  return headings;
}

test.each([
  ['zab-ensemble.md', 'index.d.ts'],
  ['zab-ensemble.recipes.md', 'recipes/index.d.ts'],
  ['zab-ensemble.testing.md', 'testing/index.d.ts'],
  ['zab-ensemble.wire.md', 'wire/index.d.ts'],
])('%s has a section for each export of %s', (page, entry) => {
  const file = join(root, 'dist', entry);
  const sections = read(`api/${page}`)
    .replaceAll(/[\\~]/g, '')
    .match(/(?<=^## (?:`abstract` )?)\w+/gm);
  const exported = new Declarations([file]).exportsOf(file).map(({ name }) => name);
  // `Long` is that of its own package.
  expect(exported.filter((name) => name !== 'Long' && !sections?.includes(name))).toEqual([]);
});

test('the links of the manual lead to exports, not to members of the same name', () => {
  const pages = readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' });
  const manual = pages.filter((page) => page.endsWith('.md') && !page.startsWith('api'));
  const links = manual.flatMap((page) => [...read(page).matchAll(/\/api\/([\w.-]+)#([\w-]+)/g)]);
  expect(links.length).toBeGreaterThan(10);
  expect(links.filter(([, page, anchor]) => headingsOf(page).get(anchor) !== 2).map(([link]) => link)).toEqual([]);
});
