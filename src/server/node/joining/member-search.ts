import type { Members, ServerSpec } from '../../../api/members.ts';
import { TlsError, ZabError } from '../../../base/model/errors.ts';
import { ZXID_NONE } from '../../../base/model/zxid.ts';
import { LogThrottle } from '../../../base/util/log-throttle.ts';
import type { ClientAddress } from '../../../client/remote/address.ts';
import { type ServerEndpoint, ServerList } from '../../../client/remote/server-list.ts';
import { abortError } from '../../../client/session/calls.ts';
import { type Abortable, listenToAbort, unlistenToAbort } from '../../../io/async/abort.ts';
import { Timer } from '../../../io/async/timer.ts';
import { dialerOf } from '../../../io/transport/tcp.ts';
import type { Clock } from '../../../seams/clock.ts';
import type { Logger } from '../../../seams/logger.ts';
import type { Random } from '../../../seams/random.ts';
import type { Sockets } from '../../../seams/sockets.ts';
import type { Transport } from '../../../seams/transport.ts';
import { serversIn, versionOf } from '../../../zab/ensemble-config.ts';
import type { Notification } from '../../../zab/messages.ts';
import { MemberQuery, type QueryDependencies, type QueryFailure } from './member-query.ts';

/** The timeout for one server, in ms. A server that is in an election responds after that election. */
const QUERY_TIMEOUT = 2000;
/** The delay between passes over the server list, in ms. */
const ROUND_DELAY = 500;

/** The servers to query, and the server that wants to join. */
export interface SearchTarget {
  /** The election addresses to query. */
  readonly servers: readonly ClientAddress[];
  /** The addresses of this server. */
  readonly self: Omit<ServerSpec, 'id'>;
  /**
   * Set if this server has run as the only member of its ensemble: its entry, and the IP addresses of its host. It is
   * the result if `servers` includes this server and no other responds.
   */
  readonly sole?: { readonly server: ServerSpec; readonly addresses: readonly string[] };
}

/** The options of a node that the search uses. */
export interface SearchDependencies {
  /** The search uses the TLS and SASL settings of this transport. */
  readonly transport: Transport;
  /** Used to resolve names, and to connect if the transport is not a `tcpTransport`. */
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly signal?: AbortSignal;
}

/** The members of an ensemble, and its identity if it has one. */
export interface FoundEnsemble extends Members {
  readonly ensembleId?: string;
}

/**
 * Queries the servers in turn for the membership of their ensemble, until one responds or the signal aborts. Rejects
 * with AUTH_FAILED or a TlsError if SASL or TLS fails on every server.
 */
export class MemberSearch implements Abortable {
  readonly found: Promise<FoundEnsemble>;
  readonly #parts: SearchDependencies;
  readonly #queryParts: QueryDependencies;
  readonly #servers: ServerList;
  readonly #sole: SearchTarget['sole'];
  /** Whether the servers to query include this one. */
  #hasQueriedSelf = false;
  readonly #timer: Timer;
  readonly #logThrottle = new LogThrottle();
  /** The failures of the current pass. */
  #failures: QueryFailure[] = [];
  #query: MemberQuery | null = null;
  readonly #result = Promise.withResolvers<FoundEnsemble>();

  constructor({ servers, self, sole }: SearchTarget, parts: SearchDependencies) {
    const { transport, sockets, clock, random, signal } = parts;
    this.#parts = parts;
    this.#sole = sole;
    this.#queryParts = { self, random, dialer: dialerOf(transport) ?? { sockets, logins: null } };
    this.#servers = new ServerList({ servers, sockets, clock, random });
    this.#timer = new Timer(clock);
    this.found = this.#result.promise;
    if (signal?.aborted) this.aborted();
    else {
      listenToAbort(signal, this);
      this.#queryNext();
    }
  }

  aborted(): void {
    this.#fail(abortError(this.#parts.signal as AbortSignal, undefined, 'not-done'));
  }

  #fail(error: ZabError): void {
    this.#end();
    this.#result.reject(error);
  }

  #end(): void {
    unlistenToAbort(this.#parts.signal, this);
    this.#servers.stop();
    this.#timer.clear();
    this.#query?.end();
  }

  #queryNext(): void {
    this.#servers.next(QUERY_TIMEOUT, (server) => {
      if (server === null) return this.#endRound();
      const query = new MemberQuery(this.#queryParts, server, (result) => {
        this.#timer.clear();
        if ('reason' in result) this.#failed(server, result);
        else this.#onResponse(server, result);
      });
      this.#query = query;
      this.#timer.set(QUERY_TIMEOUT, () => query.timeOut());
    });
  }

  #onResponse(server: ServerEndpoint, { config, extension }: Notification): void {
    const servers = serversIn(config ?? '');
    if (servers === null) return this.#failed(server, { reason: 'its configuration cannot be read' });
    this.#end();
    this.#result.resolve({ version: versionOf(config ?? '') ?? ZXID_NONE, servers, ensembleId: extension?.ensemble });
  }

  #failed(server: ServerEndpoint, failure: QueryFailure): void {
    server.failure = failure.reason;
    server.fault = failure.fault;
    const sole = this.#sole;
    this.#hasQueriedSelf ||= server.port === sole?.server.electionPort && sole.addresses.includes(server.address);
    this.#failures.push(failure);
    if (this.#servers.isRoundOver) this.#endRound();
    else this.#queryNext();
  }

  #endRound(): void {
    const failures = this.#failures;
    this.#failures = [];
    const { fault, failure } = this.#servers;
    // A server that is starting or stopping looks like a port without TLS.
    if (fault !== undefined && fault !== 'TLS_PLAIN_PORT')
      return this.#fail(new TlsError(fault, `cannot join the ensemble: ${failure}`));
    if (failures.length > 0 && failures.every(({ rejected }) => rejected === 'login')) {
      return this.#fail(new ZabError('AUTH_FAILED', `AUTH_FAILED: cannot join the ensemble: ${failure}`));
    }
    const isRejected = failures.some(({ rejected }) => rejected !== undefined);
    if (this.#sole !== undefined && this.#hasQueriedSelf && !isRejected) {
      this.#end();
      return this.#result.resolve({ version: ZXID_NONE, servers: [this.#sole.server] });
    }
    // Before the report, because a logger might abort the search.
    this.#timer.set(ROUND_DELAY, () => this.#queryNext());
    this.#report(`no member of the ensemble responded: ${failure}`, isRejected);
  }

  /** A rejection needs an operator's attention, so an earlier log line does not suppress it. */
  #report(text: string, isRejected: boolean): void {
    const { clock, logger } = this.#parts;
    if (this.#logThrottle.admits(isRejected ? 'rejected' : 'unreachable', clock.now())) logger('warn', text);
  }
}
