import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { describe, expect, test, vi } from 'vitest';
import { compilerHosts } from '../../support/compiler-host.ts';
import { comparable, readDeclarations } from './declarations.ts';
import { programsOf, releases, root, runProgram } from './programs.ts';

/*
 * A program that was written for a release works with the built package of today. Each release has a folder with its
 * declarations and with programs that use all of it.
 *
 * To add a release: put programs that use what is new in it into a folder named after its version, and run `npm run
 * release:keep`. Its files never change afterwards, except for a result that was wrong.
 */

vi.setConfig({ testTimeout: 300_000 });

/** The declarations of each entry: `index.d.ts` of the package itself, others in folders. */
const entriesOf = (declarations: ReadonlyMap<string, string>): string[] =>
  [...declarations.keys()].filter((path) => /^(?:\w+\/)?index\.d\.ts$/.test(path));

const today = readDeclarations(join(root, 'dist'));

const hostFor = compilerHosts();

/**
 * Compiles files, some of which exist in memory only. `types` is the folder in which the package's declarations are.
 */
function compile(names: readonly string[], types: string, memory: ReadonlyMap<string, string> = new Map()): ts.Program {
  const { config } = ts.readConfigFile(join(root, 'tsconfig.json'), ts.sys.readFile);
  const { options } = ts.parseJsonConfigFileContent(config, ts.sys, root);
  const paths = { 'zab-ensemble': [join(types, 'index.d.ts')], 'zab-ensemble/*': [join(types, '*/index.d.ts')] };
  const host = hostFor(options, memory);
  return ts.createProgram(names, { ...options, paths }, host);
}

function complaints(program: ts.Program, names: readonly string[]): string[] {
  return names.flatMap((name) => {
    const source = program.getSourceFile(name);
    return [...program.getSyntacticDiagnostics(source), ...program.getSemanticDiagnostics(source)].map(
      ({ messageText, start = 0 }) =>
        `${source?.text.slice(start).split('\n')[0]}\n${ts.flattenDiagnosticMessageText(messageText, '\n')}`,
    );
  });
}

interface Exported {
  readonly name: string;
  readonly symbol: ts.Symbol;
  readonly isValue: boolean;
}

/** What each entry exports whose declarations are in the folder `types`. */
function exportsOf(
  entries: readonly string[],
  types: string,
  memory?: ReadonlyMap<string, string>,
): Map<string, Exported[]> {
  const paths = entries.map((entry) => join(types, entry));
  const program = compile(paths, types, memory);
  const checker = program.getTypeChecker();
  const inFile = (path: string): Exported[] => {
    const module = checker.getSymbolAtLocation(program.getSourceFile(path) as ts.SourceFile) as ts.Symbol;
    return checker.getExportsOfModule(module).map((exported) => {
      const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
      return { name: exported.name, symbol, isValue: (symbol.flags & ts.SymbolFlags.Value) !== 0 };
    });
  };
  return new Map(entries.map((entry, i) => [entry, inFile(paths[i])]));
}

/**
 * Codes of failures that were not `ZabError`s in the releases. No `ZabError` that a release reported has changed its
 * code, and the changelog tells users that the union has grown.
 */
const ADDED_CODES = ['PORT_UNAVAILABLE', 'DIRECTORY_LOCKED', 'STORAGE_FAILED', 'CORRUPT', 'DIVERGED', 'FOREIGN']
  .map((code) => `'${code}'`)
  .concat(`\`E\${Uppercase<string>}\``);

const withAddedCodes = (text: string): string => text.replace(/^type ErrorCode = /m, `$&${ADDED_CODES.join(' | ')} | `);

/** Uses of the declarations `before` that the declarations `after` refuse. */
function refused(before: ReadonlyMap<string, string>, after: ReadonlyMap<string, string>): string[] {
  const folder = join(root, 'compared');
  const memory = new Map<string, string>();
  for (const [side, files] of Object.entries({ before, after })) {
    for (const [path, text] of files)
      memory.set(join(folder, side, path), comparable(path, side === 'before' ? withAddedCodes(text) : text));
  }
  const checks = [...exportsOf(entriesOf(before), join(folder, 'before'), memory)].map(([entry, exported]) => {
    const module = entry.replace('.d.ts', '.js');
    const lines = exported.map(({ name, isValue }) =>
      isValue
        ? `export const _${name}: typeof Before.${name} = After.${name};`
        : `export type { ${name} } from './after/${module}';`,
    );
    const path = join(folder, `${entry.replaceAll(/\W/g, '-')}.ts`);
    memory.set(
      path,
      `import * as After from './after/${module}';\nimport * as Before from './before/${module}';\n${lines.join('\n')}\n`,
    );
    return path;
  });
  return complaints(compile(checks, folder, memory), checks);
}

const versions = readdirSync(releases, { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => name);

describe.each(versions)('release %s', (version) => {
  const folder = join(releases, version);
  const programs = programsOf(version);
  const files = programs.map((name) => join(folder, `${name}.ts`));
  const declared = readDeclarations(join(folder, 'types'));

  test.each(programs)('its program %s prints its recorded output', (name) => {
    expect(runProgram(version, name)).toBe(readFileSync(join(folder, `${name}.txt`), 'utf8'));
  });

  test('its programs compile with its declarations and with the current ones', () => {
    for (const types of [join(folder, 'types'), join(root, 'dist')])
      expect(complaints(compile(files, types), files)).toEqual([]);
  });

  test('the current declarations are backward compatible with its own', () => {
    expect(refused(declared, today)).toEqual([]);
  });

  test('the programs of the releases use every value that it exports, and every member of what an application is given', () => {
    const all = versions.flatMap((release) => programsOf(release).map((name) => join(releases, release, `${name}.ts`)));
    const words = new Set(all.flatMap((file) => readFileSync(file, 'utf8').match(/\w+/g) ?? []));
    const given = ['Session', 'EnsembleNode', 'TreeReader', 'Simulation', 'Storage', 'ByteSocket'];
    const exported = [...exportsOf(entriesOf(declared), join(folder, 'types')).values()].flat();
    const wanted = exported.flatMap(({ name, symbol, isValue }) => [
      ...(isValue ? [name] : []),
      ...(given.includes(name) ? [...(symbol.members?.keys() ?? [])].map(String) : []),
    ]);
    expect(wanted.length).toBeGreaterThan(100);
    expect(wanted.filter((name) => /^[a-z]\w+$/i.test(name) && !words.has(name))).toEqual([]);
  });
});

test('every value in the current declarations exists at runtime', async () => {
  for (const [entry, exported] of exportsOf(entriesOf(today), join(root, 'dist'))) {
    const module = (await import(join(root, 'dist', entry.replace('.d.ts', '.js')))) as object;
    const values = exported.filter(({ isValue }) => isValue).map(({ name }) => name);
    expect(values.sort()).toEqual(Object.keys(module).sort());
  }
});

test('the comparison detects breaking changes', () => {
  const before = new Map([
    [
      'index.d.ts',
      'interface Reader { read(path: string | null, options?: { at: number }): string; }\ndeclare function open(): Reader;\nexport { open, type Reader };',
    ],
    ['testing/index.d.ts', 'declare class Clock { #private; now(): number; }\nexport { Clock };'],
  ]);
  const change = (path: string, from: string, to: string) =>
    refused(before, new Map(before).set(path, (before.get(path) as string).replace(from, to)));
  expect(change('index.d.ts', '', '')).toEqual([]);
  expect(change('index.d.ts', 'at: number', 'at: number | string; more?: boolean')).toEqual([]);
  expect(change('index.d.ts', 'string | null', 'string')).toHaveLength(1);
  expect(change('index.d.ts', ', type Reader', '')).toHaveLength(1);
  expect(change('index.d.ts', '): string', '): string | null')).toHaveLength(1);
  expect(change('testing/index.d.ts', 'now(): number;', '')).toHaveLength(1);
});
