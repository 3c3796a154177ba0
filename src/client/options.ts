import type Long from 'long';
import type { SessionOptions } from '../api/session.ts';
import type { SaslLogin } from '../auth/sasl-client.ts';
import { ZabError } from '../model/errors.ts';
import type { Acl } from '../model/records.ts';
import type { Clock } from '../seams/clock.ts';
import type { Logger } from '../seams/logger.ts';
import type { Random } from '../seams/random.ts';
import type { Sockets } from '../seams/sockets.ts';
import { badArgument, checkedTimeout } from '../session/arguments.ts';
import { copyOfData } from '../session/copies.ts';
import { checkedDefaultAcl } from '../session/default-acl.ts';
import { silent } from '../session/listeners.ts';
import { MAX_INT, wholeOption } from '../session/options.ts';
import { checkedSession } from '../session/saved-session.ts';
import { type ConnectString, parseConnectString } from './address.ts';

/** Proof of an identity: `credential` is `user:password` for the scheme `digest`. */
export interface Credential {
  readonly scheme: string;
  readonly credential: string | Uint8Array;
}

/** Options of a session over the network; times in ms. */
export interface ConnectOptions extends SessionOptions {
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger?: Logger;
  /** Identities that the session has from the start. `addAuth` adds more later. */
  readonly auth?: readonly Credential[];
  /**
   * Logs in by SASL (DIGEST-MD5) on every connection, before any request is sent. The session ends
   * with AUTH_FAILED if a server refuses that.
   */
  readonly sasl?: SaslLogin;
  /**
   * Accepts a server without a quorum if there is no other. It answers reads from its own state,
   * which may be old. The client keeps looking for a server with a quorum and moves the session
   * there.
   *
   * @default false
   */
  readonly readOnly?: boolean;
  /**
   * Follows the members of the ensemble: servers that were added later are tried too, and those that
   * were removed no longer, unless no other answers. The members must have client addresses in the
   * ensemble's configuration, and the client must reach them there.
   *
   * @default false
   */
  readonly followMembers?: boolean;
  /**
   * How long `connect` looks for a server before it rejects; Infinity for no limit. @default 30000
   */
  readonly openTimeout?: number;
  /**
   * How long one server may take to answer before the client tries the next. @default a third of
   * the session's timeout divided by the number of servers, at least 1000
   */
  readonly connectTimeout?: number;
  /**
   * Pauses between rounds through the servers while none answers. They double from `min` to `max`,
   * and each is shortened at random by up to a half. No pause is longer than a sixth of the
   * session's timeout.
   *
   * @default 50 and 2000
   */
  readonly backoff?: { readonly min?: number; readonly max?: number };
  /** Largest request, bytes. It must not exceed the servers' jute.maxbuffer. @default 1048575 */
  readonly maxRequestBytes?: number;
  /** Largest reply that is accepted, bytes. A longer one fails its call. @default 16777216 */
  readonly maxReplyBytes?: number;
  /** Calls that may be under way at once. Further calls fail with OVERLOADED. @default 100000 */
  readonly maxOutstanding?: number;
}

export interface ResolvedConnectOptions extends ConnectString {
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly auth: readonly Credential[];
  readonly sasl: SaslLogin | null;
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
 * Fills in the defaults. Throws BAD_OPTIONS, and BAD_ARGUMENTS for session options that
 * `openSession` refuses with that code.
 */
export function resolveConnectOptions(servers: string, options: ConnectOptions): ResolvedConnectOptions {
  if (options.transparentFailover) {
    const why = 'only a session in the process of a replica sees the log that decides lost calls; use node.openSession';
    throw new ZabError('BAD_OPTIONS', `option transparentFailover: not available over the network, because ${why}`);
  }
  const minBackoff = wholeOption('backoff.min', options.backoff?.min ?? 50, 1);
  const { openTimeout = 30_000, connectTimeout } = options;
  if (openTimeout !== Number.POSITIVE_INFINITY) wholeOption('openTimeout', openTimeout, 1);
  return {
    ...parseConnectString(servers),
    sockets: options.sockets,
    clock: options.clock,
    random: options.random,
    logger: options.logger ?? silent,
    auth: (options.auth ?? []).map(checkedCredential),
    sasl: options.sasl === undefined ? null : checkedLogin(options.sasl),
    readOnly: options.readOnly ?? false,
    followMembers: options.followMembers ?? false,
    timeout: checkedTimeout(options.timeout ?? 10_000, MAX_INT),
    defaultAcl: checkedDefaultAcl(options.defaultAcl, null),
    resume: options.resume === undefined ? null : checkedSession(options.resume),
    openTimeout,
    connectTimeout: connectTimeout === undefined ? null : wholeOption('connectTimeout', connectTimeout, 1),
    minBackoff,
    maxBackoff: wholeOption('backoff.max', options.backoff?.max ?? Math.max(2000, minBackoff), minBackoff),
    maxRequestBytes: wholeOption('maxRequestBytes', options.maxRequestBytes ?? 0xfffff, 1024),
    maxReplyBytes: wholeOption('maxReplyBytes', options.maxReplyBytes ?? 1 << 24, 1024),
    maxOutstanding: wholeOption('maxOutstanding', options.maxOutstanding ?? 100_000, 1),
  };
}

/** A checked copy, so that later changes by the caller have no effect. */
export function checkedCredential({ scheme, credential }: Credential): Credential {
  const isSecret = typeof credential === 'string' || credential instanceof Uint8Array;
  if (typeof scheme === 'string' && isSecret) return { scheme, credential: copyOfData(credential) };
  throw badArgument('an identity must have a string scheme and a credential of a string or bytes');
}

/** The error does not repeat what may be a password. */
function checkedLogin(login: SaslLogin): SaslLogin {
  const { username, password } = login ?? {};
  if (typeof username === 'string' && username !== '' && typeof password === 'string') return { username, password };
  throw new ZabError('BAD_OPTIONS', 'option sasl: must have a username and a password');
}
