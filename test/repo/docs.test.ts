import { existsSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import ts from 'typescript';
import { describe, expect, test } from 'vitest';
import { createSimulation } from 'zab-ensemble/testing';
import { compilerHosts } from '../support/compiler-host.ts';
import { anchorOf } from '../system/manual/anchors.ts';
import { listFiles, readText as read, root } from './files.ts';

/*
 * The manual's code compiles against the sources, and its links, commands and files exist. `test/system/manual` runs
 * the code.
 */

const files = listFiles();
const pages = files.filter((path) => path.endsWith('.md'));

/** What a fragment can use without declaring it. */
const PRELUDE = "import type { EnsembleNode, Session } from 'zab-ensemble';\ndeclare const node: EnsembleNode;\n";
const SESSION = 'declare const session: Session;\n';

/** The module that docs/guides/threads.md imports. */
const PROCEDURES = [join(root, 'procedures.ts'), 'export const procedures = { next: () => {} };'] as const;

function complete(block: string): string {
  if (/createEnsembleNode[(<]/.test(block)) return block;
  return PRELUDE + (block.includes('const session =') ? '' : SESSION) + block;
}

const codeBlocks = (text: string): string[] => [...text.matchAll(/^```ts\n(.*?)^```$/gms)].map((match) => match[1]);

const hostFor = compilerHosts();

/** The compiler's errors for in-memory modules. */
function compile(blocks: readonly string[]): string[] {
  const { config } = ts.readConfigFile(join(root, 'tsconfig.json'), ts.sys.readFile);
  const { options } = ts.parseJsonConfigFileContent(config, ts.sys, root);
  const files = new Map(blocks.map((block, i) => [join(root, `block-${i}.ts`), complete(block)]));
  const host = hostFor(options, new Map([...files, PROCEDURES]));
  const program = ts.createProgram(
    [...files.keys()],
    { ...options, noUnusedLocals: false, exactOptionalPropertyTypes: true },
    host,
  );
  return [...files].flatMap(([name, block]) => {
    const source = program.getSourceFile(name);
    const diagnostics = [...program.getSyntacticDiagnostics(source), ...program.getSemanticDiagnostics(source)];
    return diagnostics.map(({ messageText }) => `${ts.flattenDiagnosticMessageText(messageText, ' ')} in:\n${block}`);
  });
}

const anchorsIn = (text: string): string[] => [...text.matchAll(/^#+ (.+)$/gm)].map((match) => anchorOf(match[1]));

/** The broken links of a page. */
function deadLinks(page: string, text: string): string[] {
  const links = [...text.replaceAll(/^```.*?^```$/gms, '').matchAll(/\]\(([^)\s]+)\)/g)].map((match) => match[1]);
  return links.filter((link) => {
    if (/^https?:/.test(link)) return false;
    const [path, anchor] = link.split('#');
    const target = path === '' ? page : normalize(join(dirname(page), path));
    if (!existsSync(join(root, target))) return true;
    return anchor !== undefined && !anchorsIn(target === page ? text : read(target)).includes(anchor);
  });
}

/** Files of `src` that a page names in backticks and that do not exist. */
const missingFiles = (text: string): string[] =>
  [...text.matchAll(/`([\w-]+(?:\/[\w-]+)+\.ts)`/g)]
    .map((match) => match[1])
    .filter(
      (path) =>
        !['', 'src', 'src/testing', 'test/compatibility/interop'].some((base) => existsSync(join(root, base, path))),
    );

describe.each(pages)('%s', (page) => {
  const text = read(page);

  test('its links resolve', () => {
    expect(deadLinks(page, text)).toEqual([]);
  });

  test('its commands exist', () => {
    const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> };
    const named = [...text.matchAll(/npm run ([\w:-]+)/g)].map((match) => match[1]);
    expect(named.filter((name) => scripts[name] === undefined)).toEqual([]);
  });

  test('the files that it names exist', () => {
    expect(missingFiles(text)).toEqual([]);
  });
});

const code = files.filter((path) => /^(?:src|test|examples)\/.*\.ts$/.test(path));
const manifests = files.filter((path) => /^examples\/.*\.ya?ml$/.test(path));

/** Pages that a comment cites and that do not exist, with the anchor. `npm run pack:check` covers `docs/api`. */
const deadCitations = (text: string): string[] =>
  [...text.matchAll(/\b(docs\/(?!api\/)[\w/-]+\.md)(?:#([\w-]+))?/g)]
    .filter(
      ([, page, anchor]) =>
        !existsSync(join(root, page)) || (anchor !== undefined && !anchorsIn(read(page)).includes(anchor)),
    )
    .map(([citation]) => citation);

test('the pages and headings that the code cites exist', () => {
  expect(code.length).toBeGreaterThan(300);
  expect(manifests).toContain('examples/fleet/alerts.yml');
  const citing = [...code, ...manifests].filter((path) => path !== 'test/repo/docs.test.ts');
  expect(citing.flatMap((path) => deadCitations(read(path)))).toEqual([]);
});

/** The messages and alert rules of releases cite these. They stay in logs and in users' files, so they must remain. */
const RELEASED_CITATIONS = [
  'docs/operations/backups.md',
  'docs/operations/failures.md#divergence',
  'docs/operations/failures.md#two-ensembles',
  'docs/operations/fleet.md#when-a-majority-is-lost',
];

test('the pages and headings that released messages cite exist', () => {
  expect(deadCitations(RELEASED_CITATIONS.join(' '))).toEqual([]);
  // A data error says "See CODE in docs/operations/failures.md".
  for (const code of ['CORRUPT', 'DIVERGED', 'FOREIGN']) expect(read('docs/operations/failures.md')).toContain(code);
});

test('the code in the manual compiles', () => {
  const blocks = pages.flatMap((page) => codeBlocks(read(page)));
  expect(blocks.length).toBeGreaterThan(10);
  expect(compile(blocks)).toEqual([]);
});

test('every fleet in the manual and the examples has a name, so that a copy in another project does not join it', () => {
  const programs = [
    ...pages.flatMap((page) => read(page).match(/^```.*?^```$|`createEnsembleNode\(.*?`/gms) ?? []),
    ...code.filter((path) => path.startsWith('examples/')).map(read),
  ];
  const fleets = programs.filter((text) => /createEnsembleNode[(<]/.test(text) && /\bdiscover(?:[,:]| })/.test(text));
  expect(fleets.length).toBeGreaterThan(5);
  expect(fleets.filter((text) => !/\bname: '/.test(text))).toEqual([]);
});

test('every page is linked from the index, and that from the README', () => {
  expect(read('README.md')).toContain('](docs/README.md)');
  const links = [...read('docs/README.md').matchAll(/\]\(([^)#]+\.md)/g)].map((match) => join('docs', match[1]));
  const reached = new Set(
    links.flatMap((link) => [
      link,
      ...[...read(link).matchAll(/\]\(([\w/.-]+\.md)/g)].map((m) => normalize(join(dirname(link), m[1]))),
    ]),
  );
  expect(pages.filter((page) => page.startsWith('docs/') && !reached.has(page))).toEqual([]);
});

test('every metric of a node is in docs/reference/metrics.md', async () => {
  const sim = createSimulation({ seed: 1 });
  await sim.start();
  const manual = read('docs/reference/metrics.md');
  expect(Object.keys(sim.node(1).metrics()).filter((name) => !manual.includes(`\`${name}\``))).toEqual([]);
});

test('every error code is in docs/reference/errors.md', () => {
  const source = read('src/base/model/errors.ts');
  const codes = [...source.matchAll(/^ {2}([A-Z_]+): |'(?!TLS_)([A-Z][A-Z_]+)'/gm)].map(
    (match) => match[1] ?? match[2],
  );
  const page = read('docs/reference/errors.md');
  expect(codes.length).toBeGreaterThan(30);
  expect(codes.filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
});

describe('these checks can fail', () => {
  test('on code', () => {
    expect(compile(["await session.create(42);\nimport { nothing } from 'zab-ensemble';"]).length).toBe(2);
  });

  test('on an undefined that a type does not accept, unlike the options of this library', () => {
    expect(compile(['export const own: { n?: number } = { n: undefined };'])).toHaveLength(1);
    expect(compile(['await node.openSession({ timeout: undefined, signal: undefined });'])).toEqual([]);
  });

  test('on links and files', () => {
    expect(
      deadLinks('README.md', '# One\n[a](nowhere.md) [b](#two) [c](#one) [d](docs/reference/options.md#none)'),
    ).toEqual(['nowhere.md', '#two', 'docs/reference/options.md#none']);
    expect(
      deadCitations('see docs/nowhere.md, docs/reference/options.md#none and docs/reference/options.md#connect'),
    ).toEqual(['docs/nowhere.md', 'docs/reference/options.md#none']);
    expect(missingFiles('`zab/roles/leader.ts` and `zab/nothing.ts`')).toEqual(['zab/nothing.ts']);
  });
});
