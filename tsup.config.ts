import { cpSync, readFileSync, rmSync } from 'node:fs';
import { defineConfig, type Options } from 'tsup';

// Both builds write there at the same time, so neither may clean it.
rmSync('dist', { recursive: true, force: true });
cpSync('src/admin/page/index.html', 'dist/page/index.html');
cpSync('src/tls/load-forge.cjs', 'dist/load-forge.cjs');

/**
 * Gives every file of types the names that not every project has: `Disposable` comes with a `lib`, `AbortSignal` with
 * the DOM or with Node's types. Where `AbortSignal` exists, the empty declaration adds nothing to it.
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

/** What programs import. */
const PUBLISHED = {
  index: 'src/index.ts',
  'testing/index': 'src/testing/index.ts',
  'recipes/index': 'src/recipes/index.ts',
  'wire/index': 'src/wire/index.ts',
};

type Plugin = NonNullable<Options['esbuildPlugins']>[number];

/** Leaves the imports that match to a file of the build. */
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
  // `npm run check` looks for type errors. Without it the build takes a third of the time.
  dts: { banner: GLOBAL_TYPES, compilerOptions: { noCheck: true }, entry: PUBLISHED },
  sourcemap: true,
  // Puts constants in their places. As variables of a module V8 looks them up at each use.
  minifySyntax: true,
  // One copy of each class for all entries and so one `instanceof`, in CJS too.
  splitting: true,
  // The admin port finds the files of its page beside itself.
  shims: true,
  // p-queue is published as ESM only: a CJS build that required it would fail. The runtime dependencies stay outside.
  noExternal: ['croner', 'p-queue', 'p-timeout'],
};

export default defineConfig([
  // The program of a replica's own thread is beside the library that starts it, also from CJS.
  { ...library, entry: { ...PUBLISHED, worker: 'src/worker.ts' }, format: ['esm'] },
  // `treeshake` lets Rollup write the CommonJS modules. tsup's own way replaces private fields and `??` by slower code.
  { ...library, entry: PUBLISHED, format: ['cjs'], treeshake: true },
  {
    ...common,
    entry: { cli: 'src/cli.ts' },
    format: ['esm'],
    // The command runs on the library beside it.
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
