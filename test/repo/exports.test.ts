import { describe, expect, test } from 'vitest';
import { type Export, PublicApi } from './exports.ts';
import { listFiles, readText } from './files.ts';

const files = new Map(listFiles().map((path) => [path, readText(path)]));
const namesOf = (exports: readonly Export[]): string[] => exports.map(({ entry, name }) => `${entry}: ${name}`);

describe('the package', () => {
  const api = new PublicApi({
    'zab-ensemble': 'src/index.ts',
    'zab-ensemble/recipes': 'src/recipes/index.ts',
    'zab-ensemble/testing': 'src/testing/index.ts',
    'zab-ensemble/wire': 'src/io/wire/index.ts',
  });

  test('exports only what the manual names or needs', () => {
    expect(api.exports.length).toBeGreaterThan(300);
    expect(namesOf(api.untaught(files))).toEqual([]);
  });

  test('exports each thing once', () => {
    const repeated = api.exports.filter((one) =>
      api.exports.some((other) => other !== one && other.symbol === one.symbol),
    );
    expect(namesOf(repeated)).toEqual([]);
  });

  test('has no deprecated name', () => {
    expect([...files].filter(([path, text]) => path.startsWith('src/') && text.includes('@deprecated'))).toEqual([]);
  });
});

describe('the check of the exports', () => {
  const entry = `
    export interface Options { readonly mode?: Mode }
    export type Mode = 'a';
    export interface Hidden {}
    export class Tool { #hidden?: Hidden; run(options: Options): void { helper(); } }
    export const helper = (): void => {};`;
  const api = new PublicApi({ 'zab-ensemble': 'entry.ts' }, new Map([['entry.ts', entry]]));

  test.for([
    ['docs/guides/seams.md', 'Create a `new Tool()`.', ['Hidden', 'helper']],
    ['examples/a.ts', "import { helper as help, type Mode } from 'zab-ensemble';", ['Options', 'Hidden', 'Tool']],
    [
      'docs/guides/seams.md',
      'A Tool has a helper, and `other.helper` is not it.',
      ['Options', 'Mode', 'Hidden', 'Tool', 'helper'],
    ],
    ['CHANGELOG.md', '`Tool` is gone.', ['Options', 'Mode', 'Hidden', 'Tool', 'helper']],
  ] as const)('finds what %s leaves untaught with: %s', ([path, text, untaught]) => {
    const names = api.untaught(new Map([[path, text]])).map(({ name }) => name);
    expect(names.sort()).toEqual([...untaught].sort());
  });
});
