import { constants } from 'node:crypto';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { ZabError } from '../../base/model/errors.ts';
import { normalizePem, pemBlocks } from '../../base/util/pem.ts';
import type { Renewable, TlsOptions } from '../../seams/tls.ts';
import { readPkcs12Key } from './pkcs12.ts';
import { Trust } from './trust.ts';

/** The options for Node.js, with defaults applied. Throws if `pfx` or `ca` is invalid. */
export const contextOptions = (options: TlsOptions, trust: Trust = new Trust(options)): SecureContextOptions =>
  ({
    ...options,
    ...ownKey(options),
    // Withhold `pfx` from Node.js, which would trust the CAs in it.
    pfx: undefined,
    ca: trust.ca,
    crl: options.crl && [options.crl].flat().flatMap(revocationLists),
    minVersion: options.minVersion ?? 'TLSv1.2',
    // No ZooKeeper client renegotiates, and renegotiation would let a peer present a different certificate.
    secureOptions: constants.SSL_OP_NO_RENEGOTIATION,
  }) as SecureContextOptions;

function ownKey({ key, cert, pfx, passphrase }: TlsOptions): Pick<TlsOptions, 'key' | 'cert' | 'passphrase'> {
  if (pfx === undefined || pfx === null) return { key: normalized(key), cert: normalized(cert) };
  try {
    // Node.js also accepts the passphrase of a `pfx` as a Buffer.
    return { ...readPkcs12Key(pfx, String(passphrase ?? '')), passphrase: undefined };
  } catch (error) {
    throw new ZabError('BAD_OPTIONS', `TLS options: pfx cannot be used: ${(error as Error).message}`);
  }
}

/** Values of other types are left for Node.js to validate. */
const normalized = (pem: TlsOptions['key']): TlsOptions['key'] =>
  typeof pem === 'string' || pem instanceof Uint8Array ? normalizePem(pem) : pem;

/** Node.js reads only the first CRL in a string. A string without any is passed on, so that Node.js reports it. */
function revocationLists(pem: string | Uint8Array): (string | Uint8Array)[] {
  const lists = pemBlocks(pem, /^X509 CRL$/);
  return lists.length > 0 ? lists : [pem];
}

interface ActiveValue<Options, Value> {
  readonly options: Options;
  readonly value: Value;
  readonly staleAt: number;
}

/**
 * A value derived from TLS options, which is rebuilt when they change. Invalid initial options throw BAD_OPTIONS.
 * Invalid later options leave the previous ones in effect, because a file might be partly written.
 */
export class ReloadableTls<Options extends TlsOptions, Value> {
  readonly #source: Renewable<Options>;
  readonly #create: (options: Options, trust: Trust) => Value;
  /** The latest options, usable or not. */
  #options: Options;
  #current: ActiveValue<Options, Value>;

  constructor(source: Renewable<Options>, make: (options: Options, trust: Trust) => Value) {
    this.#source = source;
    this.#create = make;
    this.#options = this.#readSource();
    this.#current = this.#createFrom(this.#options);
  }

  /** `failed` gets the reason why new options are not used. */
  get(failed?: (reason: string) => void): Value {
    try {
      if (Date.now() >= this.#current.staleAt) this.#current = this.#createFrom(this.#current.options);
      const options = this.#readSource();
      if (options === this.#options) return this.#current.value;
      this.#options = options;
      this.#current = this.#createFrom(options);
    } catch (error) {
      failed?.(`the new certificates cannot be used, so the previous ones remain in use: ${(error as Error).message}`);
    }
    return this.#current.value;
  }

  #readSource(): Options {
    return typeof this.#source === 'function' ? this.#source() : this.#source;
  }

  #createFrom(options: Options): ActiveValue<Options, Value> {
    try {
      const trust = new Trust(options);
      return { options, value: this.#create(options, trust), staleAt: trust.staleAt };
    } catch (error) {
      throw error instanceof ZabError
        ? error
        : new ZabError('BAD_OPTIONS', `TLS options: ${describeInvalidOption(options, error as Error)}`);
    }
  }
}

/** OpenSSL does not say which option is invalid, so each is tried separately. */
function describeInvalidOption(options: TlsOptions, error: Error): string {
  const { passphrase } = options;
  for (const [name, value] of Object.entries(options)) {
    try {
      createSecureContext(contextOptions({ [name]: value, passphrase }));
    } catch (own) {
      const isPath = typeof value === 'string' && /\.(?:pem|crt|cer|key|crl)$/.test(value);
      return `${name} cannot be used: ${isPath ? "pass the file's contents, not its path" : (own as Error).message}`;
    }
  }
  return error.message;
}
