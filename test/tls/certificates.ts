import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** A certificate and its key, in PEM. */
export interface Identity {
  readonly cert: string;
  readonly key: string;
}

export interface CertificateOptions {
  /** Subject, such as `/O=Example/CN=alice`. */
  readonly subject?: string;
  /** Names and addresses, such as `DNS:localhost`. */
  readonly names?: string;
  /** The days from today in which it is valid. */
  readonly days?: readonly [from: number, to: number];
  /** Such as `clientAuth`; all uses without it. */
  readonly use?: string;
  /** More lines for OpenSSL, such as `keyUsage=nonRepudiation`. */
  readonly extensions?: readonly string[];
  /** The hash of the signature. @default 'sha256' */
  readonly hash?: string;
}

/** An authority that signs certificates for tests. */
export class Authority {
  readonly cert: string;
  readonly #key: string;

  /** A new root with this name, or whoever has this identity, be it a CA or not. */
  constructor(own: string | Identity) {
    const { cert, key } = typeof own === 'string' ? selfSigned(own, 'basicConstraints=critical,CA:TRUE') : own;
    this.cert = cert;
    this.#key = key;
  }

  intermediate(name: string, { extensions = [], ...options }: CertificateOptions = {}): Authority {
    return new Authority(
      this.sign({
        ...options,
        subject: `/CN=${name}`,
        extensions: ['basicConstraints=critical,CA:TRUE', ...extensions],
      }),
    );
  }

  sign(options: CertificateOptions = {}): Identity {
    const { subject = '/CN=test', names = LOOPBACK, days = [-1, 30], use, extensions = [], hash = 'sha256' } = options;
    return this.#ca(
      [`subjectAltName=${names}`, use === undefined ? '' : `extendedKeyUsage=${use}`, ...extensions],
      (at, ca) => {
        run(['req', '-new', ...NEW_KEY, '-keyout', at('key'), '-out', at('request'), '-subj', subject]);
        const [from, to] = days.map(utc);
        run([
          ...ca,
          '-notext',
          '-md',
          hash,
          '-rand_serial',
          '-startdate',
          from,
          '-enddate',
          to,
          '-in',
          at('request'),
          '-out',
          at('cert'),
        ]);
        return { cert: readFileSync(at('cert'), 'utf8'), key: readFileSync(at('key'), 'utf8') };
      },
    );
  }

  /** The list of revoked certificates, with this one. */
  revoke({ cert }: Identity): string {
    return this.#ca([], (at, ca) => {
      writeFileSync(at('cert'), cert);
      run([...ca, '-revoke', at('cert')]);
      run([...ca, '-gencrl', '-crldays', '30', '-out', at('crl')]);
      return readFileSync(at('crl'), 'utf8');
    });
  }

  /** Works with `openssl ca` in a folder of its own. */
  #ca<T>(extensions: readonly string[], work: (at: (name: string) => string, ca: readonly string[]) => T): T {
    return openssl((folder) => {
      const at = (name: string): string => join(folder, name);
      writeFileSync(at('ca.cert'), this.cert);
      writeFileSync(at('ca.key'), this.#key);
      writeFileSync(at('index'), '');
      const settings = [
        '[ca]',
        `database=${at('index')}`,
        `serial=${at('serial')}`,
        `new_certs_dir=${folder}`,
        ...SIGNING,
        '[names]',
        ...extensions,
      ];
      writeFileSync(at('conf'), settings.join('\n'));
      const names = extensions.length === 0 ? [] : ['-extensions', 'names'];
      return work(at, [
        'ca',
        '-batch',
        '-config',
        at('conf'),
        '-name',
        'ca',
        '-cert',
        at('ca.cert'),
        '-keyfile',
        at('ca.key'),
        ...names,
      ]);
    });
  }
}

/**
 * A self-signed certificate for the loopback address with these extensions. As those of keytool, it has no authority
 * key identifier.
 */
export function selfSigned(name: string, ...extensions: readonly string[]): Identity {
  return openssl((folder) => {
    const added = [`subjectAltName=${LOOPBACK}`, 'authorityKeyIdentifier=none', ...extensions].flatMap((line) => [
      '-addext',
      line,
    ]);
    const subject = ['-subj', `/CN=${name}`, '-days', '30', '-config', '/dev/null'];
    run([
      'req',
      '-x509',
      ...NEW_KEY,
      '-keyout',
      join(folder, 'key'),
      '-out',
      join(folder, 'cert'),
      ...subject,
      ...added,
    ]);
    return { cert: text(folder, 'cert'), key: text(folder, 'key') };
  });
}

/** A PKCS12 key store with the key and all certificates in `cert`. `options` are those of `openssl pkcs12`. */
export function pkcs12({ key, cert }: Identity, password: string, ...options: readonly string[]): Buffer {
  return openssl((folder) => {
    writeFileSync(join(folder, 'pem'), key + cert);
    run([
      'pkcs12',
      '-export',
      '-in',
      join(folder, 'pem'),
      '-out',
      join(folder, 'p12'),
      '-passout',
      `pass:${password}`,
      ...options,
    ]);
    return readFileSync(join(folder, 'p12'));
  });
}

const LOOPBACK = 'DNS:localhost,IP:127.0.0.1';
const NEW_KEY = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
const SIGNING = [
  'default_md=sha256',
  'policy=any',
  'unique_subject=no',
  '[any]',
  'commonName=optional',
  'organizationName=optional',
];

/** A day as `openssl ca` wants it. */
const utc = (days: number): string =>
  `${new Date(Date.now() + days * 86_400_000).toISOString().replace(/[-:T]|\..*/g, '')}Z`;

const text = (folder: string, name: string): string => readFileSync(join(folder, name), 'utf8');

function run(args: readonly string[]): void {
  execFileSync('openssl', args, { stdio: ['ignore', 'ignore', 'pipe'] });
}

function openssl<T>(work: (folder: string) => T): T {
  const folder = mkdtempSync(join(tmpdir(), 'certificates-'));
  try {
    return work(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
