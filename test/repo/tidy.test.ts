import { expect, test } from 'vitest';
import { listFiles, readText } from './files.ts';
import type { Rule } from './rules.ts';
import * as rules from './rules.ts';

/*
 * The repository checks itself. Each rule runs over the real files, where it must find nothing, and over a small
 * made-up repository with one bad file, where it must find just that: a rule that cannot fail protects nothing.
 */

const repository = new Map(listFiles().map((path) => [path, readText(path)]));

const good: Record<string, string> = {
  'package.json': '{ "dependencies": { "long": "^5.0.0" } }',
  'src/index.ts':
    "export { a } from './base/util/a.ts';\nexport { run } from './zab/run.ts';\nexport { open } from './nodejs/file.ts';",
  'src/testing/index.ts': "export { a } from '../base/util/a.ts';",
  'src/base/util/a.ts':
    "import Long from 'long';\nexport const a = Long.ZERO; // Date.now() in a comment is no use of it",
  'src/zab/run.ts':
    "import { a } from '../base/util/a.ts';\nexport const run = (time: number, o: { process: number }) => time + o.process + Number(a);",
  'src/nodejs/file.ts': "import { open } from 'node:fs';\nexport { open };\nexport const n = 1;",
  'README.md': 'Fine.',
};

interface Case {
  readonly rule: Rule;
  /** Files that break it, laid over the good ones. */
  readonly bad: Record<string, string>;
  readonly says: RegExp;
}

const line = 'export const x = 1;\n';

const cases: Record<string, Case> = {
  'a lower layer does not import a higher one': {
    rule: rules.layers,
    bad: { 'src/base/util/a.ts': "import type { run } from '../../zab/run.ts';\nexport type A = typeof run;" },
    says: /src\/base\/util\/a\.ts \(base\/util\) imports src\/zab\/run\.ts/,
  },
  'layers of one rank do not see each other': {
    rule: rules.layers,
    bad: { 'src/tree/t.ts': "export * from '../zab/run.ts';" },
    says: /\(tree\) imports .*\(zab\)/,
  },
  'the server does not import the recipes': {
    rule: rules.layers,
    bad: { 'src/server/thread/t.ts': "export { r } from '../../recipes/r.ts';" },
    says: /\(server\/thread\) imports .*\(recipes\)/,
  },
  'the recipes do not import the server': {
    rule: rules.layers,
    bad: { 'src/recipes/r.ts': "export { m } from '../server/membership/m.ts';" },
    says: /\(recipes\) imports .*\(server\/membership\)/,
  },
  'nobody imports testing': {
    rule: rules.layers,
    bad: { 'src/server/node/n.ts': "export { a } from '../../testing/index.ts';" },
    says: /\(server\/node\) imports .*\(testing\)/,
  },
  'every source file is in a layer': {
    rule: rules.layers,
    bad: { 'src/misc/m.ts': line },
    says: /src\/misc\/m\.ts: in no layer/,
  },
  'no code parses the message of an error': {
    rule: rules.noDecisionsByMessage,
    bad: { 'src/server/node/n.ts': "export const isFull = (error: Error) => error.message.includes('full');" },
    says: /src\/server\/node\/n\.ts:1/,
  },
  'relative imports name a file': {
    rule: rules.relativeImportsResolve,
    bad: { 'src/server/node/n.ts': "import { a } from '../../base/util/a';\nexport { a };" },
    says: /base\/util\/a names no file/,
  },
  'no import cycles, types included': {
    rule: rules.noCycles,
    bad: {
      'src/zab/p.ts': "import type { Q } from './q.ts';\nexport type P = Q;",
      'src/zab/q.ts': "export type Q = import('./p.ts').P;",
    },
    says: /p\.ts -> src\/zab\/q\.ts -> src\/zab\/p\.ts/,
  },
  'no I/O in the core': {
    rule: rules.coreWithoutIo,
    bad: { 'src/tree/t.ts': "import { open } from 'fs';\nexport { open };" },
    says: /src\/tree\/t\.ts: imports fs/,
  },
  'only hashes from node:crypto in the core': {
    rule: rules.coreWithoutIo,
    bad: { 'src/tree/t.ts': "import { hash, randomBytes } from 'node:crypto';" },
    says: /src\/tree\/t\.ts: imports node:crypto/,
  },
  'no clock in the core': {
    rule: rules.deterministicCore,
    bad: { 'src/zab/c.ts': 'export const t = () => Date.now();' },
    says: /uses Date/,
  },
  'no randomness in the core': {
    rule: rules.deterministicCore,
    bad: { 'src/tree/c.ts': 'export const r = () => Math.random();' },
    says: /Math\.random/,
  },
  'no timers in the core': {
    rule: rules.deterministicCore,
    bad: { 'src/zab/c.ts': 'export const w = () => setTimeout(() => {}, 1);' },
    says: /uses setTimeout/,
  },
  'no process in the core': {
    rule: rules.deterministicCore,
    bad: { 'src/zab/c.ts': 'export const e = process.env;' },
    says: /uses process/,
  },
  'nothing waits in the core': {
    rule: rules.deterministicCore,
    bad: { 'src/zab/c.ts': 'export const w = async () => 1;' },
    says: /is asynchronous/,
  },
  'the protocol does not know the fleet': {
    rule: rules.protocolWithoutFleet,
    bad: { 'src/zab/e.ts': 'export interface FleetHealth {}' },
    says: /src\/zab\/e\.ts:1/,
  },
  'temporary directories come from the kit': {
    rule: rules.oneDirectoryFixture,
    bad: { 'test/a.ts': `${'mkd'}tempSync('a');` },
    says: /test\/a\.ts:1: /,
  },
  'child processes come from the kit': {
    rule: rules.oneProcessFixture,
    bad: { 'test/a.ts': `import { spawn } from 'node:${'child'}_process';` },
    says: /test\/a\.ts:1: /,
  },
  'children with remote calls come from the kit': {
    rule: rules.oneProcessFixture,
    bad: { 'test/a.ts': `new ${'Child'}('a', url);` },
    says: /test\/a\.ts:1: /,
  },
  'no polling with expect': {
    rule: rules.oneWayToPoll,
    bad: { 'test/a.ts': `await expect.${'poll'}(get).toBe(1);` },
    says: /test\/a\.ts:1: /,
  },
  'no polling with vi': {
    rule: rules.oneWayToPoll,
    bad: { 'test/a.ts': `await vi.${'waitFor'}(check);` },
    says: /test\/a\.ts:1: /,
  },
  'no polling with the helper of the examples': {
    rule: rules.oneWayToPoll,
    bad: { 'test/a.ts': `import { until } from '../${'examples'}/support/processes.ts';` },
    says: /test\/a\.ts:1: /,
  },
  'no polling in a loop': {
    rule: rules.oneWayToPoll,
    bad: { 'test/a.ts': 'while (!isDone()) await new Promise((resolve) => setTimeout(resolve, 5));' },
    says: /test\/a\.ts:1: /,
  },
  'no barrel files inside layers': {
    rule: rules.noBarrels,
    bad: { 'src/zab/index.ts': "export * from './run.ts';" },
    says: /src\/zab\/index\.ts: only re-exports/,
  },
  'an index.ts only exports': {
    rule: rules.entriesOnlyExport,
    bad: { 'src/testing/index.ts': line },
    says: /testing\/index\.ts: contains more than exports/,
  },
  'no module-level mutable state': {
    rule: rules.noModuleState,
    bad: { 'src/zab/s.ts': 'export let count = 0;' },
    says: /module-level let count/,
  },
  'a class has a name of its own': {
    rule: rules.uniqueClassNames,
    bad: { 'src/zab/c.ts': 'export class Claim {}', 'src/tree/c.ts': 'export interface Claim {}' },
    says: /src\/zab\/c\.ts: src\/tree\/c\.ts exports the name Claim too/,
  },
  'no dead files': {
    rule: rules.noDeadFiles,
    bad: { 'src/zab/lost.ts': line },
    says: /src\/zab\/lost\.ts: reachable from no entry/,
  },
  'only declared packages': {
    rule: rules.declaredPackages,
    bad: { 'src/zab/v.ts': "import { test } from 'vitest';\nexport { test };" },
    says: /imports vitest/,
  },
  'no registry hosts in the lock file': {
    rule: rules.noRegistryHosts,
    bad: { 'package-lock.json': '{ "packages": { "a": { "resolved": "x" } } }' },
    says: /package-lock\.json/,
  },
  'the lock file covers every platform': {
    rule: rules.completeLock,
    bad: {
      'package-lock.json': '{ "packages": { "node_modules/a": { "optionalDependencies": { "a-win32": "1.0.0" } } } }',
    },
    says: /no entry for a-win32/,
  },
  'no marks of unfinished work': {
    rule: rules.noMarks,
    bad: { 'src/zab/m.ts': `// ${'TO'}${'DO'} later\n` },
    says: /m\.ts:1/,
  },
  'no way around the type checker': {
    rule: rules.noLoopholes,
    bad: { 'src/zab/m.ts': `export const x = 1 as ${'an'}y;` },
    says: /m\.ts:1/,
  },
  'an example has only types that Node.js can erase': {
    rule: rules.examplesRunOnNode,
    bad: { 'examples/a.ts': 'class A { constructor(readonly a: number) {} }' },
    says: /examples\/a\.ts: .*parameter property/,
  },
  'types are asserted only where the compiler checks them': {
    rule: rules.typesAssertedWhereChecked,
    bad: { 'test/unit/a.test.ts': `${'expect'}TypeOf(1);`, 'test/compatibility/types/a.ts': `${'expect'}TypeOf(1);` },
    says: /test\/unit\/a\.test\.ts:1/,
  },
  'only isolated tests mock modules': {
    rule: rules.mocksAreIsolated,
    bad: {
      'test/unit/zab/m.test.ts': `vi.${'mock'}('./a.ts');`,
      'test/unit/zab/m.isolated.test.ts': `vi.${'mock'}('./a.ts');`,
    },
    says: /test\/unit\/zab\/m\.test\.ts:1/,
  },
  'no skipped or focused tests': {
    rule: rules.noSkippedTests,
    bad: { 'test/m.test.ts': `${'it'}.${'only'}('x', () => {});` },
    says: /m\.test\.ts:1/,
  },
  'nothing unexpected at the top level': {
    rule: rules.topLevel,
    bad: { 'notes.txt': 'x' },
    says: /notes\.txt: unexpected/,
  },
};

test('the repository is read', () => {
  expect(repository.has('src/base/model/zxid.ts')).toBe(true);
  expect(repository.size).toBeGreaterThan(20);
});

for (const [name, { rule, bad, says }] of Object.entries(cases)) {
  test(`${name}`, () => {
    expect(rule(repository)).toEqual([]);
  });

  test(`${name}: the rule can fail`, () => {
    expect(rule(new Map(Object.entries(good)))).toEqual([]);
    const breaches = rule(new Map(Object.entries({ ...good, ...bad })));
    expect(breaches).toHaveLength(1);
    expect(breaches[0]).toMatch(says);
  });
}
