import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Op } from '../../../../src/base/model/codes.ts';
import { type ConnectOptions, connect, nodeSockets, type Session, type Sockets } from '../../../../src/index.ts';
import { PortRig } from './rig.ts';

const at = (servers: PortRig, options: ConnectOptions = {}): Promise<Session> =>
  connect(`127.0.0.1:${servers.port(1)}`, options);
const sasl = (username: string): ConnectOptions => ({ sasl: { username, password: username } });
const only = (scheme: string, id: string) => ({ acl: [{ perms: 31, scheme, id }] });

const ALICE = 'CN=alice,OU=ops,O=Example Org,C=DE';
const certificates = readFileSync(
  new URL('../../../compatibility/vectors/x509-names.jsonl', import.meta.url),
  'utf8',
).split('\n');
const alices = Buffer.from(JSON.parse(certificates.find((line) => line.includes(ALICE))!).certificate, 'base64');

/** Sockets whose accepted connections come with a certificate. */
function withCertificate(peerCertificate: Uint8Array): Sockets {
  const plain = nodeSockets();
  return {
    ...plain,
    listen(host, port, accept, done, trouble) {
      const value = peerCertificate;
      plain.listen(
        host,
        port,
        (socket) => accept(Object.defineProperty(socket, 'peerCertificate', { value })),
        done,
        trouble,
      );
    },
  };
}

describe('SASL users', () => {
  let rig: PortRig;
  beforeAll(async () => {
    const saslUsers = { alice: 'alice', bob: 'bob', root: 'root', super: 'super' };
    rig = await PortRig.start({ voters: 1, saslUsers, superUsers: [{ scheme: 'sasl', id: 'root' }] });
  });
  afterAll(() => rig.end());

  test('own znodes', async () => {
    await using alice = await at(rig, sasl('alice'));
    await using bob = await at(rig, sasl('bob'));
    await alice.create('/hers', 'x', only('sasl', 'alice'));
    await alice.create('/own', 'x', only('auth', ''));
    expect((await alice.getAcl('/own')).acl).toEqual(only('sasl', 'alice').acl);
    await expect(bob.getData('/hers')).rejects.toMatchObject({ code: 'NO_AUTH' });
    await expect(bob.setData('/own', 'y')).rejects.toMatchObject({ code: 'NO_AUTH' });
    await alice.setData('/own', 'y');
    await expect(alice.create('/odd', 'x', only('sasl', 'a/b@C@D'))).rejects.toMatchObject({ code: 'INVALID_ACL' });
  });

  test('a super user bypasses every ACL, and the user named super only SASL ACLs', async () => {
    await using alice = await at(rig, { ...sasl('alice'), auth: [{ scheme: 'digest', credential: 'a:b' }] });
    await alice.create('/digest', 'x', { acl: [{ perms: 31, scheme: 'digest', id: 'a:x' }] });
    await alice.create('/sasl', 'x', only('sasl', 'alice'));
    await using root = await at(rig, sasl('root'));
    expect(await root.whoAmI()).toContainEqual({ scheme: 'super', id: '' });
    await root.setData('/digest', 'y');
    await using other = await at(rig, sasl('super'));
    await other.setData('/sasl', 'y');
    await expect(other.setData('/digest', 'z')).rejects.toMatchObject({ code: 'NO_AUTH' });
  });
});

test('a certificate gives its subject as identity, which may be that of a super user', async () => {
  const rig = await PortRig.start({ voters: 1 });
  const sockets = withCertificate(alices);
  await rig.stop(1);
  await rig.start(1, { sockets });
  await using alice = await at(rig);
  expect(await alice.whoAmI()).toEqual([
    { scheme: 'ip', id: '127.0.0.1' },
    { scheme: 'x509', id: ALICE },
  ]);
  await alice.create('/hers', 'x', only('x509', ALICE));
  await alice.create('/spaced', 'x', only('x509', ALICE.replaceAll(',', ', ')));
  await expect(alice.getData('/spaced')).rejects.toMatchObject({ code: 'NO_AUTH' });
  await expect(alice.create('/odd', 'x', only('x509', 'alice'))).rejects.toMatchObject({ code: 'INVALID_ACL' });
  await rig.stop(1);
  await rig.start(1, { sockets, superUsers: [{ scheme: 'x509', id: ALICE }] });
  await alice.ready();
  await alice.getData('/spaced');
  await rig.end();
});

test('a certificate that can’t be read gives no identity', async () => {
  const rig = await PortRig.start({ voters: 1 });
  await rig.stop(1);
  await rig.start(1, { sockets: withCertificate(alices.subarray(0, 50)) });
  await using session = await at(rig);
  expect(await session.whoAmI()).toEqual([{ scheme: 'ip', id: '127.0.0.1' }]);
  await rig.end();
});

describe('with enforceAuthSchemes', () => {
  let rig: PortRig;
  beforeAll(async () => {
    rig = await PortRig.start({ voters: 1, saslUsers: { alice: 'alice' }, enforceAuthSchemes: ['sasl', 'digest'] });
  });
  afterAll(() => rig.end());

  test.each([
    ['a read', Op.getData],
    ['a write', Op.delete],
    ['closeSession', Op.closeSession],
    ['a ping', Op.ping],
  ])('%s from an unauthenticated client is rejected, and its connection is closed', async (_, op) => {
    const stranger = await rig.client();
    expect(await stranger.send(op, new Uint8Array(0))).toMatchObject({ err: -124, body: new Uint8Array(0) });
    await stranger.closed;
  });

  test('our client gets AUTH_FAILED and closes', async () => {
    const stranger = await at(rig);
    await expect(stranger.getData('/')).rejects.toMatchObject({ code: 'AUTH_FAILED' });
    expect(stranger.state).toBe('closed');
  });

  test.each<[string, ConnectOptions]>([
    ['SASL', sasl('alice')],
    ['digest', { auth: [{ scheme: 'digest', credential: 'a:b' }] }],
  ])('one credential is enough: %s', async (_, options) => {
    await using session = await at(rig, options);
    await session.getData('/');
  });

  test('a failed login has its own error', async () => {
    await expect(at(rig, { sasl: { username: 'alice', password: 'no' } })).rejects.toThrow('(-124)');
  });
});

describe('a custom auth scheme', () => {
  let rig: PortRig;
  const authProviders = {
    token: {
      authenticate(credential: Uint8Array): string | null {
        const [role, proof] = Buffer.from(credential).toString().split(':');
        if (proof === 'throw') throw new Error('secret');
        return proof === 'good' ? role : null;
      },
      matches: (id: string, aclId: string): boolean => id === aclId || id === 'chief',
      isValid: (aclId: string): boolean => /^[a-z]+$/.test(aclId),
    },
  };
  beforeAll(async () => {
    rig = await PortRig.start({ voters: 1, authProviders, enforceAuthSchemes: ['token'] });
  });
  afterAll(() => rig.end());

  test('admits known clients', async () => {
    const as = (credential: string) => at(rig, { auth: [{ scheme: 'token', credential }] });
    await using cook = await as('cook:good');
    await using chief = await as('chief:good');
    await using waiter = await as('waiter:good');
    await cook.create('/kitchen', 'x', only('token', 'cook'));
    await chief.getData('/kitchen');
    await expect(waiter.getData('/kitchen')).rejects.toMatchObject({ code: 'NO_AUTH' });
    await expect(cook.create('/bad', 'x', only('token', 'No 1'))).rejects.toMatchObject({ code: 'INVALID_ACL' });
    await expect(as('cook:bad')).rejects.toMatchObject({ code: 'AUTH_FAILED' });
    await expect(as('cook:throw')).rejects.toMatchObject({ code: 'AUTH_FAILED' });
    expect(rig.log.join('\n')).toContain('authProviders.token.authenticate threw Error');
    expect(rig.log.join('\n')).not.toContain('secret');
  });

  test('applies to in-process sessions too', async () => {
    const session = await rig.node(1).openSession();
    await session.addAuth('token', 'chief:good');
    expect(await session.whoAmI()).toContainEqual({ scheme: 'token', id: 'chief' });
    await expect(session.addAuth('token', 'chief:bad')).rejects.toMatchObject({ code: 'AUTH_FAILED' });
    await expect(session.addAuth('other', 'x')).rejects.toMatchObject({ code: 'AUTH_FAILED' });
  });
});
