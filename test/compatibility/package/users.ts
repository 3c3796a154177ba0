import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type BuildOptions, build } from 'esbuild';
import { beforeAll, expect, test } from 'vitest';
import webpack, { type Configuration, type Stats } from 'webpack';
import { freePorts } from '../../../examples/support/ports.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { some } from '../../support/thorough.ts';
import { jest, root, run, withRequire } from './project.ts';

/* One application uses the installed package with `import`, `require`, Jest, esbuild and webpack. */

const APP = readFileSync(new URL('app.mjs', import.meta.url), 'utf8');

const FILES = {
  'import.mjs': APP,
  'require.cjs': withRequire(APP),
  // This needs a single copy of the package, because a recipe refuses the session of another.
  'both.mjs': APP.replace(
    /^import (.+) from '.+\/recipes';$/m,
    "import recipes from './recipes.cjs'; const $1 = recipes;",
  ),
  'recipes.cjs': "module.exports = require('zab-ensemble/recipes');",
};

const page = Object.fromEntries(
  ['index.html', 'app.js', 'style.css'].map((name) => [name, readFileSync(join(root, 'dist/page', name), 'utf8')]),
);

/** Lets `start` run the application in `cwd`, and checks what it reports. */
async function runApp(cwd: string, start: () => void) {
  const input = {
    ports: await freePorts(4),
    store: join(root, 'test/compatibility/vectors/stores/server-legacy.p12'),
  };
  writeFileSync(join(cwd, 'input.json'), JSON.stringify(input));
  start();
  const report = JSON.parse(readFileSync(join(cwd, 'report.json'), 'utf8'));
  expect(report).toMatchObject({
    inProcess: { count: 1, refusal: 'NO_NODE', listed: 'a,a b,b', page },
    inThread: { count: 2, refusal: 'NO_NODE', page },
    procedure: 42,
    exploration: expect.stringMatching(/^seed 1 fails.*for the player/s),
    octets: '\xc3\xa9',
    missingModule: { code: 'BAD_OPTIONS', message: expect.stringMatching(/cannot load .* separate entry point/) },
  });
  return report;
}

function runFile(file: string) {
  const cwd = temporaryDirectory('app');
  return runApp(cwd, () => run(cwd, process.execPath, file));
}

/** Declares the tests. The package must be installed in `project` before they run. */
export function testUsers(project: string): void {
  let unbundled: { playerScript: string; missingModule: { stack: string } };

  beforeAll(async () => {
    for (const [name, text] of Object.entries(FILES)) writeFileSync(join(project, name), text);
    unbundled = await runFile(join(project, 'import.mjs'));
  });

  test('the application works with import, and its thread runs the installed worker.js', () => {
    expect(unbundled.missingModule.stack).toContain('/node_modules/zab-ensemble/dist/worker.js:');
  });

  test('the player has every helper that a compiler has put into its classes', () => {
    const helpers = unbundled.playerScript.match(/(?<![\w.#$])_[a-zA-Z_]\w*(?=\()/g) ?? [];
    expect(helpers.filter((name) => !unbundled.playerScript.includes(`const ${name} = `))).toEqual([]);
  });

  test.each(some(['require.cjs'], ['both.mjs']))('the application works as %s', async (file) => {
    await runFile(join(project, file));
  });

  test('the application works under Jest, without a flag', async () => {
    const cwd = temporaryDirectory('jest', { parent: project });
    const asTest = FILES['require.cjs'].replace(/^main\(\);$/m, "test('the application', main);");
    await runApp(cwd, () => expect(jest(cwd, { 'app.cjs': asTest })).toEqual([0, 1]));
  });

  /** `write` puts a bundle into a directory from which no `node_modules` can be reached. */
  async function expectBundleWorks(file: string, write: (directory: string) => Promise<void>): Promise<void> {
    const directory = temporaryDirectory('bundle');
    await write(directory);
    expect(readdirSync(directory)).toEqual([file]);
    writeFileSync(join(directory, 'worker.js'), 'throw new Error("this file belongs to the application");');
    const { playerScript, missingModule } = await runFile(join(directory, file));
    expect(playerScript).toBe(unbundled.playerScript);
    expect(missingModule.stack).toMatch(/at async optionsOf \(zab-ensemble-worker\.js:\d+:\d+\)/);
  }

  test.each<[string, string, BuildOptions]>([
    ['both.mjs', 'app.cjs', { format: 'cjs' }],
    // The old target and `keepNames` add helper calls to every class.
    ['import.mjs', 'app.mjs', { format: 'esm', minify: true, keepNames: true, target: 'es2020' }],
  ])('the application works when esbuild bundles %s as %s', (entry, file, options) =>
    expectBundleWorks(file, async (directory) => {
      const files = { entryPoints: [join(project, entry)], outfile: join(directory, file) };
      expect((await build({ ...options, ...files, bundle: true, platform: 'node' })).warnings).toEqual([]);
    }),
  );

  test.each(some(['both.mjs'], ['import.mjs', 'require.cjs']))(
    'the application works when webpack bundles %s',
    (entry) =>
      expectBundleWorks('app.cjs', async (path) => {
        const stats = await promisify<Configuration, Stats | undefined>(webpack)({
          mode: 'production',
          // The minifier would take longer than all these tests.
          optimization: { minimize: false },
          target: 'node',
          entry: join(project, entry),
          output: { path, filename: 'app.cjs' },
        });
        expect(stats?.toString('errors-warnings')).toBe('webpack compiled successfully');
      }),
  );
}
