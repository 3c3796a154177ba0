import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { licenceNotices } from '../../../tsup.config.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { root } from './project.ts';

/* The build finds the bundled packages in its metafiles. These tests find them in the imports of the source. */

const read = (...path: string[]): string => readFileSync(join(root, ...path), 'utf8').replaceAll('\r\n', '\n');
const textsIn = (directory: string, pattern: RegExp): string[] =>
  readdirSync(join(root, directory), { recursive: true, encoding: 'utf8' })
    .filter((name) => pattern.test(name))
    .map((name) => read(directory, name));

/** The scanner also recognises `require` and the `@import` of a style sheet. */
const packagesImportedBy = (text: string): string[] =>
  ts
    .preProcessFile(text, true, true)
    .importedFiles.filter(({ fileName }) => !/^(?:\.|node:)/.test(fileName))
    .map(({ fileName }) => fileName.split('/', fileName.startsWith('@') ? 2 : 1).join('/'));

const dependenciesOf = (...directory: string[]): string[] =>
  Object.keys(JSON.parse(read(...directory, 'package.json')).dependencies ?? {});

// The runtime dependencies count too, because the embedded worker contains them.
const bundled = new Set(textsIn('src', /\.(?:ts|cjs|css)$/).flatMap(packagesImportedBy));
// The worker reads no zoo.cfg, and opens no map.
bundled.delete('properties-file');
bundled.delete('sorted-btree');
for (const name of bundled) for (const dependency of dependenciesOf('node_modules', name)) bundled.add(dependency);

const notices = read('dist/THIRD-PARTY-NOTICES.txt');

test('the notices name exactly the bundled packages', () => {
  expect(notices.match(/(?<=^===== )\S+/gm)).toEqual([...bundled].sort());
});

test.each([...bundled])('the notices contain the licence of %s', (name) => {
  const [licence] = textsIn(`node_modules/${name}`, /^licen[cs]e/i);
  expect(notices).toContain(licence.trim());
});

test('the notices contain the licences of code that node-forge took from other projects', () => {
  expect(notices).toContain('base-x contributors');
});

test('the declarations copy no type from another package, and import only the dependencies', () => {
  const namesIn = (text: string): string[] =>
    [
      ...text.matchAll(
        /^(?:(?:export|declare|abstract|async) )*(?:class|interface|type|function\*?|const|enum|namespace) (\w+)/gm,
      ),
    ].map(([, name]) => name);
  const own = new Set(textsIn('src', /\.ts$/).flatMap(namesIn));
  const declarations = textsIn('dist', /\.d\.c?ts$/);
  const declared = declarations.flatMap(namesIn);
  expect(declared).toContain('Session');
  expect(declared.filter((name) => !own.has(name))).toEqual([]);
  expect(new Set(declarations.flatMap(packagesImportedBy))).toEqual(new Set(['eventemitter3', 'long']));
});

test('a bundled package without a licence text fails the build', async () => {
  const project = temporaryDirectory('package');
  const directory = join(project, 'node_modules/@scope/styles');
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'package.json'), '{ "name": "@scope/styles", "version": "1.0.0", "license": "MIT" }');
  writeFileSync(join(directory, 'main.css'), 'a { color: red }');
  writeFileSync(join(project, 'app.css'), '@import "@scope/styles/main.css";');
  const file = join(project, 'notices.txt');
  const bundle = () =>
    build({
      absWorkingDir: project,
      entryPoints: ['app.css'],
      bundle: true,
      write: false,
      logLevel: 'silent',
      plugins: [licenceNotices(file)],
    });

  await expect(bundle()).rejects.toThrow(/@scope\/styles is bundled, but .* has no licence text/);
  writeFileSync(join(directory, 'LICENSE.md'), '\n');
  await expect(bundle()).rejects.toThrow(/has no licence text/);
  writeFileSync(join(directory, 'LICENSE.md'), 'The terms.\n');
  await bundle();
  expect(readFileSync(file, 'utf8')).toContain('===== @scope/styles 1.0.0: MIT =====\n\nThe terms.\n');
});
