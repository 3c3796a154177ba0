import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type BuildOptions, build } from 'esbuild';
import { beforeAll, expect, test } from 'vitest';
import webpack, { type Configuration, type Stats } from 'webpack';
import { freePorts } from '../../../examples/support/ports.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { root, run, runtimePackages } from './project.ts';

/* The built package inside an application's single-file bundle. Needs `npm run build` first. */

interface Report {
  readonly playerScript: string;
  readonly missingModule: { readonly stack: string };
}

const folder = temporaryDirectory('package');
const project = join(folder, 'project');
const APP = join(project, 'app.mjs');
let unbundled: Report;

const page = Object.fromEntries(
  ['index.html', 'app.js', 'style.css'].map((name) => [name, readFileSync(join(root, 'dist/page', name), 'utf8')]),
);

/** A directory from which no `node_modules` can be reached. */
const emptyDirectory = (): string => temporaryDirectory('out', { parent: folder });

/** Runs the application in this file, and checks what it reports. */
async function runApp(file: string): Promise<Report> {
  const input = JSON.stringify({ ports: await freePorts(4), stores: join(root, 'test/compatibility/vectors/stores') });
  const report = JSON.parse(run(emptyDirectory(), process.execPath, file, input));
  expect(report).toMatchObject({
    inProcess: { count: 1, refusal: 'NO_NODE', listed: 'a,a b,b', page },
    inThread: { count: 2, refusal: 'NO_NODE', page },
    procedure: 42,
    octets: '\xc3\xa9',
    missingModule: { code: 'BAD_OPTIONS', message: expect.stringMatching(/cannot load .* separate entry point/) },
  });
  return report;
}

async function expectBundleWorks(directory: string, file: string): Promise<void> {
  expect(readdirSync(directory)).toEqual([file]);
  writeFileSync(join(directory, 'worker.js'), 'throw new Error("this file belongs to the application");');
  const { playerScript, missingModule } = await runApp(join(directory, file));
  expect(playerScript).toBe(unbundled.playerScript);
  expect(missingModule.stack).toMatch(/at async optionsOf \(zab-ensemble-worker\.js:\d+:\d+\)/);
}

beforeAll(async () => {
  const modules = join(project, 'node_modules');
  mkdirSync(modules, { recursive: true });
  for (const name of ['package.json', 'dist'])
    cpSync(join(root, name), join(modules, 'zab-ensemble', name), { recursive: true });
  // The package has only the embedded page.
  rmSync(join(modules, 'zab-ensemble/dist/page'), { recursive: true });
  for (const name of runtimePackages())
    cpSync(join(root, 'node_modules', name), join(modules, name), { recursive: true });
  cpSync(join(root, 'test/compatibility/package/bundled-app.mjs'), APP);
  unbundled = await runApp(APP);
});

test('the built code constructs no Worker from a computed path, for which Turbopack compiles the whole package', () => {
  const dist = join(root, 'dist');
  const code = readdirSync(dist)
    .filter((name) => /\.c?js$/.test(name))
    .map((name) => readFileSync(join(dist, name), 'utf8'));
  const scripts = code
    .filter((text) => text.includes('node:worker_threads'))
    .flatMap((text) => [...text.matchAll(/new [\w.]*Worker\((\w+)/g)]);
  // The constant scripts of the I/O threads and of the write thread.
  expect(new Set(scripts.map(([, script]) => script))).toEqual(new Set(['PROGRAM', 'PROGRAM2']));
});

test('without a bundler, the thread runs the installed worker.js', () => {
  expect(unbundled.missingModule.stack).toContain('/node_modules/zab-ensemble/dist/worker.js:');
});

test.each<[string, string, BuildOptions]>([
  ['CommonJS', 'app.cjs', { format: 'cjs' }],
  // The old target and `keepNames` add helper calls to every class.
  ['a minified ES module', 'app.mjs', { format: 'esm', minify: true, keepNames: true, target: 'es2020' }],
])('the application works when esbuild bundles it as %s', async (_, file, options) => {
  const directory = emptyDirectory();
  const outfile = join(directory, file);
  const { warnings } = await build({ ...options, entryPoints: [APP], bundle: true, platform: 'node', outfile });
  expect(warnings).toEqual([]);
  await expectBundleWorks(directory, file);
});

test.each<[string, Configuration]>([
  // The minifier would take longer than all other tests in this file.
  ['ES modules in production mode', { mode: 'production', optimization: { minimize: false } }],
  ['CommonJS build in mode none', { mode: 'none', resolve: { conditionNames: ['node', 'require'] } }],
])('the application works when webpack bundles the %s', async (_, options) => {
  const output = { path: emptyDirectory(), filename: 'app.cjs' };
  const compile = promisify<Configuration, Stats | undefined>(webpack);
  const stats = await compile({ ...options, target: 'node', entry: APP, output });
  expect(stats?.toString('errors-warnings')).toBe('webpack compiled successfully');
  await expectBundleWorks(output.path, output.filename);
});

test('a bundle that only connects to servers omits the thread script and the admin page', async () => {
  const stdin = { contents: "export { connect } from 'zab-ensemble';", resolveDir: project };
  const { metafile } = await build({ stdin, bundle: true, platform: 'node', metafile: true, write: false });
  const inputs = Object.values(metafile.outputs).flatMap((output) => Object.keys(output.inputs));
  expect(inputs).toContainEqual(expect.stringContaining('zab-ensemble/dist/'));
  expect(inputs.filter((path) => path.includes('/embedded/'))).toEqual([]);
});
