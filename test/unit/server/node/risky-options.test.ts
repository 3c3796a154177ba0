import { afterEach, expect, test, vi } from 'vitest';
import { READ_ACL } from '../../../../src/index.ts';
import { startServer, stopServers } from '../../operations/admin/http.ts';

afterEach(async () => {
  vi.restoreAllMocks();
  await stopServers();
});

test('an empty password and a misspelt acl cause a warning', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  const { node, log } = await startServer({ saslUsers: { alice: '', bob: 'secret' } });
  const session = await node.openSession();
  await session.create('/a', '', { acl: READ_ACL });
  await expect(session.create('/b', '', { acls: READ_ACL } as never)).rejects.toThrow('closest match is acl');
  expect(log).toContainEqual(expect.stringMatching(/^warn .*"alice" is empty/));
  expect(warn).not.toHaveBeenCalled();
});

test.each([
  [{ admin: { allowedHosts: ['zk.example:8080'] } }, 'admin.allowedHosts[0]'],
  [{ admin: { allowedHosts: ['zk.example', '*.example'] } }, 'admin.allowedHosts[1]'],
  [{ admin: { allowedHosts: ['http://zk.example'] } }, 'admin.allowedHosts[0]'],
  [{ admin: { snapshot: 'false' } }, 'admin.snapshot'],
  [{ enforceAuthSchemes: ['x509', 'SASL'] }, 'not "SASL"'],
  [{ superUsers: [{ scheme: 'digest', id: 'a:b' }] }, 'not "digest"'],
  [{ procedureReads: 'own' }, 'procedureReads'],
])('%j is refused', async (options, text) => {
  await expect(startServer(options as never)).rejects.toThrow(text);
});
