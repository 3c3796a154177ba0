import { randomBytes, randomUUID } from 'node:crypto';
import { expect, test } from 'vitest';
import { digestId } from '../../../../src/index.ts';
import { NODE_JS } from '../../../../src/nodejs/platform.ts';
import { planInstance, planMember } from '../../../../src/server/options/plan.ts';
import { Authority } from '../../io/tls/certificates.ts';

/* Which credentials count. A plan opens nothing, and test/system/ensemble/closed-ports.test.ts tries real ports. */

const GOOD = 'f3a9c1d07be2486591c0de77a4b35e18';
const authority = new Authority('authority');
const TLS = { ...authority.sign(), ca: authority.cert };
const SASL = { username: 'member', password: GOOD };

function planned(plan, options: object) {
  const warnings: string[] = [];
  return { ...plan({ dataDir: 'unused', logger: (_, text) => warnings.push(text), ...options }, NODE_JS), warnings };
}
const fleet = (options: object) => planned(planInstance, { name: 'shop', discover: 'app', ...options });
const member = (options: object, host = 'zk1') =>
  planned(planMember, { id: 1, servers: [{ id: 1, host, quorumPort: 2888, electionPort: 3888 }], ...options });

test('the refusal shows both ways, and how to make a secret', () => {
  expect(() => fleet({ secret: undefined })).toThrow(
    /because option secret is not set.*random secret.*already runs with none or a weak one must first deploy insecure: true.*openssl rand -hex 32.*insecure: true$/,
  );
});

test.each([
  'undefined',
  'prod-undefined',
  'null',
  '$SECRET',
  '"$SECRET"',
  ['$', '{SECRET:-}'].join(''),
  '$(SECRET)',
  '$(openssl rand -hex 32)',
  '%SECRET%',
  '{{ .Values.secret | quote }}',
  '<your secret>',
  '[object Object]',
  'changeme',
  'your-secret-here',
  ' \n',
  'shop',
  '1234',
  'x',
  'f3a9c1d07be2486',
  '0'.repeat(64),
  'my-very-long-secret-value',
])('%j is no secret, in any position', (placeholder) => {
  expect(() => fleet({ secret: placeholder })).toThrow('because option secret');
  expect(() => fleet({ secret: [GOOD, placeholder] })).toThrow('because entry 2 of option secret');
  expect(fleet({ secret: [GOOD, placeholder], insecure: true }).fleet.secrets).toEqual([GOOD, placeholder]);
});

test('generated secrets are accepted quietly, whatever their alphabet', () => {
  const printable = () => String.fromCharCode(...randomBytes(22).map((byte) => 33 + (byte % 94)));
  const encoded = (['hex', 'base64', 'base64url'] as const).map((encoding) => randomBytes(32).toString(encoding));
  for (const secret of [...encoded, randomUUID(), `$${printable()}#)`, `<${printable()}#>`])
    expect(fleet({ secret }).warnings).toEqual([]);
});

test.each([
  { discover: '127.0.0.1:2880,localhost:2883' },
  { discover: () => [], host: '127.0.0.1' },
  { listenHost: '::1' },
  { quorumTls: TLS },
  { insecure: true },
])('a fleet needs no secret, and stays quiet (%#)', (options) => {
  expect(fleet(options).warnings).toEqual([]);
});

test.each([{ discover: '127.0.0.1' }, { listenHost: '::1' }, { host: '127.0.0.1', name: undefined }])(
  'a short secret works quietly on loopback (%#)',
  (options) => expect(fleet({ secret: 'dev', ...options }).warnings).toEqual([]),
);

test.each([{ discover: '127.0.0.1:2880,10.0.0.2:2883' }, { discover: () => ['127.0.0.1'] }])(
  'a fleet that can listen elsewhere needs one (%#)',
  (options) => expect(() => fleet(options)).toThrow('option secret is not set'),
);

test.each([{}, { insecure: true }, { secret: 'undefined' }])('a fleet without a name is refused with %j', (options) => {
  const local = { discover: '127.0.0.1', ...options };
  expect(() => fleet({ ...local, name: undefined })).toThrow(/^option name: required.*name: 'default'$/);
  expect(fleet({ ...local, name: 'default' }).fleet.name).toBe('default');
});

test('a fleet with a secret needs no name', () => {
  expect(fleet({ name: undefined, secret: GOOD })).toMatchObject({ fleet: { name: 'default' }, warnings: [] });
});

test.each([
  [{ quorumTls: { ...TLS, clientAuth: 'want' } }, 'does not require a certificate'],
  [{ quorumTls: TLS, portUnification: true }, 'does not require a certificate'],
  [{ quorumTls: { ...TLS, ca: undefined, clientAuth: 'none' }, quorumSasl: SASL }, 'option quorumTls.ca: is required'],
  [{ quorumSasl: { ...SASL, serverRequireSasl: false } }, 'serverRequireSasl is false'],
  [{ quorumSasl: { ...SASL, learnerRequireSasl: false } }, 'serverRequireSasl is false'],
  [{ quorumSasl: { ...SASL, password: 'undefined' } }, 'looks like a placeholder'],
  [{ quorumSasl: { ...SASL, password: '1234' } }, 'option quorumSasl has fewer than 16 characters'],
  [{ quorumSasl: { ...SASL, users: { member: GOOD, old: '$OLD' } } }, 'looks like a placeholder'],
])('a member whose credentials admit others is refused, unless that is intended (%#)', (options, text) => {
  expect(() => member(options)).toThrow(text);
  expect(member({ ...options, insecure: true }).warnings).toEqual([]);
});

test.each([
  [{}, '127.0.0.1'],
  [{ saslUsers: { alice: GOOD } }, '127.0.0.1'],
  [{ enforceAuthSchemes: ['digest'] }, '127.0.0.1'],
  [{ saslUsers: { alice: GOOD }, enforceAuthSchemes: ['sasl'] }, '::'],
  [{ clientSecret: GOOD }, '::'],
  [{ clientSecret: GOOD, superDigest: digestId(`super:${GOOD}`) }, '::'],
  [{ insecure: true }, '::'],
])('with %j the client port listens on %s, quietly', (options, host) => {
  const { resolved, warnings } = member({ clientPort: 2181, ...options }, '127.0.0.1');
  expect([resolved.port.plain.host, warnings]).toEqual([host, []]);
});

test.each([
  [{ clientSecret: GOOD }, true],
  [{ secureClientPort: 2281, clientTls: TLS }, true],
  [{ secureClientPort: 2281, clientTls: TLS, clientPort: 2181 }, false],
  [{ secureClientPort: 2281, clientTls: () => ({ ...TLS, clientAuth: 'want' }) }, false],
  [{ admin: { tls: TLS } }, true],
  [{ admin: { tls: { ...TLS, ca: undefined } } }, false],
  [{ admin: { tls: TLS, portUnification: true } }, false],
])('the admin port can be on a network only if all its callers authenticate (%#)', (options, isAllowed) => {
  const plan = () => member({ ...options, admin: { port: 8080, host: '::', ...options.admin } }, '127.0.0.1');
  if (isAllowed) expect(plan().admin.host).toBe('::');
  else expect(plan).toThrow(/admin.port on all addresses.*option prometheus/);
});

test('a node on a network says that its client port is local, unless clientHost does', () => {
  const options = { secret: GOOD, clientPort: 2181 };
  expect(fleet(options).warnings).toEqual([expect.stringMatching(/^clientPort listens only on 127.*clientSecret/)]);
  expect(fleet({ ...options, clientHost: '127.0.0.1' }).warnings).toEqual([]);
});

test.each([
  [{ clientSecret: '1234' }, 'option clientSecret has fewer'],
  [
    { clientSecret: GOOD.toUpperCase(), superDigest: digestId('super:undefined') },
    'option superDigest has a common password',
  ],
  [{ saslUsers: { alice: GOOD, bob: '1234' }, enforceAuthSchemes: ['sasl'] }, 'entry 2 of option saslUsers has fewer'],
])('a weak credential of clients opens no port, and stops a deployment (%#)', (credentials, cause) => {
  const options = { clientPort: 2181, ...credentials };
  expect(member(options, '127.0.0.1').resolved.port.plain.host).toBe('127.0.0.1');
  expect(() => member({ ...options, clientHost: '::' }, '127.0.0.1')).toThrow(cause);
  expect(() => fleet({ ...options, secret: GOOD })).toThrow(`clientPort on all addresses, because ${cause}`);
  expect(() => fleet({ ...options, secret: GOOD, clientHost: '127.0.0.1' })).not.toThrow();
});

test('the options of a zoo.cfg name all open ports in one warning, and none if they are closed', () => {
  const options = { insecure: 'warn', clientPort: 2181 };
  expect(member(options).warnings).toEqual([expect.stringMatching(/election ports on zk1.*clientPort on all addr/)]);
  expect(member({ ...options, quorumSasl: SASL, clientSecret: GOOD }).warnings).toEqual([]);
});
