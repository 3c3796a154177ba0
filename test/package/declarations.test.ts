import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { root } from './project.ts';

/*
 * The published declarations contain types that no entry point exports, because a public type refers to them. Programs
 * can come to depend on those, so their number must not grow. Export a new type deliberately, or keep it out of the
 * public signatures.
 */

const dist = join(root, 'dist');
const files = readdirSync(dist, { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.d.ts'))
  .map((name) => join(dist, name));
const program = ts.createProgram(files, {
  module: ts.ModuleKind.ESNext,
  moduleResolution: ts.ModuleResolutionKind.Bundler,
  noLib: true,
  types: [],
});
const checker = program.getTypeChecker();

const exportsOf = (file: string) =>
  checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)!)!).map((symbol) => ({
    name: symbol.name,
    target: symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol,
  }));

const exported = new Set(
  files
    .filter((file) => file.endsWith('index.d.ts'))
    .flatMap(exportsOf)
    .flatMap(({ target }) => target.declarations ?? []),
);

const unexported = files
  .flatMap((file) => [...program.getSourceFile(file)!.statements])
  .flatMap((statement): readonly ts.NamedDeclaration[] =>
    ts.isVariableStatement(statement) ? statement.declarationList.declarations : [statement as ts.DeclarationStatement],
  )
  .filter((declaration) => declaration.name && !ts.isModuleDeclaration(declaration) && !exported.has(declaration));

/** Without the suffix that the bundler adds to a name that is used twice. */
const nameOf = ({ name }: ts.NamedDeclaration) => name!.getText().replace(/\$\d+$/, '');
const hasTag = (declaration: ts.Node, tag: string) =>
  ts.getJSDocTags(declaration).some(({ tagName }) => tagName.text === tag);

test('no unexported type reaches the declarations, except those in the list', () => {
  const listed = readFileSync(new URL('unexported-types.txt', import.meta.url), 'utf8').match(/\w+/g);
  expect(unexported.map(nameOf).sort()).toEqual(listed);
});

test('every unexported class is marked as internal', () => {
  const classes = unexported.filter(ts.isClassDeclaration);
  expect(classes.length).toBeGreaterThan(0);
  expect(classes.filter((declaration) => !hasTag(declaration, 'internal')).map(nameOf)).toEqual([]);
});

test.each(['NodeOptions', 'EnsembleOptions', 'JuteReader', 'QuorumDecoder', 'encodeQuorumMessage'])(
  'the alias %s of the main entry point is deprecated',
  (alias) => {
    const { target } = exportsOf(join(dist, 'index.d.ts')).find(({ name }) => name === alias)!;
    expect(target.declarations!.map((declaration) => hasTag(declaration, 'deprecated'))).not.toContain(false);
  },
);
