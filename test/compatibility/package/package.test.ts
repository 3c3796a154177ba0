import { copyFileSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { transformSync } from 'esbuild';
import { beforeAll, expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { seedCount } from '../../support/thorough.ts';
import { install, root, run, runFirstExample } from './project.ts';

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

test.each([
  ['module', "import { createEnsembleNode } from 'zab-ensemble';"],
  ['commonjs', "const { createEnsembleNode } = require('zab-ensemble');"],
])('a stack frame leads to indented code, its function and its source file (%s)', (type, load) => {
  const program = `${load} try { createEnsembleNode({ id: 'one', servers: [] }); } catch (error) { console.log(error.stack); }`;
  const stack = node(`--input-type=${type}`, '--stack-trace-limit=50', '-e', program);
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
  const imports = files(join(installed, 'dist'))
    .filter((name) => /\.c?js$/.test(name))
    .flatMap((name) => [
      ...readFileSync(join(installed, 'dist', name), 'utf8').matchAll(
        /(?:(?:\bfrom |\bimport\()"|= require\(')([^."'][^"']*)["']/g,
      ),
    ])
    .map((match) => match[1]);
  const outside = imports.filter((name) => !name.startsWith('node:'));
  const { dependencies } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'));
  expect([...new Set(outside.map(packageOf))].sort()).toEqual(Object.keys(dependencies));
});

const READ_STORES = `
nodeSockets({ connectTls: { pfx: readFileSync(process.argv[2]), passphrase: 'secret' } });
console.log('read');
`;

test.each([
  ['stores.mjs', 'esm', `import { readFileSync } from 'node:fs'; import { nodeSockets } from 'zab-ensemble'; `],
  [
    'stores.cjs',
    'cjs',
    `const { readFileSync } = require('node:fs'); const { nodeSockets } = require('zab-ensemble'); `,
  ],
])('%s reads a PKCS12 store, also in a bundle', (file, format, load) => {
  const store = join(root, 'test/compatibility/vectors/stores/server-legacy.p12');
  writeFileSync(join(project, file), load + READ_STORES);
  expect(node(file, store)).toBe('read\n');
  tool('esbuild', file, '--bundle', '--platform=node', `--format=${format}`, `--outfile=bundle/${file}`);
  expect(node(`bundle/${file}`, store)).toBe('read\n');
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

// One text for both module systems; `load` is how the package comes in.
const program = (load: string): string => `${load}
const clock = systemClock();
const network = new MemoryNetwork(clock);
const servers = [1, 2, 3].map((id) => ({ id, host: 'memory', quorumPort: 2000 + id, electionPort: 3000 + id }));
const nodes = servers.map(({ id }) => createEnsembleNode({ id, servers, clock, transport: network.transport(), storage: memoryStorage() }));
async function main() {
  await Promise.all(nodes.map((node) => node.start()));
  const session = await nodes[0].openSession();
  const { stat } = await session.create('/a', 'hello');
  await nodes[2].tree.reached(stat.czxid);
  const refused = await session.create('/a').catch((error) => error);
  if (!(refused instanceof ZabError)) throw refused;
  console.log(nodes[2].tree.getData('/a')?.text(), refused.code, typeof testing, Long.isLong(stat.czxid));
  await session.close();
  await Promise.all(nodes.map((node) => node.stop()));
}
main();
`;
const NAMES = '{ createEnsembleNode, MemoryNetwork, memoryStorage, systemClock, ZabError }';

test.each([
  ['an ES module', 'thread.mjs', "import { createEnsembleNode } from 'zab-ensemble';"],
  ['CommonJS', 'thread.cjs', "const { createEnsembleNode } = require('zab-ensemble');"],
])('a replica has a thread of its own with %s', async (_, file, load) => {
  const [quorumPort, electionPort] = await freePorts(2);
  const threaded = `${load}
const servers = [{ id: 1, host: '127.0.0.1', quorumPort: ${quorumPort}, electionPort: ${electionPort} }];
const node = createEnsembleNode({ id: 1, servers, dataDir: '${file}-data', thread: true });
async function main() {
  await node.start();
  const session = await node.openSession();
  await session.create('/a', 'hello');
  console.log(node.tree.getData('/a').text());
  await node.stop();
}
main();
`;
  writeFileSync(join(project, file), threaded);
  expect(node(file)).toBe('hello\n');
});

test('an ES module can use it', () => {
  const load = `import ${NAMES} from 'zab-ensemble';\nimport * as testing from 'zab-ensemble/testing';\nimport Long from 'long';`;
  writeFileSync(join(project, 'run.mjs'), program(load));
  expect(node('run.mjs')).toBe('hello NODE_EXISTS object true\n');
});

test('a CommonJS module can use it', () => {
  const load = `const ${NAMES} = require('zab-ensemble');\nconst testing = require('zab-ensemble/testing');\nconst Long = require('long');`;
  writeFileSync(join(project, 'run.cjs'), program(load));
  expect(node('run.cjs')).toBe('hello NODE_EXISTS object true\n');
});

test('recipes of CommonJS work on a session of the ES module', () => {
  const mixed = `import { createRequire } from 'node:module';
import { createSimulation } from 'zab-ensemble/testing';
const { Counter, Lock } = createRequire(import.meta.url)('zab-ensemble/recipes');
const sim = createSimulation({ seed: 1, servers: 1 });
await sim.start();
const session = await sim.openSession(1);
const options = { clock: sim.clock };
console.log(await sim.run(new Lock(session, '/a/lock', options).run(() => new Counter(session, '/count', options).add(2))));
`;
  writeFileSync(join(project, 'mixed.mjs'), mixed);
  expect(node('mixed.mjs')).toBe('2\n');
});

test('recipes of both module systems share a session', () => {
  copyFileSync(new URL('two-copies.mjs', import.meta.url), join(project, 'two-copies.mjs'));
  expect(node('two-copies.mjs')).toBe('done\n');
});

// A whole life: a fault, a crash, a session that expires, and a broken rule with its report.
const simulation = (load: string): string => `${load}
async function main() {
  const sim = createSimulation({ seed: 7, observers: 1 });
  await sim.start();
  const leader = sim.leader;
  const session = await sim.openSession(leader === 1 ? 2 : 1);
  await session.create('/a', 'x');
  sim.crash(leader, { power: true });
  await sim.until(() => sim.leader !== undefined && sim.leader !== leader);
  await sim.start();
  await sim.node(leader).sync();
  console.log(sim.node(leader).tree.getData('/a')?.text(), sim.now < 60000);
  const lines = [];
  const failed = await explore({
    seeds: 5,
    player: 'player',
    print: (line) => lines.push(line),
    faults: [{ at: 100, kind: 'crash', servers: [0] }],
    scenario: async (sim, { duration }) => {
      const { leader } = sim;
      sim.always('TheLeaderLives', () => sim.isUp(leader));
      await sim.advance(duration);
    },
  }).catch((error) => error);
  const page = (await import('node:fs')).readFileSync('player/seed-1.html', 'utf8');
  const script = page.slice(page.lastIndexOf('<script>'));
  // What a compiler has put into the classes must be in the page too.
  const helpers = new Set(script.match(/(?<![\\w.#$])_[a-zA-Z_]\\w*(?=\\()/g));
  console.log([...helpers].filter((name) => !script.includes('const ' + name + ' = ')));
  console.log(failed instanceof ExplorationFailed, failed.result.failure instanceof Violation, failed.message.slice(0, 43), lines.length > 5);
  try {
    await sim.openSession(1).then((other) => other.delete('/none'));
  } catch (error) {
    console.log(error instanceof ZabError, error.code);
  }
}
main();
`;
const SIMULATION = '{ createSimulation, explore, ExplorationFailed, Violation }';
const SIMULATED = 'x true\n[]\ntrue true seed 1 fails, with 1 fault: TheLeaderLives: true\ntrue NO_NODE\n';

test('an ES module can simulate an ensemble', () => {
  const load = `import { ZabError } from 'zab-ensemble';\nimport ${SIMULATION} from 'zab-ensemble/testing';`;
  writeFileSync(join(project, 'simulate.mjs'), simulation(load));
  expect(node('simulate.mjs')).toBe(SIMULATED);
});

test('a CommonJS module can simulate an ensemble', () => {
  const load = `const { ZabError } = require('zab-ensemble');\nconst ${SIMULATION} = require('zab-ensemble/testing');`;
  writeFileSync(join(project, 'simulate.cjs'), simulation(load));
  expect(node('simulate.cjs')).toBe(SIMULATED);
});

/** The `ts` blocks of a guide in the package. */
function blocksOf(guide: string): string[] {
  const page = readFileSync(join(installed, 'docs', 'guides', guide), 'utf8');
  return [...page.matchAll(/^```ts\n(.*?)^```$/gms)].map((match) => match[1]);
}

const countsOf = (json: string): number[] => {
  const { numFailedTests, numPassedTests } = JSON.parse(json) as { numFailedTests: number; numPassedTests: number };
  return [numFailedTests, numPassedTests];
};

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

const withRequire = (code: string): string => code.replace(/^import (.+) from ('.+');$/gm, 'const $1 = require($2);');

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

/** Writes files into a new directory of the project, and returns it. */
function directoryWith(name: string, contents: Readonly<Record<string, string>>): string {
  const directory = join(project, name);
  mkdirSync(directory);
  for (const [file, text] of Object.entries(contents)) writeFileSync(join(directory, file), text);
  return directory;
}

test('the first test of the testing guide runs under node:test, as an ES module and as CommonJS', () => {
  const code = firstTest("import { test } from 'node:test';\n");
  const directory = directoryWith('node-test', { 'first.mjs': code, 'first.cjs': withRequire(code) });
  for (const file of ['first.mjs', 'first.cjs'])
    expect(run(directory, process.execPath, file)).toMatch(/ pass 1\n. fail 0\n/);
});

test('the mock timers of node:test can be enabled before the package is loaded', () => {
  const enable = "import { mock, test } from 'node:test';\nmock.timers.enable();\n";
  const directory = directoryWith('mock-timers', {
    'mocked.mjs': underFakeTimers(enable + IMPORTS),
    'mocked.cjs': underFakeTimers(withRequire(enable) + REQUIRES),
  });
  for (const file of ['mocked.mjs', 'mocked.cjs'])
    expect(run(directory, process.execPath, file)).toMatch(/ pass 1\n. fail 0\n/);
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

/** An ordered map requires its library only when it is opened. */
const orderedMap = (prelude: string): string => `${prelude}
test('an ordered map', async () => {
  const node = await library.createEnsembleNode({ storage: library.memoryStorage() });
  const map = await recipes.SharedMap.open(node, '/map', { codec: recipes.int, ordered: true });
  await map.set('a', 1);
  await node.stop();
  expect(map.list()).toEqual([['a', 1]]);
});
`;

test('the first test of the testing guide runs under Jest, whose fake timers can precede the package', () => {
  const config = '{ "jest": { "transform": {}, "testRegex": "\\\\.[cm]js$", "testTimeout": 60000 } }';
  const jest = (directory: string, ...flags: string[]): number[] => {
    const bin = join(root, 'node_modules', 'jest', 'bin', 'jest.js');
    const args = ['--json', '--runInBand', '--no-watchman', `--cacheDirectory=${join(project, 'jest-cache')}`];
    return countsOf(run(directory, process.execPath, ...flags, bin, ...args));
  };
  const commonJs = directoryWith('jest-cjs', {
    'package.json': config,
    'first.cjs': withRequire(firstTest('')),
    'faked.cjs': underFakeTimers(`jest.useFakeTimers();\n${REQUIRES}`),
    'simulated.cjs': SIMULATED_GLOBALS,
    'ordered.cjs': orderedMap(`${REQUIRES} const recipes = require('zab-ensemble/recipes');`),
  });
  expect(jest(commonJs)).toEqual([0, 4]);
  const modules = directoryWith('jest-esm', {
    'package.json': config,
    'first.mjs': firstTest(''),
    'faked.mjs': underFakeTimers(`import.meta.jest.useFakeTimers();\n${IMPORTS}`),
    'ordered.mjs': orderedMap(`${IMPORTS} const recipes = await import('zab-ensemble/recipes');`),
  });
  expect(jest(modules, '--experimental-vm-modules')).toEqual([0, 3]);
});

test('a TypeScript project can use its types, by either module system, without other types and with `skipLibCheck` off', () => {
  const text = `import { createEnsembleNode, type EnsembleNode, type Session, type Stat, ZabError } from 'zab-ensemble';
export const node: EnsembleNode = createEnsembleNode({ id: 1, servers: [{ id: 1, host: 'a', quorumPort: 1, electionPort: 2 }], dataDir: 'x' });
export async function use(session: Session): Promise<Stat | undefined> {
  node.on('role', (role) => role.toUpperCase());
  for await (const event of node.watch('/a')) if (event.zxid.equals(0)) break;
  const code: 'NO_NODE' | undefined = await session.delete('/a').then(() => undefined, (e: unknown) => (e instanceof ZabError && e.code === 'NO_NODE' ? e.code : undefined));
  return code === undefined ? node.tree.exists('/a') : (await session.setData('/a', null));
}
// @ts-expect-error: the id is a number
createEnsembleNode({ id: 'one' });
`;
  const tests = `import type { EnsembleNode } from 'zab-ensemble';
import { createSimulation, explore, type Fault, type Program, replay, type RunOptions, type RunResult, type Simulation, Violation } from 'zab-ensemble/testing';
const work = async ({ node, chance, note }: Program): Promise<void> => note(node.role + chance.between(1, 2));
const plan: Fault[] = [{ at: 0, kind: 'pause', servers: [0] }];
const options: RunOptions = { faults: plan, simulation: { ensemble: { tickTime: 100 } }, scenario: async (sim: Simulation) => sim.spawn(1, work) };
export async function test(): Promise<RunResult> {
  using sim = createSimulation({ seed: 1 });
  const node: EnsembleNode = sim.node(1);
  await sim.run(() => node.closed);
  await explore({ ...options, seeds: [1, 2] }).catch((error: unknown) => error instanceof Violation && error.rule);
  return replay(1, options);
}
// @ts-expect-error: the insides are hidden
createSimulation({ seed: 1 }).kernel;
// @ts-expect-error: there is no such fault
replay(1, { scenario: async () => {}, faults: [{ at: 1, kind: 'crush', servers: [1] }] });
`;
  const compilerOptions = {
    module: 'nodenext',
    target: 'es2022',
    lib: ['es2022'],
    types: [],
    strict: true,
    noEmit: true,
  };
  const names = ['use.mts', 'use.cts', 'tests.mts', 'tests.cts'];
  for (const name of names) writeFileSync(join(project, name), name.startsWith('use') ? text : tests);
  writeFileSync(join(project, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: names }));
  expect(tool('tsc', '--project', '.')).toBe('');
});
