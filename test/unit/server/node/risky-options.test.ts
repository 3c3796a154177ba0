import { afterEach, expect, test } from 'vitest';
import { startServer, stopServers } from '../../operations/admin/http.ts';

afterEach(stopServers);

test.each([
  [{ admin: { allowedHosts: ['zk.example:8080'] } }, 'admin.allowedHosts[0]'],
  [{ admin: { allowedHosts: ['zk.example', '*.example'] } }, 'admin.allowedHosts[1]'],
  [{ admin: { allowedHosts: ['http://zk.example'] } }, 'admin.allowedHosts[0]'],
  [{ admin: { snapshot: 'false' } }, 'admin.snapshot'],
  [{ enforceAuthSchemes: ['x509', 'SASL'] }, 'not "SASL"'],
  [{ superUsers: [{ scheme: 'digest', id: 'a:b' }] }, 'not "digest"'],
  [{ saslUsers: { bob: 'secret', alice: '' } }, 'not empty, unlike "alice"'],
  [{ quorumSasl: { username: 'a', password: 'b', users: { c: '' } } }, 'not empty, unlike "c"'],
  [{ procedureReads: 'own' }, 'procedureReads'],
])('%j is refused', async (options, text) => {
  await expect(startServer(options as never)).rejects.toThrow(text);
});
