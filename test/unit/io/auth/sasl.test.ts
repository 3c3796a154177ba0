import { createHash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import type { octetsFromText } from '../../../../src/base/util/bytes.ts';
import { CLIENT_SERVICE, QUORUM_SERVICE, type SaslService } from '../../../../src/io/auth/digest-md5.ts';
import { md5Hex } from '../../../../src/io/auth/md5.ts';
import { SaslClient } from '../../../../src/io/auth/sasl-client.ts';
import { SaslServer } from '../../../../src/io/auth/sasl-server.ts';
import type { Random } from '../../../../src/seams/random.ts';
import { frames } from '../wire/vectors.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const text = (message: Uint8Array | null): string | null => (message === null ? null : Buffer.from(message).toString());

/** The random numbers from which this nonce was made. */
function behind(message: string, directive: string): Random {
  const [, nonce] = new RegExp(`\\b${directive}="([^"]*)"`).exec(message)!;
  const numbers = [...Buffer.from(nonce, 'base64')];
  return { below: () => numbers.shift()! };
}
const random: Random = { below: (bound) => Math.floor(Math.random() * bound) };

/** The messages of the first login in a capture, beginning with the server's challenge. */
function captured(file: string): string[] {
  const rows = frames(`sasl/${file}.jsonl`);
  const tokens = rows
    .filter(({ conn, decoded }) => conn === rows[0].conn && decoded.token)
    .map(({ decoded }) => decoded.token);
  return tokens.slice(0, 3);
}

test.each([0, 1, 3, 55, 56, 63, 64, 65, 119, 120, 1000])('MD5 of %i bytes', (length) => {
  const sample = Array.from({ length }, (_, i) => String.fromCharCode((i * 37) & 0xff)).join('');
  expect(md5Hex(sample as ReturnType<typeof octetsFromText>)).toBe(
    createHash('md5').update(sample, 'latin1').digest('hex'),
  );
});

describe.each<[string, SaslService, string, string]>([
  ['client-good', CLIENT_SERVICE, 'alice', 'secret'],
  ['client-kazoo', CLIENT_SERVICE, 'alice', 'secret'],
  ['peers-good-election', QUORUM_SERVICE, 'peer', 'between'],
  ['peers-good-quorum', QUORUM_SERVICE, 'peer', 'between'],
])('the captured exchange %s', (file, service, username, password) => {
  const [challenge, response, proof] = captured(file);

  test('gets the same bytes from our server', () => {
    const server = new SaslServer(service, new Map([[username, password]]), behind(challenge, 'nonce'));
    expect(text(server.answer(bytes('')))).toBe(challenge);
    expect(server.user).toBeNull();
    expect(text(server.answer(bytes(response)))).toBe(proof);
    expect(server.user).toBe(username);
  });

  test('matches what our client sends', () => {
    const client = new SaslClient(service, { username, password }, behind(response, 'cnonce'));
    const said = text(client.answer(bytes(challenge)))!;
    // Kazoo leaves out what a server does not need.
    if (file === 'client-kazoo') expect(said).toMatch(/^charset=utf-8,username="alice"/);
    else expect(said).toBe(response);
    if (file !== 'client-kazoo') expect(client.answer(bytes(proof))).toBeNull();
  });
});

test('a captured exchange with a wrong password is rejected', () => {
  const [challenge, response] = captured('client-bad-password');
  const server = new SaslServer(CLIENT_SERVICE, new Map([['alice', 'secret']]), behind(challenge, 'nonce'));
  server.answer(bytes(''));
  expect(() => server.answer(bytes(response))).toThrow('wrong password for user "alice"');
  expect(server.user).toBeNull();
});

describe('authentication', () => {
  const users = new Map([
    ['alice', 'secret'],
    ['quo"te\\d, a=b', 'pass'],
    ['Jörg', 'schön'],
    ['日本', '€'],
    ['empty', ''],
  ]);
  /** The server's verdict on a modified client response to a challenge. */
  function logIn(username: string, password: string, change = (message: string): string => message): string | null {
    const server = new SaslServer(CLIENT_SERVICE, users, random);
    const client = new SaslClient(CLIENT_SERVICE, { username, password }, random);
    const response = client.answer(server.answer(SaslClient.first))!;
    expect(client.answer(server.answer(bytes(change(text(response)!))))).toBeNull();
    return server.user;
  }

  test.each([...users])('of user %s', (username, password) => {
    expect(logIn(username, password)).toBe(username);
  });

  test('requires the password of that user', () => {
    logIn('alice', 'secret');
    expect(() => logIn('mallory', 'secret')).toThrow('unknown user "mallory"');
    expect(() => logIn('mallory', '')).toThrow('unknown user "mallory"');
    expect(() => logIn('alice', 'Secret')).toThrow('wrong password for user "alice"');
  });

  test.each<[string, RegExp, string]>([
    ['another realm', /realm="[^"]*"/, 'realm="other"'],
    ['no realm', /realm="[^"]*",/, ''],
    ['another service', /digest-uri="[^"]*"/, 'digest-uri="zookeeper/other"'],
    ['a second use', /nc=00000001/, 'nc=00000002'],
    ['another nonce', /,nonce="[^"]*"/, ',nonce="old"'],
    ['another protection', /qop=auth/, 'qop=auth-int'],
    ['no proof', /response=[^,]*,/, ''],
    ['an unreadable message', /username/, '"username'],
    ['an oversized message', /$/, `,more="${'x'.repeat(5000)}"`],
  ])('is rejected with %s', (_, part, replacement) => {
    expect(() => logIn('alice', 'secret', (message) => message.replace(part, replacement))).toThrow(/directive/);
  });

  test('accepts spaces, unknown directives and any order', () => {
    const change = (message: string): string =>
      `more="a,b", ${message.split(',').reverse().join(' , ').replace('qop=auth', 'qop="auth"')}`;
    expect(logIn('alice', 'secret', change)).toBe('alice');
  });

  test('cannot be attempted twice on one connection', () => {
    const server = new SaslServer(CLIENT_SERVICE, users, random);
    const client = new SaslClient(CLIENT_SERVICE, { username: 'alice', password: 'secret' }, random);
    const response = client.answer(server.answer(SaslClient.first))!;
    server.answer(response);
    expect(() => server.answer(response)).toThrow('the SASL exchange has already ended');
  });
});

test('the client rejects a server that does not know the password', () => {
  const server = new SaslServer(CLIENT_SERVICE, new Map([['alice', 'secret']]), random);
  const client = new SaslClient(CLIENT_SERVICE, { username: 'alice', password: 'secret' }, random);
  client.answer(server.answer(SaslClient.first));
  expect(() => client.answer(bytes(`rspauth=${'0'.repeat(32)}`))).toThrow(
    'the server has not proven that it knows the password',
  );
});
