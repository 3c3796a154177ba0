import { readdirSync } from 'node:fs';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import { blocksIn } from './blocks.ts';
import { allBlocks, isProgram, unlisted } from './coverage.ts';
import { SURROUNDINGS } from './fragments.ts';
import { foreignAddresses, Runner } from './runner.ts';
import { SETUPS } from './setups.ts';

/*
 * Every `ts` block of the README and the manual runs, and every `js` block that coverage.ts does not list. A block that
 * does not create a node gets `node` and `session` of a running server. setups.ts and fragments.ts have what else a
 * section needs.
 */

/** Sections whose block waits for ever. It counts as run when it has printed this. */
const ENDLESS: Readonly<Record<string, RegExp>> = {
  'docs/guides/changes.md#change-streams': /^new$/m,
  'docs/guides/sessions.md#watch-for-changes': /^created \/config$/m,
  'docs/guides/recipes/partitioner.md#partitioner': /(?:^working on orders-\d[\s\S]*){4}/m,
  'docs/guides/recipes/partitioner.md#find-the-owner-of-an-item': /(?:^true$[\s\S]*){2}/m,
  'docs/guides/recipes/topics.md#build-rooms-over-websockets': /^got a position .*\ngot hello with 1 present$/m,
  'docs/guides/recipes/schedules.md#schedule': /^report for \d{4}-/m,
  'docs/zookeeper/mixed-ensembles.md#add-an-observer-to-an-existing-ensemble': /^created \/config/m,
};

const examples = unlisted(allBlocks()).filter(isProgram);

const runner = new Runner();
beforeAll(() => runner.build());

// An example waits for about as long as it computes.
vi.setConfig({ maxConcurrency: 2 });

test.concurrent.for(examples.map((example) => [example.section, example] as const))(
  '%s',
  async ([section, example]) => {
    const surroundings = example.language === 'js' ? SURROUNDINGS[section] : undefined;
    const { before = '', after = '', edit: [from, to] = ['', ''], until = ENDLESS[section] } = surroundings ?? {};
    expect(example.code).toContain(from);
    await runner.run({ section, code: `${before}\n${example.code.replace(from, to)}${after}` }, until);
  },
);

test('the first example runs twice on one data directory', async () => {
  const first = blocksIn('docs/getting-started/first-server.md').find(isProgram)!;
  const directory = runner.directory();
  expect(await runner.run(first, undefined, directory)).toBe('world\n');
  expect(await runner.run(first, undefined, directory)).toBe('world\n');
  expect(readdirSync(directory)).toContain('hello-data');
});

test('every section that has a setup or waits forever has an example', () => {
  const sections = examples.map(({ section }) => section);
  expect(sections.length).toBeGreaterThan(50);
  expect(
    Object.keys({ ...SETUPS, ...SURROUNDINGS, ...ENDLESS }).filter((section) => !sections.includes(section)),
  ).toEqual([]);
});

describe('an example fails', () => {
  test.for([
    ['without the parent znode', "await session.create('/workers/w-', 'me');", /NO_NODE/],
    ['with a misspelt option', 'await node.openSession({ timeOut: 5000 });', /option timeOut is unknown/],
    ['with a failing test', "import { expect, it } from 'vitest';\nit('', () => expect(1).toBe(2));", /Assertion/],
  ] as const)('%s', async ([, code, error]) => {
    await expect(runner.run({ section: '', code })).rejects.toThrow(error);
  });

  test('if it ends without the output that is awaited', async () => {
    await expect(runner.run({ section: '', code: "console.log('one');" }, /two/)).rejects.toThrow('ended with 0');
  });

  test('if it names another host or port', () => {
    const code = "connect('zk1:2181,zk2:2181'); ({ host: 'zk3', clientPort: 80, join: '127.0.0.1:3888' });";
    expect(foreignAddresses(code)).toEqual(['zk1', 'zk3', 'zk2', '80']);
  });

  test('if it names a directory outside its own', () => {
    expect(foreignAddresses("({ dataDir: '/var/lib/app', backups: { to: '/mnt' } })")).toEqual([
      '/var/lib/app',
      '/mnt',
    ]);
  });
});
