import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build, type Plugin, transform } from 'esbuild';

const ROOT = join(import.meta.dirname, '../..');

/** Inside the repository, so that the bundles can import its packages. */
const BUNDLES = join(ROOT, 'tmp/bundles');

/** An ES bundle of the source needs this banner, because node-forge is CommonJS and requires a built-in module. */
export const WITH_REQUIRE = {
  js: "import { createRequire as requireOf } from 'node:module'; const require = requireOf(import.meta.url);",
};

/** Resolves the import by which the library gets the script of a replica thread, and no other. */
export const resolveThreadScript = (specifier: string, importer = ''): string | undefined =>
  specifier === '../package-files.ts' && importer.endsWith('replica-thread.ts')
    ? join(ROOT, 'test/support/thread-script.ts')
    : undefined;

const threadScript: Plugin = {
  name: 'thread script',
  setup({ onResolve }) {
    onResolve({ filter: /package-files/ }, ({ path, importer }) => ({ path: resolveThreadScript(path, importer) }));
    // The package declares that it has no side effects, so esbuild would drop the import in thread-entry.ts.
    onResolve({ filter: /\/src\/worker\.ts$/ }, () => ({ path: join(ROOT, 'src/worker.ts'), sideEffects: true }));
  },
};

/** Keeps the locations in `import.meta` and the CommonJS files where they are in the source tree. */
const sourceLocations: Plugin = {
  name: 'source locations',
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /\.cjs$/ }, ({ path, resolveDir }) => ({
      path: pathToFileURL(join(resolveDir, path)).href,
      external: true,
    }));
    onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const source = readFileSync(path, 'utf8');
      if (!source.includes('import.meta.')) return undefined;
      const define = {
        'import.meta.url': JSON.stringify(pathToFileURL(path)),
        'import.meta.filename': JSON.stringify(path),
        'import.meta.dirname': JSON.stringify(dirname(path)),
      };
      return { contents: (await transform(source, { loader: 'ts', define })).code };
    });
  },
};

/**
 * Bundles a program that tests start many times, and returns the bundle's URL. A start through tsx takes up to two
 * seconds of processor time more. Imports resolve as they would with tsx.
 */
export async function bundle(program: URL): Promise<URL> {
  const entry = fileURLToPath(program);
  const { outputFiles } = await build({
    entryPoints: [entry],
    tsconfig: process.env.TSX_TSCONFIG_PATH ?? join(ROOT, 'tsconfig.json'),
    plugins: [threadScript, sourceLocations],
    bundle: true,
    packages: 'external',
    platform: 'node',
    target: 'node26',
    format: 'esm',
    write: false,
  });
  const file = join(BUNDLES, relative(ROOT, entry).replace(/\.ts$/, '.js'));
  mkdirSync(dirname(file), { recursive: true });
  // Another test process may be starting the same bundle.
  writeFileSync(`${file}.${process.pid}`, outputFiles[0].text);
  renameSync(`${file}.${process.pid}`, file);
  return pathToFileURL(file);
}
