import { cpSync, readFileSync, rmSync } from 'node:fs';
import { defineConfig, type Options } from 'tsup';

// The builds write there concurrently, so none of them may clean it.
rmSync('dist', { recursive: true, force: true });
cpSync('src/admin/page/index.html', 'dist/page/index.html');
cpSync('src/tls/load-forge.cjs', 'dist/load-forge.cjs');

/**
 * Gives every declaration file the global names that not every project has: `Disposable` comes from a `lib`,
 * `AbortSignal` from the DOM or from Node.js's types. Where `AbortSignal` exists, the empty declaration adds nothing to
 * it.
 */
const GLOBAL_TYPES = `/// <reference lib="esnext.disposable" />
declare global {
  interface AbortSignal {}
}`;

/** The BSD license, one of the two that node-forge offers. */
const [FORGE_LICENSE] = /New BSD License \(3-clause\).*?SUCH DAMAGE\.\n/s.exec(
  readFileSync('node_modules/node-forge/LICENSE', 'utf8'),
)!;

/** Bundles croner with its license, which its own build leaves out. */
const croner: Plugin = {
  name: 'croner',
  setup: (build) =>
    build.onLoad({ filter: /[\\/]croner[\\/]dist[\\/]croner\.js$/ }, ({ path }) => ({
      contents: `/*! croner\n${readFileSync('node_modules/croner/LICENSE', 'utf8')}*/\n${readFileSync(path, 'utf8')}`,
    })),
};

/** The public entry points. */
const PUBLISHED = {
  index: 'src/index.ts',
  'testing/index': 'src/testing/index.ts',
  'recipes/index': 'src/recipes/index.ts',
  'wire/index': 'src/wire/index.ts',
};

type Plugin = NonNullable<Options['esbuildPlugins']>[number];

/** Resolves the matching imports to another file of the build, instead of bundling them. */
const external = (filter: RegExp, path: string): Plugin => ({
  name: path,
  setup: (build) => build.onResolve({ filter }, () => ({ path, external: true })),
});

/** It stays a CommonJS file, so that node-forge is read only when a PKCS12 store is. */
const forgeLoader = external(/\/load-forge\.cjs$/, './load-forge.cjs');

const common: Options = {
  target: 'node20',
  platform: 'node',
  removeNodeProtocol: false,
  esbuildPlugins: [forgeLoader],
};

const library: Options = {
  ...common,
  esbuildPlugins: [forgeLoader, croner],
  // `npm run check` does the type checking. Skipping it here cuts the build time to a third.
  dts: { banner: GLOBAL_TYPES, compilerOptions: { noCheck: true }, entry: PUBLISHED },
  sourcemap: true,
  // Inlines constants. V8 would otherwise look up a module variable at each use.
  minifySyntax: true,
  // One copy of each class for all entry points, so that `instanceof` works, also in CJS.
  splitting: true,
  // The admin port locates its page relative to its own file.
  shims: true,
  // p-queue is published as ESM only: a CJS build that required it would fail. The runtime dependencies stay outside.
  noExternal: ['croner', 'p-queue', 'p-timeout'],
};

export default defineConfig([
  // The replica thread's entry point sits next to the library that starts it, also from CJS.
  { ...library, entry: { ...PUBLISHED, worker: 'src/worker.ts' }, format: ['esm'] },
  // `treeshake` lets Rollup write the CommonJS modules. tsup's own way replaces private fields and `??` by slower code.
  { ...library, entry: PUBLISHED, format: ['cjs'], treeshake: true },
  {
    ...common,
    entry: { cli: 'src/cli.ts' },
    format: ['esm'],
    // The command imports the built library next to it.
    esbuildPlugins: [forgeLoader, external(/^(?:\.\.?\/)+index\.ts$/, './index.js')],
  },
  {
    entry: { 'node-forge': 'src/tls/node-forge.cjs' },
    target: 'node20',
    // Leaves out its `require('crypto')`, which fails in an application that is bundled as an ES module.
    platform: 'browser',
    esbuildOptions: (options) => void (options.platform = 'browser'),
    format: ['cjs'],
    noExternal: ['node-forge'],
    minifyWhitespace: true,
    banner: { js: `/*! node-forge\n${FORGE_LICENSE}*/` },
  },
  {
    // The page of the admin port, for browsers.
    entry: { app: 'src/admin/page/app.ts', style: 'src/admin/page/app.css' },
    outDir: 'dist/page',
    target: 'es2022',
    platform: 'browser',
    format: ['esm'],
    minify: true,
    noExternal: ['uplot'],
  },
]);
