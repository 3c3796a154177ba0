import { afterAll, expect, it } from 'vitest';
import { READ_ACL } from '../../../src/index.ts';
import { run } from './in-process.ts';
import { closeAll, exportOf, fileWith, many, server } from './subtree-fixture.ts';

afterAll(closeAll);

/* A bad file changes nothing, even if the problem is beyond the first transaction. */

const { session, address, node } = await server({ extendedTypes: false });
await session.createPath('/t/zlocked', 'old', { acl: READ_ACL });
const good = exportOf('/t', many('/t'));
const withLast = (fields: object) => exportOf('/t', [...many('/t'), { path: '/t/z', ...fields }]);
const acl = (scheme: string, id: string, perms = 'r') => ({ acl: [{ scheme, id, perms }] });
const state = () => [node.tree.nodeCount, node.tree.exists('/t'), node.tree.exists('/t/zlocked')];

it.each<[string, string | Uint8Array]>([
  ['it is empty', ''],
  ['not valid JSON', good.slice(0, -20)],
  ['not UTF-8 text', Buffer.from(withLast({ data: 'é' }), 'latin1')],
  ['not UTF-8 text', Buffer.from(withLast({ data: 'e' }), 'utf16le')],
  ['not an export', '[]'],
  ['more than 32 levels of nesting (line 2)', `{"znodes":\n${'['.repeat(100_000)}`],
  ['values (line 1)', `{"znodes":[${'{},'.repeat(100_000)}{}]}`],
  ['more than 1000 different keys', withLast(Object.fromEntries(Array.from({ length: 1000 }, (_, i) => [i, 0])))],
  ['"version" must be 1', good.replace('"version":1', '"version":2')],
  ['znode 1202 (/t/z): it has the unknown key "acls", perhaps for "acl"', withLast({ acls: [] })],
  ['"data" must be a string', withLast({ data: { a: 1 } })],
  ['"data" must be a string', withLast({ data: 5 })],
  ['not valid base64', withLast({ data: { base64: 'a!b=' } })],
  ['unpaired surrogate', withLast({ data: '\ud800' })],
  ['ends with /', withLast({ path: '/t/z/' })],
  ['/t/n1 is listed twice', withLast({ path: '/t/n1' })],
  ['/tz is not under /t', withLast({ path: '/tz' })],
  ['the parent of /t/z/y is not listed', withLast({ path: '/t/z/y' })],
  ['"mode" must be one of', withLast({ mode: 'persistentSequential' })],
  ['"ttl" must be an integer', withLast({ mode: 'persistentTtl' })],
  ['"ttl" requires', withLast({ ttl: 5 })],
  ['"acl" must be a list', withLast({ acl: [] })],
  ['"perms" must be', withLast(acl('world', 'anyone', 'rx'))],
  ['not a valid id', withLast(acl('ip', 'localhost'))],
  ['nobody would match it', withLast(acl('digest', 'ann:x'))],
  ['--sequence-limit', withLast({ nextSequence: 2_000_000_000 })],
  ['maintained by the servers', exportOf('/', [{ path: '/' }, { path: '/zookeeper' }])],
  ['does not accept the ACL of /t/z', withLast(acl('unknown', 'a'))],
  ['UNIMPLEMENTED', withLast({ mode: 'persistentTtl', ttl: 5000 })],
  ['NO_AUTH', withLast({ path: '/t/zlocked', data: 'new' })],
  ['NO_AUTH', withLast({ path: '/t/zlocked', data: 'old', ...acl('world', 'anyone', 'rw') })],
  [
    'too deep',
    exportOf(
      '/t',
      Array.from({ length: 100 }, (_, i) => ({ path: `/t${`/${'x'.repeat(250)}`.repeat(i)}` })),
    ),
  ],
  ['jute.maxbuffer', withLast({ data: 'x'.repeat(1_048_576) })],
])('%s', async (problem, content) => {
  const before = state();
  const { code, stderr } = await run('import', fileWith(content), address, '--overwrite');
  expect([code, stderr]).toEqual([1, expect.stringContaining(problem)]);
  expect(stderr).toMatch(/Nothing was changed\n$/);
  expect(state()).toEqual(before);
});

it('reads a file with a byte-order mark and CRLF', async () => {
  const text = JSON.stringify(JSON.parse(exportOf('/e', [{ path: '/e', data: 'é' }])), null, 2).replaceAll(
    '\n',
    '\r\n',
  );
  await run('import', fileWith(Buffer.from(`\ufeff${text}`)), address, '/marked');
  expect(node.tree.getData('/marked')?.text()).toBe('é');
});
