import { builtinModules, stripTypeScriptTypes } from 'node:module';
import ts from 'typescript';
import { projectOf } from '../support/projects.ts';
import {
  type Files,
  findInTree,
  importsOf,
  isReference,
  isSource,
  isTypeScript,
  parse,
  reachable,
  sourceImports,
} from './source.ts';

/** A rule of this repository. It returns one line per violation, which names the file. */
export type Rule = (files: Files) => string[];

/**
 * The layers of `src`, from the lowest up. A layer can import itself and the rows before its own. The layers of one row
 * cannot import each other.
 */
const LAYERS: readonly (readonly string[])[] = [
  ['base/util'],
  ['base/model'],
  ['base/validation', 'base/metrics', 'zab', 'tree'],
  ['seams'],
  ['api', 'io/async', 'io/wire', 'io/auth', 'io/tls'],
  ['io/transport', 'io/storage'],
  ['client/session'],
  ['client/remote', 'client/kept'],
  ['server/membership'],
  ['server/options'],
  ['server/replica'],
  ['server/client-port'],
  ['server/node'],
  ['server/thread', 'operations/fleet', 'operations/archive', 'operations/zoo-cfg', 'recipes'],
  ['operations/admin'],
  ['assembly'],
  ['nodejs'],
  ['index', 'worker'],
  ['cli', 'testing'],
];

const RANKS: Readonly<Record<string, number>> = Object.fromEntries(
  LAYERS.flatMap((row, rank) => row.map((layer) => [layer, rank])),
);

/** The recipes stand above the server, which must not import them. They use any session, so they need no more than this. */
const HIGHEST_FOR_RECIPES = 'client/kept';

function mayImport(own: string, other: string): boolean {
  if (own === other) return true;
  if (own === 'recipes') return mayImport(HIGHEST_FOR_RECIPES, other);
  return RANKS[other] < RANKS[own];
}

const ENTRIES = [
  'src/index.ts',
  'src/testing/index.ts',
  'src/recipes/index.ts',
  'src/io/wire/index.ts',
  'src/cli.ts',
  'src/worker.ts',
  'src/operations/admin/page/app.ts',
];
/** Each directory of recipes lists its exports. */
const PART_OF_ENTRY = /^src\/recipes\/[^/]+\/index\.ts$/;

function layerOf(path: string): string | undefined {
  const [, entry] = /^src\/(index|worker|cli)\.ts$/.exec(path) ?? [];
  return entry ?? Object.keys(RANKS).find((layer) => path.startsWith(`src/${layer}/`));
}

export const layers: Rule = (files) => {
  const unknown = [...files.keys()]
    .filter((path) => isSource(path) && RANKS[layerOf(path) ?? ''] === undefined)
    .map((path) => `${path}: in no layer`);
  const breaches = sourceImports(files).flatMap(({ from, target }) => {
    if (target === undefined) return [];
    const [own, other] = [layerOf(from) ?? '', layerOf(target) ?? ''];
    return mayImport(own, other) ? [] : [`${from} (${own}) imports ${target} (${other || 'outside src'})`];
  });
  return [...unknown, ...breaches];
};

export const relativeImportsResolve: Rule = (files) =>
  [...files]
    .filter(([path]) => isTypeScript(path))
    .flatMap(([path, text]) => importsOf(path, text))
    .filter(({ target }) => target !== undefined && !files.has(target))
    .map(({ from, specifier }) => `${from}: ${specifier} names no file (relative imports end in .ts)`);

/** Includes type imports, because a cycle of types is a cycle in the design. */
export const noCycles: Rule = (files) => {
  const state = new Map<string, 'open' | 'done'>();
  const cycles: string[] = [];
  const visit = (path: string, trail: readonly string[]): void => {
    if (state.get(path) === 'done') return;
    if (state.get(path) === 'open') {
      cycles.push(`cycle: ${[...trail.slice(trail.indexOf(path)), path].join(' -> ')}`);
      return;
    }
    state.set(path, 'open');
    for (const { target } of importsOf(path, files.get(path) ?? ''))
      if (target !== undefined && files.has(target)) visit(target, [...trail, path]);
    state.set(path, 'done');
  };
  for (const path of files.keys()) if (isSource(path)) visit(path, []);
  return cycles;
};

const isBuiltin = (specifier: string): boolean => specifier.startsWith('node:') || builtinModules.includes(specifier);

/** The core does no I/O. It takes only a checksum and `hash` from Node.js. */
export const coreWithoutIo: Rule = (files) =>
  [...files]
    .filter(([path]) => /^src\/(?:zab|tree)\//.test(path) && isSource(path))
    .flatMap(([path, text]) =>
      importsOf(path, text.replace("import { hash } from 'node:crypto';", ''))
        .filter(({ specifier }) => isBuiltin(specifier) && specifier !== 'node:zlib')
        .map(({ specifier }) => `${path}: imports ${specifier}`),
    );

const HIDDEN_INPUTS = new Set([
  'setTimeout',
  'setInterval',
  'setImmediate',
  'queueMicrotask',
  'performance',
  'process',
  'Date',
]);

/** The core receives time and randomness as arguments, and is synchronous. */
export const deterministicCore: Rule = (files) =>
  [...files]
    .filter(([path]) => /^src\/(?:zab|tree)\//.test(path) && isSource(path))
    .flatMap(([path, text]) =>
      findInTree(path, text, (node) => {
        if (ts.isIdentifier(node) && HIDDEN_INPUTS.has(node.text) && isReference(node)) return `uses ${node.text}`;
        if (ts.isPropertyAccessExpression(node) && node.getText() === 'Math.random') return 'uses Math.random';
        if (node.kind === ts.SyntaxKind.AsyncKeyword || ts.isAwaitExpression(node)) return 'is asynchronous';
        return undefined;
      }),
    );

/** A fleet plugs into the driver, so neither the protocol nor its codecs have a word for it. */
export const protocolWithoutFleet: Rule = (files) =>
  findLines(files, (path) => /^src\/(?:zab|io\/wire)\//.test(path), [/fleet|autopilot/i]);

export const noBarrels: Rule = (files) =>
  [...files]
    .filter(([path]) => isSource(path) && !ENTRIES.includes(path) && !PART_OF_ENTRY.test(path))
    .filter(([path, text]) => {
      const statements = parse(path, text).statements;
      return (
        statements.length > 0 && statements.every((s) => ts.isExportDeclaration(s) && s.moduleSpecifier !== undefined)
      );
    })
    .map(([path]) => `${path}: only re-exports`);

export const entriesOnlyExport: Rule = (files) =>
  [...files]
    .filter(([path]) => isSource(path) && path.endsWith('/index.ts'))
    .filter(([path, text]) => !parse(path, text).statements.every(ts.isExportDeclaration))
    .map(([path]) => `${path}: contains more than exports`);

export const noModuleState: Rule = (files) =>
  [...files]
    .filter(([path]) => isSource(path))
    .flatMap(([path, text]) =>
      parse(path, text)
        .statements.filter((s): s is ts.VariableStatement => ts.isVariableStatement(s))
        .filter(
          (s) =>
            (s.declarationList.flags & ts.NodeFlags.Const) === 0 &&
            !s.modifiers?.some((m) => m.kind === ts.SyntaxKind.DeclareKeyword),
        )
        .map((s) => `${path}: module-level ${s.declarationList.getText()}`),
    );

/** The test tools, the command and the admin page have vocabularies of their own, and an alias repeats its name. */
const OWN_NAMES = /^src\/(?:testing\/|cli\/|operations\/admin\/page\/)/;

/** A class is a mechanism, so no other file of the library exports a class or a type of the same name. */
export const uniqueClassNames: Rule = (files) => {
  const exported = [...files]
    .filter(([path]) => isSource(path) && !OWN_NAMES.test(path))
    .flatMap(([path, text]) =>
      [...text.matchAll(/^export (?:abstract )?(class|interface|type) (\w+)/gm)].map(([, kind, name]) => ({
        path,
        kind,
        name,
      })),
    );
  return exported
    .filter(({ kind }) => kind === 'class')
    .flatMap(({ path, name }) =>
      exported
        .filter((other) => other.name === name && other.path !== path)
        .map((other) => `${path}: ${other.path} exports the name ${name} too`),
    );
};

export const noDeadFiles: Rule = (files) => {
  const live = reachable(files, ENTRIES);
  return [...files.keys()]
    .filter((path) => isSource(path) && !live.has(path))
    .map((path) => `${path}: reachable from no entry`);
};

export const declaredPackages: Rule = (files) => {
  const manifest = JSON.parse(files.get('package.json') ?? '{}') as { dependencies?: object; devDependencies?: object };
  // The build puts these into the package.
  const bundled = ['node-forge', 'uplot'];
  const shipped = new Set([...Object.keys(manifest.dependencies ?? {}), ...bundled]);
  return sourceImports(files)
    .filter(
      ({ target, specifier }) =>
        target === undefined && !isBuiltin(specifier) && !shipped.has(/^(?:@[^/]+\/)?[^/]*/.exec(specifier)![0]),
    )
    .map(({ from, specifier }) => `${from}: imports ${specifier}, which is no dependency`);
};

/** The lock file is for every registry: npm fills in the addresses of the one that it uses. */
export const noRegistryHosts: Rule = (files) =>
  files.get('package-lock.json')?.includes('"resolved"')
    ? ['package-lock.json: names a registry host ("resolved")']
    : [];

interface LockedPackage {
  readonly optionalDependencies?: Record<string, string>;
}

/**
 * `npm ci` refuses a lock file in which a package for another platform has no entry; npm leaves such entries out when
 * it can't look them up.
 */
export const completeLock: Rule = (files) => {
  const { packages = {} } = JSON.parse(files.get('package-lock.json') ?? '{}') as {
    packages?: Record<string, LockedPackage>;
  };
  return Object.entries(packages).flatMap(([path, { optionalDependencies = {} }]) =>
    Object.keys(optionalDependencies)
      .filter(
        (name) =>
          packages[`${path}/node_modules/${name}`] === undefined && packages[`node_modules/${name}`] === undefined,
      )
      .map((name) => `package-lock.json: no entry for ${name}, which ${path} may need`),
  );
};

const MARKS: readonly RegExp[] = [/\b(?:TO[D]O|FIX[M]E|X[X]X|HAC[K])\b/];
const LOOPHOLES: readonly RegExp[] = [/\bas an[y]\b/, /@ts-(?:ignor[e]|nochec[k]|expect-erro[r])/];
const SKIPPED_TESTS: readonly RegExp[] = [/\b(?:it|test|describe)\.(?:ski[p]|onl[y]|tod[o])\b/];

export const noMarks: Rule = (files) =>
  findLines(files, (path) => /\.(?:ts|md|json)$/.test(path) && !path.startsWith('test/compatibility/vectors/'), MARKS);
export const noLoopholes: Rule = (files) => findLines(files, isSource, LOOPHOLES);
export const noSkippedTests: Rule = (files) =>
  findLines(files, (path) => /^(?:test|examples)\/.*\.ts$/.test(path), SKIPPED_TESTS);

/** Node.js runs TypeScript by erasing its types, so an example has no enum, namespace or parameter property. */
export const examplesRunOnNode: Rule = (files) =>
  [...files]
    .filter(([path]) => /^examples\/.*\.ts$/.test(path))
    .flatMap(([path, text]) => {
      try {
        stripTypeScriptTypes(text);
      } catch (error) {
        return `${path}: ${error}`;
      }
      return /\btsx\b/.test(text) ? `${path}: uses tsx` : [];
    });

const TYPE_ASSERTIONS: readonly RegExp[] = [/\b(?:expectTypeO[f]|assertTyp[e])\b/, /^\s*\/[/*] *@ts-expect-erro[r]/m];

/** The compiler checks no other tests, so an assertion about a type could not fail there. */
export const typesAssertedWhereChecked: Rule = (files) =>
  findLines(files, (path) => /^test\/(?!compatibility\/types\/).*\.ts$/.test(path), TYPE_ASSERTIONS);

const READERS_OF_MESSAGES = new Set([
  // Errors of V8, Node.js and OpenSSL that have no field for it.
  'src/cli/subtree/file-format.ts',
  'src/io/tls/key-store.ts',
  'src/worker.ts',
  // The simulator groups an application's errors, and watches a server's log.
  'src/testing/explore/shrink.ts',
  'src/testing/probes/wire-events.ts',
  // Omits the code from what it prints.
  'src/cli/subcommand.ts',
]);

/** A message is for people. What a program needs to know is a field of the error. */
export const noDecisionsByMessage: Rule = (files) =>
  findLines(files, (path) => isSource(path) && !READERS_OF_MESSAGES.has(path), [
    /\bmessage\.(?:includes|startsWith|endsWith|indexOf|match|replace|replaceAll|slice)\(/,
    /\.(?:test|exec)\([\w.]*\bmessage\)/,
  ]);

/** Other files run in shared workers, where a mocked module or timer would leak, and a heap query is slow. */
export const mocksAreIsolated: Rule = (files) =>
  findLines(files, (path) => path.endsWith('.test.ts') && projectOf(path) !== 'isolated', [
    /\bvi\.(?:moc[k]|doMock|resetModules|useFakeTimers)\(/,
    /\bqueryObject[s]\(/,
  ]);

/** Selects the code under `test` that must leave a job to `owner`, which is a file in test/support. */
const testsExcept =
  (owner: string) =>
  (path: string): boolean =>
    /^test\/.*\.[cm]?[jt]s$/.test(path) && path !== `test/support/${owner}`;

/** Tests call `temporaryDirectory`, whose directories are also removed after a failure. */
export const oneDirectoryFixture: Rule = (files) => findLines(files, testsExcept('directories.ts'), [/\bmkdtem[p]/]);

/** This test checks that the simulator names the line that calls Node.js, so the call must be in the test's file. */
const CALLS_NODE_ITSELF = 'test/unit/testing/real-waits.isolated.test.ts';

/** Tests start processes through children.ts, so that none outlives its test or file. */
export const oneProcessFixture: Rule = (files) =>
  findLines(files, (path) => testsExcept('children.ts')(path) && path !== CALLS_NODE_ITSELF, [
    /['"](?:node:)?child_proces[s]['"]/,
    /\bnew Chil[d][(<]/,
  ]);

/** Tests poll with `eventually`. A loop counts as polling if it does nothing but sleep in real time. */
export const oneWayToPoll: Rule = (files) => {
  const wanted = testsExcept('waiting.ts');
  const helpers = findLines(files, wanted, [
    /(?:\bexpect|^\s*)\.pol[l]\(/m,
    /\bvi\.wait(?:For|Until)\(/,
    /\bunti[l]\b.* from '.*examples\/support\/processes\.ts'/,
  ]);
  const loops = [...files]
    .filter(([path, text]) => wanted(path) && text.includes('setTimeout'))
    .flatMap(([path, text]) =>
      findInTree(path, text, (node) => {
        if (!ts.isWhileStatement(node) && !ts.isDoStatement(node)) return undefined;
        const [, call = ''] = /^\{?\s*await ([^;]*);\s*\}?$/.exec(node.statement.getText()) ?? [];
        const sleeps =
          /^(?:new Promise.*)?setTimeout\(/.test(call) ||
          (call.startsWith('sleep(') && text.includes('setTimeout as sleep'));
        return sleeps ? 'polls in a loop' : undefined;
      }),
    );
  return [...helpers, ...loops];
};

function findLines(files: Files, wanted: (path: string) => boolean, patterns: readonly RegExp[]): string[] {
  return [...files]
    .filter(([path, text]) => wanted(path) && patterns.some((pattern) => pattern.test(text)))
    .flatMap(([path, text]) =>
      text
        .split('\n')
        .flatMap((line, i) =>
          patterns.some((pattern) => pattern.test(line)) ? [`${path}:${i + 1}: ${line.trim().slice(0, 120)}`] : [],
        ),
    );
}

const TOP_LEVEL = new Set([
  'src',
  'test',
  'examples',
  'docs',
  '.ci',
  '.gitattributes',
  '.gitignore',
  'CHANGELOG.md',
  'LICENSE',
  'README.md',
  'biome.json',
  'package-lock.json',
  'package.json',
  'tsconfig.json',
  'tsup.config.ts',
]);

export const topLevel: Rule = (files) =>
  [...new Set([...files.keys()].map((path) => path.split('/')[0]))]
    .filter((name) => !TOP_LEVEL.has(name))
    .map((name) => `${name}: unexpected at the top level`);
