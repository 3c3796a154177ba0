import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { NODE } from '../package/project.ts';

export const root = fileURLToPath(new URL('../../..', import.meta.url));
export const releases = fileURLToPath(new URL('.', import.meta.url));

/** Names of the programs of a release. */
export const programsOf = (release: string): string[] =>
  readdirSync(join(releases, release))
    .filter((name) => name.endsWith('.ts'))
    .map((name) => name.slice(0, -'.ts'.length));

/** Runs a program as plain JavaScript, in a project that has the built package. Returns what it prints. */
export function runProgram(release: string, name: string): string {
  const project = temporaryDirectory('release');
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(root, join(project, 'node_modules', 'zab-ensemble'));
  const text = readFileSync(join(releases, release, `${name}.ts`), 'utf8');
  const { outputText } = ts.transpileModule(text, {
    compilerOptions: { target: ts.ScriptTarget.ES2022, module: ts.ModuleKind.ESNext },
  });
  writeFileSync(join(project, `${name}.mjs`), outputText);
  return runChildSync(NODE, [`${name}.mjs`], { cwd: project, timeout: 240_000 }).stdout;
}
