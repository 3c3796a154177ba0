import type Long from 'long';
import type { SessionOptions } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { Acl } from '../../base/model/records.ts';
import { MAX_INT } from '../../base/util/integer.ts';
import type { MemoryAccount } from '../../base/util/memory-account.ts';
import { integerOption } from '../../base/validation/values.ts';
import { CLIENT_SCOPE } from '../../io/auth/client-secret.ts';
import type { SaslLogin } from '../../io/auth/sasl-client.ts';
import { secretsOf } from '../../io/auth/secrets.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Logger, ObjectLogger } from '../../seams/logger.ts';
import type { Random } from '../../seams/random.ts';
import { withSecrets } from '../../seams/secret-sockets.ts';
import type { Sockets } from '../../seams/sockets.ts';
import { badArgument, checkedTimeout } from '../session/arguments.ts';
import { copyOfData } from '../session/copies.ts';
import { checkedDefaultAcl } from '../session/default-acl.ts';
import { loggerOf } from '../session/logging.ts';
import { checkedSession } from '../session/saved-session.ts';
import { type ConnectString, parseConnectString } from './address.ts';

/** A credential to authenticate with, as passed to {@link Session.addAuth}. */
export interface Credential {
  /** `digest`, or a custom scheme of the server. */
  readonly scheme: string;
  /** For the scheme `digest`, `user:password`. */
  readonly credential: string | Uint8Array;
}

/** Options of a network session. Times are in ms. */
export interface ConnectOptions extends SessionOptions {
  /** The sockets to connect with. */
  readonly sockets: Sockets;
  /** The source of time and timers. */
  readonly clock: Clock;
  /** The source of random numbers. */
  readonly random: Random;
  /** Receives log lines about connections and session expiry. @default warnings and errors go to standard error */
  readonly logger?: Logger | ObjectLogger | undefined;
  /**
   * Credentials to authenticate with on every connection, such as `[{ scheme: 'digest', credential: 'user:password' }]`.
   * `addAuth` can add more later.
   */
  readonly auth?: readonly Credential[] | undefined;
  /**
   * Authenticates with SASL (DIGEST-MD5) on every connection, before any request is sent. If a server rejects it, the
   * session ends with AUTH_FAILED.
   */
  readonly sasl?: SaslLogin | undefined;
  /**
   * A `clientSecret` of the servers. It admits the client and encrypts its connections, and a server that lacks it is
   * never used. White space around it is ignored. It cannot be combined with `tls`.
   *
   * @default none
   */
  readonly secret?: string | undefined;
  /**
   * Accepts a server without a quorum if no other is available. Such a server serves reads from its own state, which
   * can be stale. The client keeps looking for a server with a quorum and moves the session there.
   *
   * @default false
   */
  readonly readOnly?: boolean | undefined;
  /**
   * Tracks reconfigurations: the client also tries servers that were added later, and tries removed ones only if no
   * other responds. The members must have client addresses in the ensemble's configuration, and the client must be able
   * to reach those. With `tls`, their `clientPort` must accept TLS too.
   *
   * @default false
   */
  readonly followMembers?: boolean | undefined;
  /** How long `connect` tries to open the session before it rejects, in ms. Infinity means no limit. @default 30000 */
  readonly openTimeout?: number | undefined;
  /**
   * How long to wait for one server before trying the next, in ms.
   *
   * @default a third of the session timeout divided by the number of servers, at least 1000
   */
  readonly connectTimeout?: number | undefined;
  /**
   * The exponential backoff between passes over the server list while every server refuses, in ms. The delay doubles
   * from
   * `min` to `max`, and jitter shortens it by up to half. It never exceeds a sixth of the session timeout.
   *
   * @default min 50, max 1000
   */
  readonly backoff?: { readonly min?: number | undefined; readonly max?: number | undefined } | undefined;
  /** The maximum request size, in bytes. It must not exceed the servers' `jute.maxbuffer`. @default 1048575 */
  readonly maxRequestBytes?: number | undefined;
  /** The maximum reply size, in bytes. A larger reply fails its call with MARSHALLING_ERROR. @default 16777216 */
  readonly maxReplyBytes?: number | undefined;
  /** Backpressure: the maximum number of calls in flight. Further calls reject with OVERLOADED. @default 100000 */
  readonly maxOutstanding?: number | undefined;
}

export interface ResolvedConnectOptions extends ConnectString {
  readonly account?: MemoryAccount;
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly auth: readonly Credential[];
  readonly sasl: SaslLogin | null;
  readonly hasSecret: boolean;
  readonly readOnly: boolean;
  readonly followMembers: boolean;
  readonly timeout: number;
  readonly defaultAcl: readonly Acl[];
  readonly resume: { readonly id: Long; readonly password: Uint8Array } | null;
  readonly openTimeout: number;
  /** Null: computed from the session's timeout. */
  readonly connectTimeout: number | null;
  readonly minBackoff: number;
  readonly maxBackoff: number;
  readonly maxRequestBytes: number;
  readonly maxReplyBytes: number;
  readonly maxOutstanding: number;
}

/**
 * Applies the defaults. Throws BAD_OPTIONS, or BAD_ARGUMENTS for session options that `openSession` rejects with that
 * code.
 */
export function resolveConnectOptions(servers: string, options: ConnectOptions): ResolvedConnectOptions {
  if (options.transparentFailover) {
    const why = 'only an in-process session can resolve lost calls from the transaction log; use node.openSession';
    throw new ZabError('BAD_OPTIONS', `option transparentFailover: not available over the network, because ${why}`);
  }
  const minBackoff = integerOption('backoff.min', options.backoff?.min ?? 50, 1);
  const { openTimeout = 30_000, connectTimeout } = options;
  if (openTimeout !== Number.POSITIVE_INFINITY) integerOption('openTimeout', openTimeout, 1);
  return {
    ...parseConnectString(servers),
    sockets: options.secret === undefined ? options.sockets : encrypting(options.sockets, options.secret),
    hasSecret: options.secret !== undefined,
    clock: options.clock,
    random: options.random,
    logger: loggerOf(options.logger),
    auth: (options.auth ?? []).map(checkedCredential),
    sasl: options.sasl === undefined ? null : checkedLogin(options.sasl),
    readOnly: options.readOnly ?? false,
    followMembers: options.followMembers ?? false,
    timeout: checkedTimeout(options.timeout ?? 10_000, MAX_INT),
    defaultAcl: checkedDefaultAcl(options.defaultAcl, null),
    resume: options.resume === undefined ? null : checkedSession(options.resume),
    openTimeout,
    connectTimeout: connectTimeout === undefined ? null : integerOption('connectTimeout', connectTimeout, 1),
    minBackoff,
    maxBackoff: integerOption('backoff.max', options.backoff?.max ?? Math.max(1000, minBackoff), minBackoff),
    maxRequestBytes: integerOption('maxRequestBytes', options.maxRequestBytes ?? 0xfffff, 1024),
    maxReplyBytes: integerOption('maxReplyBytes', options.maxReplyBytes ?? 1 << 24, 1024),
    maxOutstanding: integerOption('maxOutstanding', options.maxOutstanding ?? 100_000, 1),
  };
}

function encrypting(sockets: Sockets, secret: string): Sockets {
  const encrypted = withSecrets(sockets, { scope: CLIENT_SCOPE, secrets: secretsOf('secret', secret) });
  // Certificates take precedence in the sockets.
  if (encrypted.connect === sockets.connect) throw secretWithTls();
  return encrypted;
}

export const secretWithTls = (): ZabError =>
  new ZabError('BAD_OPTIONS', 'option secret: cannot be combined with tls, because it encrypts the connection itself');

/** Returns a validated copy, so that later changes by the caller have no effect. */
export function checkedCredential({ scheme, credential }: Credential): Credential {
  const isSecret = typeof credential === 'string' || credential instanceof Uint8Array;
  if (typeof scheme === 'string' && isSecret) return { scheme, credential: copyOfData(credential) };
  throw badArgument('the scheme must be a string, and the credential a string or bytes');
}

/** The error omits the value, which might be a password. */
function checkedLogin(login: SaslLogin): SaslLogin {
  const { username, password } = login ?? {};
  if (typeof username === 'string' && username !== '' && typeof password === 'string') return { username, password };
  throw new ZabError('BAD_OPTIONS', 'option sasl: must have a username and a password');
}
