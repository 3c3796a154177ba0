import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const ROOT = new URL('../../../', import.meta.url);

test('no page or example handles a signal only once, because under a watcher or npm it arrives twice', () => {
  const paths = ['docs', 'examples'].flatMap((folder) =>
    readdirSync(new URL(folder, ROOT), { recursive: true, encoding: 'utf8' }).map((name) => `${folder}/${name}`),
  );
  const teaching = ['README.md', ...paths]
    .filter((path) => /\.(?:md|ts|mjs)$/.test(path))
    .filter((path) => /process\.once\((?:signal|'SIG)/.test(readFileSync(new URL(path, ROOT), 'utf8')));
  expect(teaching).toEqual([]);
});
