import { opensslName } from './cipher-suites.ts';
import type { Setting, TlsSettings, TlsVersion } from './draft.ts';
import { isProtectionOn } from './flags.ts';
import { nonEmpty } from './values.ts';

type TlsSetter = (value: string, settings: TlsSettings, warn: (text: string) => void) => void;

const VERSIONS: readonly TlsVersion[] = ['TLSv1.2', 'TLSv1.3'];

const listOf = (value: string): string[] =>
  value
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '');

const versions =
  (key: 'protocol' | 'enabledProtocols'): TlsSetter =>
  (value, settings, warn) => {
    const names = listOf(value.toUpperCase());
    // Java's name for a context with every version that is enabled by default.
    const isAny = key === 'protocol' && names.join() === 'TLS';
    const offered = VERSIONS.filter((version) => isAny || names.includes(version.toUpperCase()));
    if (offered.length === 0) throw new RangeError(`must include ${VERSIONS.join(' or ')}`);
    if (offered.length < names.length) warn(`is treated as ${offered.join(',')}: other versions are not supported`);
    settings[key] = offered;
  };

function suites(value: string): string {
  const names = listOf(value);
  const unknown = names.filter((name) => opensslName(name) === undefined);
  if (names.length === 0)
    throw new RangeError('must name a cipher suite, such as TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384');
  if (unknown.length > 0)
    throw new RangeError(`has cipher suites that Node.js does not support: ${unknown.join(', ')}`);
  return names.map(opensslName).join(':');
}

function store(name: 'keyStore' | 'trustStore'): [string, TlsSetter][] {
  return [
    [`${name}.location`, (value, settings) => void (settings[name].location = nonEmpty(value))],
    [`${name}.password`, (value, settings) => void (settings[name].password = value)],
    [`${name}.passwordPath`, (value, settings) => void (settings[name].passwordPath = nonEmpty(value))],
    [`${name}.type`, storeType],
  ];
}

/** Only validated: the format is detected from the content. */
const storeType: TlsSetter = (value) => {
  const type = value.toUpperCase();
  if (type === 'BCFKS') throw new RangeError('is not supported; keytool -importkeystore converts it to PKCS12');
  if (!['', 'JKS', 'PEM', 'PKCS12'].includes(type)) throw new RangeError('must be JKS, PEM or PKCS12');
};

const clientAuth: TlsSetter = (value, settings) => {
  const given = value.toLowerCase();
  if (given !== 'none' && given !== 'want' && given !== 'need') throw new RangeError('must be none, want or need');
  settings.clientAuth = given;
};

const revocation: TlsSetter = (value) => {
  if (isProtectionOn(value)) throw new RangeError('is not supported: certificate revocation is not checked');
};

const foreign: TlsSetter = () => {
  throw new RangeError('is a Java class, which this server cannot run');
};

/** A key of ZooKeeper that has no effect here. Its default causes no warning. */
const ignored =
  (why: string, standard = ''): TlsSetter =>
  (value, _, warn) => {
    if (value !== '' && value.toLowerCase() !== standard) warn(`has no effect: ${why}`);
  };

/** A store of ZooKeeper 3.10 for one direction. */
const ignoredStore = (direction: string, name: 'keyStore' | 'trustStore'): [string, TlsSetter][] =>
  store(name).map(([key]) => [`${direction}.${key}`, ignored(`one ${name} serves both directions`)]);

/** By the part of the key after its prefix. */
const KEYS = new Map<string, TlsSetter>([
  ...store('keyStore'),
  ...store('trustStore'),
  ...ignoredStore('client', 'keyStore'),
  ...ignoredStore('server', 'trustStore'),
  ['clientAuth', clientAuth],
  ['hostnameVerification', (value, settings) => void (settings.hostnameVerification = isProtectionOn(value))],
  [
    'clientHostnameVerification',
    (value, settings) => void (settings.clientHostnameVerification = isProtectionOn(value)),
  ],
  ['protocol', versions('protocol')],
  ['enabledProtocols', versions('enabledProtocols')],
  ['ciphersuites', (value, settings) => void (settings.ciphers = suites(value))],
  ['crl', revocation],
  ['ocsp', revocation],
  ['context.supplier.class', foreign],
  ['authProvider', ignored('a client with a certificate is identified by its subject', 'x509')],
  ['sslProvider', ignored('Node.js provides TLS', 'jdk')],
  ['allowReverseDnsLookup', ignored('addresses are never looked up to verify a certificate', 'false')],
]);

/** The setting of a key `ssl.*`; undefined for a key that ZooKeeper does not know. */
export function tlsSetting(key: string): Setting | undefined {
  const [, quorum, name] = /^ssl\.(quorum\.)?(.+)$/.exec(key) ?? [];
  const take = KEYS.get(name);
  return take && ((value, { tls }, warn) => take(value, quorum === undefined ? tls.client : tls.quorum, warn));
}

export const TLS_KEYS: readonly string[] = [...KEYS.keys()].flatMap((key) => [`ssl.${key}`, `ssl.quorum.${key}`]);
