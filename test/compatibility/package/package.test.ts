import { cpSync, globSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { build, transformSync } from 'esbuild';
import { beforeAll, expect, test } from 'vitest';
import { temporaryDirectory } from '../../support/directories.ts';
import { IS_THOROUGH, seedCount } from '../../support/thorough.ts';
import { countsOf, install, jest, root, run, runFirstExample, withRequire } from './project.ts';
import { testUsers } from './users.ts';

/*
 * What a user gets: the packed tarball, installed by npm in an empty project. `npm run pack:check` first builds the
 * code and the API reference.
 */

const project = temporaryDirectory('package');
let packed: { filename: string; size: number; unpackedSize: number };
let tarball = '';
let installed = '';
let printed = '';

const node = (...command: string[]): string => run(project, process.execPath, ...command);
const tool = (name: string, ...args: string[]): string =>
  run(project, join(root, 'node_modules', '.bin', name), ...args);

beforeAll(() => {
  [packed] = JSON.parse(run(root, 'npm', 'pack', '--json', '--ignore-scripts', '--pack-destination', project));
  tarball = join(project, packed.filename);
  ({ installed, printed } = install(project, tarball));
});

const packageOf = (specifier: string): string => specifier.split('/', specifier.startsWith('@') ? 2 : 1).join('/');

const files = (folder: string): string[] => readdirSync(folder, { recursive: true, encoding: 'utf8' });

const builtCode = (): string[] =>
  globSync(join(installed, 'dist/**/*.{js,cjs}')).map((path) => readFileSync(path, 'utf8'));

/** Gives an ES module a `require`, by the name `load`. */
const LOAD = "const load = (await import('node:module')).createRequire(import.meta.url);\n";

test('the tarball holds the build, its types and the documentation, and nothing else', () => {
  const names = files(installed);
  for (const name of [
    'LICENSE',
    'README.md',
    'CHANGELOG.md',
    'dist/index.js',
    'dist/index.cjs',
    'dist/index.d.ts',
    'dist/index.d.cts',
    'dist/testing/index.js',
    'dist/recipes/index.js',
    'dist/wire/index.d.cts',
    'dist/cli.js',
    'dist/THIRD-PARTY-NOTICES.txt',
    'docs/api/zab-ensemble.md',
  ]) {
    expect(names).toContain(name);
  }
  const papers = ['package.json', 'LICENSE', 'README.md', 'CHANGELOG.md', 'docs', 'examples', 'src', 'src/seams'];
  expect(names.filter((name) => !/^(?:dist|docs|examples|src\/seams)\//.test(name)).sort()).toEqual(
    ['dist', ...papers].sort(),
  );
});

// The limits catch an accident, such as shipped source maps. Raise them rather than cut a comment or a page.
test('the package has at most 5 MB, and 20 MB unpacked', () => {
  expect(packed.size).toBeLessThanOrEqual(5_000_000);
  expect(packed.unpackedSize).toBeLessThanOrEqual(20_000_000);
});

test('a stack frame leads to indented code, its function and its source file', () => {
  const program = `import { createEnsembleNode } from 'zab-ensemble';
    try { createEnsembleNode({ id: 'one', servers: [] }); } catch (error) { console.log(error.stack); }`;
  const stack = node('--input-type=module', '--stack-trace-limit=50', '-e', program);
  const [, file, line] = /at createEnsembleNode \(.*(dist.[\w.-]+):(\d+):\d{1,3}\)/.exec(stack) ?? expect.fail(stack);
  const above = readFileSync(join(installed, file), 'utf8').split('\n', Number(line));
  expect(above.at(-1)).toMatch(/^ {2}/);
  const source = above.findLast((text) => text.startsWith('// src/'))!.slice('// '.length);
  expect(readFileSync(join(root, source), 'utf8')).toContain('function createEnsembleNode');
});

test('no script runs when it is installed, and npm warns of nothing', () => {
  expect(printed).not.toMatch(/warn/i);
  // npm names each script before it runs it.
  expect(printed).not.toMatch(/^> /m);
});

test('the first example of the manual runs', async () => {
  expect(await runFirstExample(project, installed)).toBe('world\n');
});

test('console.log shows errors and znodes by their names', () => {
  const program = `import { ZabError, createEnsembleNode, memoryStorage } from 'zab-ensemble';
    const servers = [{ id: 1, host: 'localhost', quorumPort: 1, electionPort: 2 }];
    const node = createEnsembleNode({ id: 1, servers, standalone: true, storage: memoryStorage() });
    await node.start();
    console.log(new ZabError('NO_NODE', 'x'));
    console.log(node.tree.getData('/'));
    await node.stop();`;
  const shown = node('--input-type=module', '-e', program);
  expect(shown).toMatch(/^ZabError: x\n/);
  expect(shown).toMatch(/^ZnodeData \{/m);
});

test('a thread starts under --input-type, and loads what --import names', () => {
  const preload = 'data:text/javascript,import { writeSync } from "node:fs"; writeSync(1, "preloaded ")';
  const program = `import { createEnsembleNode } from 'zab-ensemble';
    const node = await createEnsembleNode({ dataDir: process.argv[1], thread: true });
    await node.stop();`;
  const flags = ['--input-type=module', '--import', preload];
  expect(node(...flags, '-e', program, temporaryDirectory('thread'))).toBe('preloaded preloaded ');
});

test('the links of its pages lead to files that are in it', () => {
  const names = new Set(files(installed));
  const pages = [...names].filter((name) => name.endsWith('.md'));
  const dead = pages.flatMap((page) =>
    [
      ...readFileSync(join(installed, page), 'utf8')
        .replaceAll(/^```.*?^```$/gms, '')
        .matchAll(/(?:\]\(|^\[\w+\]: )(?!https?:|#)([^)\s#]+)/gm),
    ]
      .map(([, link]) => relative(installed, join(installed, dirname(page), link)))
      .filter((target) => !names.has(target))
      .map((target) => `${page}: ${target}`),
  );
  expect(pages).toContain('docs/reference/options.md');
  expect(dead).toEqual([]);
});

test('the build imports exactly the declared dependencies', () => {
  // The ES modules have their imports in double quotes; single quotes are in comments of what they hold.
  const imports = builtCode()
    .flatMap((text) => [...text.matchAll(/(?:(?:\bfrom |\bimport\()"|= require\(')([^."'][^"']*)["']/g)])
    .map((match) => match[1]);
  const outside = imports.filter((name) => !name.startsWith('node:'));
  const { dependencies } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'));
  expect([...new Set(outside.map(packageOf))].sort()).toEqual(Object.keys(dependencies));
});

test('the command runs, from where npm puts it', () => {
  const { version } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8')) as { version: string };
  const command = join(project, 'node_modules', '.bin', 'zab-ensemble');
  expect(run(project, command, '--version')).toBe(`${version}\n`);
  writeFileSync(join(project, 'zoo.cfg'), 'dataDir=./data\nclientPort=2181\nautopurge.purgeInterval=1\n');
  expect(run(project, command, '--check', 'zoo.cfg')).toMatch(
    /^zoo\.cfg is in order: server 1, standalone, data in \.\/data/,
  );
});

test('publint finds nothing', () => {
  expect(tool('publint', 'run', tarball, '--strict')).toMatch(/All good/);
});

test('the types are found by import and require, with every module resolution mode', () => {
  // It fails by its exit code when it finds a problem.
  const report = tool('attw', tarball, '--format', 'ascii', '--no-emoji', '--profile', 'strict');
  for (const found of [
    /node10: OK/g,
    /node16 \(from CJS\): OK \(CJS\)/g,
    /node16 \(from ESM\): OK \(ESM\)/g,
    /bundler: OK/g,
  ]) {
    expect(report.match(found)?.length).toBeGreaterThanOrEqual(2);
  }
});

testUsers(project);

test('import and require give the same objects', () => {
  const program = `for (const entry of ['', '/recipes', '/testing', '/wire']) {
    const [imported, required] = [await import('zab-ensemble' + entry), load('zab-ensemble' + entry)];
    console.log(Object.keys(imported).every((name) => imported[name] === required[name]));
  }`;
  expect(node('--input-type=module', '-e', LOAD + program)).toBe('true\n'.repeat(4));
});

test('a recipe refuses the session of another copy of the package', () => {
  const program = `import { createEnsembleNode, memoryStorage } from 'zab-ensemble';
    const { Counter, keepSession, Lock, mirrorTree, SharedMap, text } = load('./node_modules/zab-ensemble/dist/recipes/index.cjs');
    await using node = await createEnsembleNode({ storage: memoryStorage() });
    for (const use of [
      () => new Counter(node.session, '/a').add(),
      () => new Lock(node.session, '/a').run(() => {}),
      () => SharedMap.open(node, '/a', { codec: text }),
      () => mirrorTree(node, '/a'),
      () => keepSession(() => node.openSession()).ready(),
    ]) console.log(await Promise.try(use).catch((error) => error.code + ' ' + error.message));`;
  expect(node('--input-type=module', '-e', LOAD + program)).toMatch(/^(?:BAD_OPTIONS .* another copy .*\n){5}$/);
});

test("the errors of a seam keep their class in another copy, as from a bundle's thread.module to its replica", () => {
  const program = `import * as own from 'zab-ensemble';
    const other = load('./node_modules/zab-ensemble/dist/index.cjs');
    for (const name of ['ZabError', 'DataError', 'TlsError'])
      console.log(own[name] !== other[name] && new other[name]('CORRUPT', '') instanceof own[name]);`;
  expect(node('--input-type=module', '-e', LOAD + program)).toBe('true\n'.repeat(3));
});

test('an example runs with plain node, once it is copied out of node_modules', () => {
  const copy = temporaryDirectory('examples', { parent: project });
  cpSync(join(installed, 'examples'), copy, { recursive: true });
  expect(node(join(copy, 'custom-transport/main.ts'))).toContain('no increment was lost');
});

test('the built code constructs no Worker from a computed path, for which Turbopack compiles the whole package', () => {
  const scripts = builtCode()
    .filter((text) => text.includes('node:worker_threads'))
    .flatMap((text) => [...text.matchAll(/new [\w.]*Worker\((\w+)/g)]);
  // The constant scripts of the I/O threads and of the write thread.
  expect(new Set(scripts.map(([, script]) => script))).toEqual(new Set(['PROGRAM', 'PROGRAM2']));
});

test('a bundle that only connects to servers omits the thread script and the admin page', async () => {
  const stdin = { contents: "export { connect } from 'zab-ensemble';", resolveDir: project };
  const { metafile } = await build({ stdin, bundle: true, platform: 'node', metafile: true, write: false });
  const inputs = Object.values(metafile.outputs).flatMap((output) => Object.keys(output.inputs));
  expect(inputs).toContainEqual(expect.stringContaining('zab-ensemble/dist/'));
  expect(inputs.filter((path) => path.includes('/embedded/'))).toEqual([]);
});

/** The `ts` blocks of a guide in the package. */
function blocksOf(guide: string): string[] {
  const page = readFileSync(join(installed, 'docs', 'guides', guide), 'utf8');
  return [...page.matchAll(/^```ts\n(.*?)^```$/gms)].map((match) => match[1]);
}

test('the tests in the guides run under Vitest as they are printed, as TypeScript and as JavaScript', () => {
  const [testing, simulation] = [blocksOf('testing.md'), blocksOf('simulation.md')];
  expect(Math.min(testing.length, simulation.length)).toBeGreaterThan(2);
  symlinkSync(join(root, 'node_modules', 'vitest'), join(project, 'node_modules', 'vitest'));
  const blocks = [...testing, ...simulation];
  for (const [i, block] of blocks.entries()) {
    const asTypeScript = transformSync(block, { loader: 'ts' }).code;
    // A block without types must compile to the same program in both languages, so one run covers both.
    if (!/\btype |: Promise</.test(block)) expect(transformSync(block, { loader: 'js' }).code).toBe(asTypeScript);
    writeFileSync(join(project, `manual-${i}.test.ts`), block.replace('seeds: 20', `seeds: ${seedCount(1, 20)}`));
  }
  const vitest = join(root, 'node_modules', 'vitest', 'vitest.mjs');
  // One process for all files loads and optimises the library once. The timeout allows for other tests running too.
  const args = ['--no-isolate', '--maxWorkers=1', '--testTimeout=60000', '--reporter=json'];
  const report = join(project, 'report.json');
  run(project, process.execPath, vitest, 'run', '--root', project, ...args, `--outputFile=${report}`);
  expect(countsOf(readFileSync(report, 'utf8'))).toEqual([0, blocks.length]);
});

/** The first test of the testing guide, with the import that the guide prescribes for another runner. */
function firstTest(runnerImport: string): string {
  const [block] = blocksOf('testing.md');
  expect(block.trimEnd().split('\n').length).toBeLessThanOrEqual(12);
  expect(block).toContain("import { test } from 'vitest';\n");
  return block.replace("import { test } from 'vitest';\n", runnerImport);
}

/** A test that needs real timers and real sockets. `prelude` installs fake timers and then loads the library. */
const underFakeTimers = (prelude: string): string => `${prelude}
test('fake timers', async () => {
  const ensemble = await testing.createTestEnsemble({ clientPorts: true });
  await ensemble.isolate((await ensemble.leader()).id);
  const client = await library.connect(ensemble.connectString, { connectTimeout: 200 });
  await client.create('/a');
  await client.close();
  await ensemble.close();
});
`;
const REQUIRES = "const library = require('zab-ensemble'), testing = require('zab-ensemble/testing');";
const IMPORTS = "const library = await import('zab-ensemble'), testing = await import('zab-ensemble/testing');";

test.each([
  ['the first test of the testing guide runs under node:test', () => firstTest("import { test } from 'node:test';\n")],
  [
    'the mock timers of node:test can be enabled before the package is loaded',
    () => underFakeTimers(`import { mock, test } from 'node:test';\nmock.timers.enable();\n${IMPORTS}`),
  ],
])('%s', (_, code) => {
  writeFileSync(join(project, 'node-test.mjs'), code());
  expect(node('node-test.mjs')).toMatch(/ pass 1\n. fail 0\n/);
});

/** Jest gives a test its own globals and a copy of `process`. */
const SIMULATED_GLOBALS = `const { replay } = require('zab-ensemble/testing');
test('simulated globals', async () => {
  const scenario = async (sim) => {
    sim.spawn(1, () => setTimeout(() => Promise.reject(new Error(new Date().toISOString())), 500));
    await sim.advance(1000);
  };
  const { failure } = await replay(1, { simulateGlobals: true, faults: false, scenario });
  expect(failure.message).toMatch(/unhandled rejection.*Error: 2020-01-01/);
});
`;

/** An ordered map requires its library only when it is opened. The recipes must be those of the imported package. */
const ORDERED_MAP = `import { createRequire } from 'node:module';
import { createEnsembleNode, memoryStorage } from 'zab-ensemble';
const { int, SharedMap } = createRequire(import.meta.url)('zab-ensemble/recipes');
test('an ordered map', async () => {
  const node = await createEnsembleNode({ storage: memoryStorage() });
  const map = await SharedMap.open(node, '/map', { codec: int, ordered: true });
  await map.set('a', 1);
  await node.stop();
  expect(map.list()).toEqual([['a', 1]]);
});
`;

test('the first test of the testing guide runs under Jest, whose fake timers can precede the package', () => {
  const tests = {
    'first.cjs': withRequire(firstTest('')) + SIMULATED_GLOBALS,
    'faked.cjs': underFakeTimers(`jest.useFakeTimers();\n${REQUIRES}`),
  };
  expect(jest(temporaryDirectory('jest', { parent: project }), tests)).toEqual([0, 3]);
});

test('the same holds for Jest with ES modules, where import and require give one copy', () => {
  const tests = {
    'first.mjs': firstTest('') + ORDERED_MAP,
    ...(IS_THOROUGH && { 'faked.mjs': underFakeTimers(`import.meta.jest.useFakeTimers();\n${IMPORTS}`) }),
  };
  const counts = jest(temporaryDirectory('jest', { parent: project }), tests, '--experimental-vm-modules');
  expect(counts).toEqual([0, Object.keys(tests).length + 1]);
});

test('a TypeScript project can use its types, by either module system, without other types and with `skipLibCheck` off', () => {
  const compilerOptions = {
    module: 'nodenext',
    target: 'es2022',
    lib: ['es2022'],
    types: [],
    strict: true,
    noEmit: true,
  };
  const names = ['user.mts', 'user.cts'];
  for (const name of names) cpSync(join(root, 'test/compatibility/types/user.ts'), join(project, name));
  writeFileSync(join(project, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: names }));
  expect(tool('tsc', '--project', '.')).toBe('');
});
