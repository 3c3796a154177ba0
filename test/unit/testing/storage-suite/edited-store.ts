import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { transformSync } from 'esbuild';
import type { sqliteHarness } from '../../../../examples/sqlite-storage/harness.ts';
import * as library from '../../../../src/index.ts';

/** Replaces the first match in the source of the example store. */
export type Edit = readonly [from: string | RegExp, to: string];

const EXAMPLE = new URL('../../../../examples/sqlite-storage/', import.meta.url);
const FILES = ['./sqlite-storage.ts', './tables.ts', './encoding.ts', './database.ts', './harness.ts'];
const requirePackage = createRequire(import.meta.url);
const compiled = new Map<string, string>();

/** The harness of examples/sqlite-storage, over a store with these edits. */
export function editedHarness(edits: readonly Edit[]): typeof sqliteHarness {
  const sources = FILES.map((file) => readFileSync(new URL(file, EXAMPLE), 'utf8'));
  for (const [from, to] of edits) {
    const at = sources.findIndex((source) => source.replace(from, to) !== source);
    if (at < 0) throw new Error(`the example no longer contains ${from}`);
    sources[at] = sources[at].replace(from, to);
  }
  const modules = new Map<string, unknown>([['zab-ensemble', library]]);
  function load(name: string): unknown {
    if (modules.has(name)) return modules.get(name);
    if (!FILES.includes(name)) return requirePackage(name);
    const source = sources[FILES.indexOf(name)];
    const code = compiled.get(source) ?? transformSync(source, { loader: 'ts', format: 'cjs' }).code;
    compiled.set(source, code);
    const module = { exports: {} };
    new Function('module', 'require', code)(module, load);
    modules.set(name, module.exports);
    return module.exports;
  }
  return (load('./harness.ts') as { sqliteHarness: typeof sqliteHarness }).sqliteHarness;
}
