import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { Declarations, hasTag, sourceName } from './declarations.ts';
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
const declarations = new Declarations(files);

const exported = new Set(
  files
    .filter((file) => file.endsWith('index.d.ts'))
    .flatMap((file) => declarations.exportsOf(file))
    .flatMap(({ target }) => target.declarations ?? []),
);

const unexported = files
  .flatMap((file) => declarations.statementsOf(file))
  .flatMap((statement): readonly ts.NamedDeclaration[] =>
    ts.isVariableStatement(statement) ? statement.declarationList.declarations : [statement as ts.DeclarationStatement],
  )
  .filter((declaration) => declaration.name && !ts.isModuleDeclaration(declaration) && !exported.has(declaration));

const nameOf = ({ name }: ts.NamedDeclaration) => sourceName(name!.getText());

test('no unexported type reaches the declarations, except those in the list', () => {
  const listed = readFileSync(new URL('unexported-types.txt', import.meta.url), 'utf8').match(/\w+/g);
  expect(unexported.map(nameOf).sort()).toEqual(listed);
});

test('every unexported class is marked as internal', () => {
  const classes = unexported.filter(ts.isClassDeclaration);
  expect(classes.length).toBeGreaterThan(0);
  expect(classes.filter((declaration) => !hasTag(declaration, 'internal')).map(nameOf)).toEqual([]);
});

test.each(files.filter((file) => file.endsWith('index.d.ts')).map((file) => relative(dist, file)))(
  'the values that %s declares are those that exist at runtime',
  async (entry) => {
    const values = declarations
      .exportsOf(join(dist, entry))
      .filter(({ target }) => target.flags & ts.SymbolFlags.Value);
    const module = await import(join(dist, entry.replace('.d.ts', '.js')));
    expect(values.map(({ name }) => name).sort()).toEqual(Object.keys(module).sort());
  },
);
