import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { runInNewContext } from 'node:vm';
import { brotliCompress } from 'node:zlib';
import { type BuildOptions, type BuildResult, build, type Plugin } from 'esbuild';
import { build as buildWithTsup, defineConfig, type Options } from 'tsup';

const TARGET = 'node26';

/**
 * Gives every declaration file the global names that not every project has: `Disposable` comes from a `lib`,
 * `AbortSignal` from the DOM or from Node.js's types. Where `AbortSignal` exists, the empty declaration adds nothing to
 * it.
 */
const GLOBAL_TYPES = `/// <reference lib="esnext.disposable" />
declare global {
  interface AbortSignal {}
}`;

// ---- the licences of bundled packages ----

const INTRODUCTION = `The files in this directory contain code from the packages below. Distribute these notices with any bundle
that contains zab-ensemble. Where a package offers a choice of licences, zab-ensemble uses the first.`;

const PACKAGE_DIRECTORY = /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/;
const LICENCE_TERMS = /permission is hereby granted|redistribution and use|software is provided/i;

const read = (path: string): string => readFileSync(path, 'utf8').replaceAll('\r\n', '\n').trimEnd();

/** A source file that a package took from another project has that project's licence in a comment. */
const licenceComments = (source: string): string[] =>
  (read(source).match(/^\/\*.*?\*\//gms) ?? []).filter((comment) => LICENCE_TERMS.test(comment));

function noticeOf(directory: string, sources: ReadonlySet<string>): string {
  const { name, version, license } = JSON.parse(read(join(directory, 'package.json'))) as Record<string, string>;
  const textsOf = (pattern: RegExp): string[] =>
    readdirSync(directory)
      .filter((file) => pattern.test(file))
      .map((file) => read(join(directory, file)))
      .filter((text) => text !== '');
  const licences = textsOf(/^(?:licen[cs]e|copying)\b/i);
  if (licences.length === 0) throw new Error(`${name} is bundled, but ${directory} has no licence text`);
  const texts = new Set([...licences, ...textsOf(/^notice\b/i), ...[...sources].sort().flatMap(licenceComments)]);
  return [`===== ${name} ${version}: ${license ?? 'see below'} =====`, ...texts].join('\n\n');
}

/**
 * Writes to `file` the licences of the packages in the output of all builds that share this plugin. A package without
 * a licence text fails its build.
 */
export function licenceNotices(file: string): Plugin {
  const packages = new Map<string, Set<string>>();
  return {
    name: 'licence notices',
    setup({ initialOptions, onEnd }) {
      initialOptions.metafile = true;
      const base = initialOptions.absWorkingDir ?? '.';
      onEnd(({ metafile }) => {
        for (const input of Object.values(metafile?.outputs ?? {}).flatMap(({ inputs }) => Object.keys(inputs))) {
          const match = PACKAGE_DIRECTORY.exec(input);
          if (match === null) continue;
          const directory = resolve(base, match[0]);
          packages.set(directory, (packages.get(directory) ?? new Set<string>()).add(resolve(base, input)));
        }
        // tsup has no hook for the end of all builds, so each one writes what is known so far.
        const notices = [...packages].map(([directory, sources]) => noticeOf(directory, sources)).sort();
        writeFileSync(file, `${[INTRODUCTION, ...notices].join('\n\n\n')}\n`);
      });
    },
  };
}

/** Every build needs this plugin. The declarations do not: they import the types of other packages. */
const notices = licenceNotices('dist/THIRD-PARTY-NOTICES.txt');

// ---- the builds ----

/** The public entry points. */
const PUBLISHED = {
  index: 'src/index.ts',
  'recipes/index': 'src/recipes/index.ts',
  'wire/index': 'src/io/wire/index.ts',
  'testing/index': 'src/testing/index.ts',
};

/** Resolves the matching imports to another file of the build, instead of bundling them. */
const external = (filter: RegExp, path: string): Plugin => ({
  name: path,
  setup: ({ onResolve }) => onResolve({ filter }, () => ({ path, external: true })),
});

const packageFiles = external(/\/package-files\.ts$/, './package-files.cjs');
const forge = external(/\/forge\.cjs$/, './forge.cjs');
const btree = external(/\/btree\.cjs$/, './btree.cjs');

/** Tells an application's bundler to leave each `import()` of a computed path to Node.js, without a warning. */
const runtimeImports: Plugin = {
  name: 'runtime imports',
  setup: ({ onLoad }) =>
    onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const source = readFileSync(path, 'utf8');
      const contents = source.replaceAll(/\bimport\((?=\w)/g, 'import(/* webpackIgnore: true */ /* @vite-ignore */ ');
      return contents === source ? undefined : { contents, loader: 'ts' };
    }),
};

const bundle = (options: BuildOptions): Promise<BuildResult> =>
  build({ ...options, bundle: true, plugins: [notices, ...(options.plugins ?? [])] });

async function bundleToText(entry: string, options: BuildOptions): Promise<string> {
  const { outputFiles } = await bundle({ ...options, entryPoints: [entry], write: false });
  return outputFiles![0].text;
}

/** Replaces the module that computes the player's script with the result. */
const playerScript: Plugin = {
  name: 'player script',
  setup: ({ onLoad }) =>
    onLoad({ filter: /[\\/]player[\\/]script\.ts$/ }, async ({ path }) => {
      const code = await bundleToText(path, { target: 'es2022', globalName: 'exported' });
      const script: string = runInNewContext(`${code}exported.PLAYER_SCRIPT`);
      return { contents: `export const PLAYER_SCRIPT = ${JSON.stringify(script)};` };
    }),
};

/** Writes a module that exports text. No bundler looks into a string, so it arrives in a bundle unchanged. */
function embed(name: string, value: string | Record<string, string>): void {
  mkdirSync('dist/embedded', { recursive: true });
  writeFileSync(`dist/embedded/${name}.cjs`, `module.exports = ${JSON.stringify(value)};\n`);
}

/** The page of the admin port, for browsers. */
async function buildPage(): Promise<void> {
  cpSync('src/operations/admin/page/index.html', 'dist/page/index.html');
  await bundle({
    entryPoints: { app: 'src/operations/admin/page/app.ts', style: 'src/operations/admin/page/app.css' },
    outdir: 'dist/page',
    target: 'es2022',
    format: 'esm',
    minify: true,
  });
  const names = readdirSync('dist/page');
  embed('page', Object.fromEntries(names.map((name) => [name, readFileSync(`dist/page/${name}`, 'utf8')])));
}

/** The browser's version of node-forge requires no built-in, which would fail in a bundle that is an ES module. */
const buildForge = (): Promise<BuildResult> =>
  bundle({ entryPoints: ['src/base/util/forge.cjs'], outfile: 'dist/forge.cjs', platform: 'browser', format: 'cjs' });

/** Gives the worker script the built page, but no copy of itself. */
const builtFiles: Plugin = {
  name: 'built files',
  setup({ onResolve }) {
    onResolve({ filter: /\/package-files\.ts$/ }, () => ({ path: resolve('dist/package-files.cjs') }));
    onResolve({ filter: /\/embedded\/worker\.cjs$/ }, () => ({ external: true }));
  },
};

/** The replica thread with all its dependencies as one script, for an application that has no `worker.js`. */
async function buildWorkerScript(): Promise<void> {
  const code = await bundleToText('src/worker.ts', {
    target: TARGET,
    platform: 'node',
    format: 'cjs',
    plugins: [builtFiles],
    // Names and short lines keep its stack traces readable.
    minifySyntax: true,
    minifyWhitespace: true,
    lineLimit: 120,
  });
  // A thread inherits `--input-type=module`, so the script cannot rely on a global `require`.
  const script = `"use strict";
import("node:module").then(({ createRequire }) => {
const require = createRequire(process.execPath);
${code}});
//# sourceURL=zab-ensemble-worker.js`;
  // Every bundle of an application has this text, which would be more than half of it.
  embed('worker', (await promisify(brotliCompress)(script)).toString('base64'));
}

/** Builds the declarations once. Those for CommonJS differ only in the extensions of their files and imports. */
async function buildDeclarations(silent: boolean | undefined): Promise<void> {
  // `npm run check` does the type checking. Skipping it here cuts the build time to a third.
  const dts = { only: true, banner: GLOBAL_TYPES, compilerOptions: { noCheck: true } };
  await buildWithTsup({ config: false, entry: PUBLISHED, format: ['esm'], dts, silent });
  const names = readdirSync('dist', { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.d.ts'));
  for (const name of names) {
    const text = readFileSync(`dist/${name}`, 'utf8').replaceAll(/(['"]\.\.?\/[\w./-]+)\.js(?=['"])/g, '$1.cjs');
    writeFileSync(`dist/${name.replace(/ts$/, 'cts')}`, text);
  }
}

/** TypeDoc has its options in tsconfig.json. */
const buildApiReference = (): Promise<unknown> =>
  promisify(execFile)(process.execPath, ['node_modules/typedoc/bin/typedoc']);

/** Source maps would be larger than the rest of the package. Instead, the code keeps its names and its layout. */
const library: Options = {
  target: TARGET,
  platform: 'node',
  removeNodeProtocol: false,
  esbuildPlugins: [notices, packageFiles, forge, btree, playerScript, runtimeImports],
  // Inlines constants. V8 would otherwise look up a module variable at each use.
  minifySyntax: true,
  // One copy of each class for all entry points, so that `instanceof` works, also in CJS.
  splitting: true,
};

const BUILDS: Options[] = [
  // The replica thread's entry point sits next to the library that starts it, also from CJS.
  { ...library, entry: { ...PUBLISHED, worker: 'src/worker.ts', cli: 'src/cli.ts' }, format: ['esm'] },
  // Only Jest loads this build, because its `require` takes no ES module without a flag.
  // `treeshake` lets Rollup write the CommonJS modules. tsup's own way replaces private fields and `??` by slower code.
  // p-queue is published only as an ES module, which Jest cannot require.
  { ...library, entry: PUBLISHED, format: ['cjs'], treeshake: true, noExternal: ['p-queue'] },
];

export default defineConfig(({ dts, silent }) => {
  // The builds write there concurrently, so none of them may clean it.
  rmSync('dist', { recursive: true, force: true });
  cpSync('src/nodejs/package-files.cjs', 'dist/package-files.cjs');
  cpSync('src/recipes/map/btree.cjs', 'dist/btree.cjs');
  // The declarations take longest, in a thread of their own, so the library is built meanwhile.
  const others = Promise.all([
    buildPage().then(buildWorkerScript),
    buildForge(),
    dts !== false && buildDeclarations(silent),
    // For an install from git, npm runs `npm install` in a clone, and packs the result without running `prepack`.
    process.env.npm_command === 'install' && buildApiReference(),
  ]);
  return BUILDS.map((options) => ({ ...options, onSuccess: async () => void (await others) }));
});
