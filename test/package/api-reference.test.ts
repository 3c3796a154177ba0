import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { anchorOf } from '../manual/anchors.ts';
import { Declarations } from './build/declarations.ts';
import { root } from './project.ts';

const directory = join(root, 'docs/api');
const pages = new Map(readdirSync(directory).map((page) => [page, readFileSync(join(directory, page), 'utf8')]));

const section = (page: string, name: string): string | undefined =>
  pages
    .get(page)!
    .split(/^## /m)
    .find((text) => text.startsWith(`${name}\n`));

test.each([
  ['zab-ensemble.md', 'index.d.ts'],
  ['recipes.md', 'recipes/index.d.ts'],
  ['testing.md', 'testing/index.d.ts'],
  ['wire.md', 'wire/index.d.ts'],
])('the index of %s lists the exports of %s', (page, entry) => {
  const file = join(root, 'dist', entry);
  const exported = new Declarations([file]).exportsOf(file).map(({ name }) => name);
  const [index] = pages.get(page)!.split(/^## /m);
  expect(index.match(/(?<=^\[`)\w+/gm)?.sort()).toEqual(exported.sort());
});

test('every link leads to the section of its name', () => {
  const headings = new Map<string, string>();
  for (const [page, text] of pages)
    for (const [, name] of text.matchAll(/^## (.+)$/gm)) {
      const target = `${page}#${anchorOf(name)}`;
      headings.set(headings.has(target) ? `${target}-1` : target, name);
    }
  const links = [...pages].flatMap(([page, text]) =>
    [...text.matchAll(/\[`(\w+)[^`]*`\]\(([\w.-]*)(#[^)]+)\)/g)].map(([, name, to, anchor]) => [
      name,
      (to || page) + anchor,
    ]),
  );
  expect(links.length).toBeGreaterThan(1000);
  expect(links.filter(([name, target]) => headings.get(target) !== name)).toEqual([]);
});

test('a section has the comment, the signature and the inherited members', () => {
  expect(section('zab-ensemble.md', 'Logger')).toMatch(/^Logger\n\n\w.+```ts\ntype Logger = \(level: LogLevel, /s);
  expect(section('recipes.md', 'Lock')).toMatch(/^Inherited from .*`acquire`/m);
});

test('a type that only a public signature exposes has its signature too', () => {
  expect(section('zab-ensemble.md', 'ConnectOptions')).toContain('(unexported.md#connectoptions_)');
  expect(section('unexported.md', 'ConnectOptions_')).toContain('readonly logger?:');
});

test('no private member, link tag or name from the bundler remains', () => {
  expect([...pages.values()].join('').match(/#private|^ +(?:private|protected) .*|\{@link.*|\w+\$\d/gm)).toBeNull();
});
