import { expect, test } from 'vitest';
import { type Block, blocksIn } from '../system/manual/blocks.ts';
import { ALL_ENTRIES, allBlocks, isAt, isProgram, TESTED_BY, unlisted } from '../system/manual/coverage.ts';
import { listFiles } from './files.ts';

const blocks = allBlocks();

const untested = (blocks: readonly Block[]): string[] =>
  unlisted(blocks)
    .filter((block) => !isProgram(block))
    .map(({ language, section }) => `${language} ${section}`);

test('a test runs every code block of the manual, or test/system/manual/coverage.ts says why not', () => {
  expect(blocks.length).toBeGreaterThan(200);
  expect(untested(blocks)).toEqual([]);
});

test('the blocks and tests that are listed there exist', () => {
  const isStale = (entry: string): boolean =>
    blocks.filter((block) => isAt(block, entry)).length < ALL_ENTRIES.filter((other) => other === entry).length;
  expect(ALL_ENTRIES.filter(isStale)).toEqual([]);
  expect(listFiles()).toEqual(expect.arrayContaining(Object.keys(TESTED_BY)));
});

test.for([
  ['in another language', '# Upgrade\n```typescript\nrun();\n```\n', 'typescript docs/operations/upgrading.md#upgrade'],
  ['in a list', '# Upgrade\n1. Run:\n   ```sh\n   run\n   ```\n', 'sh docs/operations/upgrading.md#upgrade'],
  ['beside a listed one', '# Upgrade\n```sh\nrun\n```\n', 'sh docs/operations/upgrading.md#upgrade'],
])('a new block %s is noticed', ([, text, entry]) => {
  expect(untested([...blocks, ...blocksIn('docs/operations/upgrading.md', text)])).toContain(entry);
});
