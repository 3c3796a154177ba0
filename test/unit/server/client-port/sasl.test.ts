import { afterAll, beforeAll, expect, test } from 'vitest';
import { Op } from '../../../../src/base/model/codes.ts';
import { type ConnectOptions, connect, systemRandom } from '../../../../src/index.ts';
import { CLIENT_SERVICE } from '../../../../src/io/auth/digest-md5.ts';
import { SaslClient } from '../../../../src/io/auth/sasl-client.ts';
import { JuteReader } from '../../../../src/io/wire/jute.ts';
import type { RawClient, RawReply } from '../../../compatibility/interop/raw.ts';
import { PortRig } from './rig.ts';

const users = { alice: 'secret', Jörg: 'schön', constructor: 'own' };
let rig: PortRig;
let lenient: PortRig;
beforeAll(async () => {
  rig = await PortRig.start({ voters: 1, saslUsers: users });
  lenient = await PortRig.start({ voters: 1, saslUsers: users, allowSaslFailedClients: true });
});
afterAll(() => Promise.all([rig.end(), lenient.end()]));

const at = (servers: PortRig, options: ConnectOptions) => connect(`127.0.0.1:${servers.port(1)}`, options);

test.each(Object.entries(users))('user %s authenticates', async (username, password) => {
  await using session = await at(rig, { sasl: { username, password } });
  expect(await session.whoAmI()).toContainEqual({ scheme: 'sasl', id: username });
});

test('a session authenticates again on each connection', async () => {
  await using session = await at(rig, {
    sasl: { username: 'alice', password: 'secret' },
    auth: [{ scheme: 'digest', credential: 'a:b' }],
  });
  const back = new Promise<void>((resolve) => session.on('state', (state) => state === 'connected' && resolve()));
  await rig.stop(1);
  await rig.start(1);
  await back;
  expect(await session.whoAmI()).toEqual([
    { scheme: 'ip', id: '127.0.0.1' },
    { scheme: 'sasl', id: 'alice' },
    { scheme: 'digest', id: 'a' },
  ]);
});

test.each([
  ['a wrong password', 'alice', 'wrong'],
  ['an unknown user', 'toString', 'secret'],
])('%s ends the session', async (_, username, password) => {
  for (const servers of [rig, lenient]) {
    const refused = at(servers, { sasl: { username, password } });
    await expect(refused).rejects.toMatchObject({
      code: 'AUTH_FAILED',
      message: expect.stringContaining(`SASL authentication failed for user "${username}"`),
    });
  }
});

test('a server without users offers no SASL', async () => {
  const open = await PortRig.start({ voters: 1 });
  await expect(at(open, { sasl: { username: 'alice', password: 'secret' } })).rejects.toThrow(
    'the server does not support SASL',
  );
  await open.end();
});

const say = (client: RawClient, token: Uint8Array | null): Promise<RawReply> => client.call({ op: Op.sasl, token });

/** Logs in with a password and returns the answer to it. */
async function logIn(client: RawClient, password: string): Promise<RawReply> {
  const login = new SaslClient(CLIENT_SERVICE, { username: 'alice', password }, systemRandom());
  const challenge = new JuteReader((await say(client, SaslClient.first)).body).bytes();
  return say(client, login.answer(challenge!));
}

const NULL = Uint8Array.of(255, 255, 255, 255);

test('a rejected client gets an error with an empty body, and its connection is closed', async () => {
  const client = await rig.client();
  expect(await logIn(client, 'wrong')).toMatchObject({ err: -115, body: NULL });
  await client.closed;
  expect(rig.log.join('\n')).toMatch(/SASL authentication failed for client \S+: wrong password for user "alice"/);
});

test('a rejected client can continue with allowSaslFailedClients, but cannot retry', async () => {
  const client = await lenient.client();
  expect(await logIn(client, 'wrong')).toMatchObject({ err: 0, body: NULL });
  expect(await client.ping()).toMatchObject({ err: 0 });
  expect(await say(client, SaslClient.first)).toMatchObject({ err: -115, body: NULL });
  await client.closed;
});

test('a missing token closes the connection', async () => {
  const client = await rig.client();
  await expect(say(client, null)).rejects.toThrow();
  await client.closed;
});
