import { readFileSync } from 'node:fs';
import { dirname, join, resolve, sep } from 'node:path';
import { build, type Options } from 'tsup';
import { WITH_REQUIRE } from '../../support/bundle.ts';
import { removeDirectory, temporaryDirectory } from '../../support/directories.ts';
import type { Mutant } from './mutant.ts';

type Plugin = NonNullable<Options['esbuildPlugins']>[number];
export type Change = Pick<Mutant, 'file' | 'find' | 'replace'>;

/** Matches `code` wherever the formatter breaks its lines. Indentation at the start of `code` must match exactly. */
function patternOf(code: string): RegExp {
  const [, indent, body, end] = /^(\s*)(.*?)(\s*)$/s.exec(code)!;
  const tokens = body.replaceAll(/,(?=\s*[)\]}])/g, '').match(/[\w$]+|\S/g) ?? [];
  const escaped = tokens.map((token, i) => {
    if (/^[\w$]/.test(token)) return token.replaceAll('$', '\\$');
    return i > 0 && /[)\]}]/.test(token) ? `(?:,\\s*)?\\${token}` : `\\${token}`;
  });
  return new RegExp(indent + escaped.join('\\s*') + end, 'g');
}

/**
 * Applies a change to the text of its file. Throws unless `find` matches exactly once, so a stale mutant is noticed.
 */
export function mutated({ file, find, replace }: Change, source = readFileSync(file, 'utf8')): string {
  const text = source.replaceAll('\r\n', '\n');
  const parts = text.split(text.includes(find) ? find : patternOf(find));
  if (parts.length !== 2) throw new Error(`${file}: found ${parts.length - 1} times instead of once: ${find}`);
  return parts.join(replace);
}

/** The checkers. A fault that also affected them would go undetected. */
const JUDGES = ['src/testing/checks', 'test'].map((folder) => resolve(folder) + sep);

/** Applies the changes for all importers except the checkers, which get the original files. */
function plant(changes: readonly Change[]): Plugin {
  const targets = new Map<string, string>();
  for (const change of changes) {
    const path = resolve(change.file);
    targets.set(path, mutated(change, targets.get(path) ?? readFileSync(path, 'utf8')));
  }
  return {
    name: 'mutant',
    setup(esbuild) {
      esbuild.onResolve({ filter: /^\./ }, ({ path, importer }) => {
        const target = resolve(dirname(importer), path);
        const isJudge = JUDGES.some((folder) => importer.startsWith(folder));
        return isJudge && targets.has(target) ? { path: target, namespace: 'sound' } : undefined;
      });
      esbuild.onLoad({ filter: /./, namespace: 'sound' }, ({ path }) => ({
        contents: readFileSync(path, 'utf8'),
        loader: 'ts',
        resolveDir: dirname(path),
      }));
      esbuild.onLoad({ filter: /\.ts$/, namespace: 'file' }, ({ path }) => {
        const contents = targets.get(path);
        return contents === undefined ? undefined : { contents, loader: 'ts' };
      });
    },
  };
}

/** Builds `entry` with these changes into a temporary directory, which `dispose` removes. */
export async function buildWith(
  entry: string,
  changes: readonly Change[] = [],
): Promise<{ file: string; dispose: () => Promise<void> }> {
  const outDir = temporaryDirectory('mutant');
  await build({
    entry: { worker: entry },
    outDir,
    format: ['esm'],
    target: 'node26',
    platform: 'node',
    config: false,
    silent: true,
    clean: false,
    dts: false,
    splitting: false,
    noExternal: [/.*/],
    banner: WITH_REQUIRE,
    esbuildPlugins: [plant(changes)],
  });
  return { file: join(outDir, 'worker.js'), dispose: async () => removeDirectory(outDir) };
}
