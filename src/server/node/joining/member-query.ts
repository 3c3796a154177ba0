import type { ServerSpec } from '../../../api/members.ts';
import type { TlsFault } from '../../../base/model/errors.ts';
import type { ServerEndpoint } from '../../../client/remote/server-list.ts';
import { noSaslResponse, QuorumHandshake } from '../../../io/transport/quorum-handshake.ts';
import type { Dialer } from '../../../io/transport/tcp.ts';
import { headerOf } from '../../../io/transport/tcp-election.ts';
import { ElectionDecoder, encodeElectionMessage } from '../../../io/wire/election.ts';
import { JuteWriter } from '../../../io/wire/jute.ts';
import { startsAuthentication } from '../../../io/wire/quorum-auth.ts';
import type { Random } from '../../../seams/random.ts';
import type { ByteSocket, SocketHandler } from '../../../seams/sockets.ts';
import { NO_VOTE } from '../../../zab/election/vote.ts';
import { configText } from '../../../zab/ensemble-config.ts';
import { type ElectionMessage, type Notification, PeerState } from '../../../zab/messages.ts';

/**
 * A query uses a server id above this one, because a server connects back to peers with a smaller id, and nothing
 * listens here.
 */
export const MIN_QUERY_ID = 0x80000000;

/** Why a query failed. */
export interface QueryFailure {
  readonly reason: string;
  /** Set if the server is running and has rejected the query: `login` if SASL is the certain cause. */
  readonly rejected?: 'login' | 'unexplained';
  readonly fault?: TlsFault;
}

export interface QueryDependencies {
  /** The addresses of this server. */
  readonly self: Omit<ServerSpec, 'id'>;
  readonly dialer: Dialer;
  readonly random: Random;
}

/** Requests the configuration from one server by posing as a server in an election. */
export class MemberQuery implements SocketHandler {
  readonly #self: ServerSpec;
  readonly #dialer: Dialer;
  readonly #socket: ByteSocket;
  readonly #decoder = new ElectionDecoder({ header: false, algorithm: 'fast' });
  readonly #done: (result: Notification | QueryFailure) => void;
  /** The SASL exchange in progress. */
  #sasl: QuorumHandshake | null = null;
  #isOpen = false;
  #isFinished = false;

  constructor(
    { self, dialer, random }: QueryDependencies,
    server: ServerEndpoint,
    done: (result: Notification | QueryFailure) => void,
  ) {
    this.#self = { ...self, id: MIN_QUERY_ID + random.below(0x7fffffff) };
    this.#dialer = dialer;
    this.#done = done;
    this.#socket = dialer.sockets.connect(server.address, server.port, this, server.host);
  }

  /** Closes the connection without a result. */
  end(): void {
    this.#isFinished = true;
    this.#socket.destroy();
  }

  timeOut(): void {
    this.#finish({ reason: this.#sasl === null ? 'no response' : noSaslResponse(this.#dialer.logins) });
  }

  opened(): void {
    this.#isOpen = true;
    this.#socket.write(headerOf(this.#self));
    const { logins } = this.#dialer;
    if (logins === null || logins.login === null) return this.#sendQuery();
    this.#sasl = QuorumHandshake.dial(this.#socket, logins.login, logins.random, (error, rest) => {
      if (error !== null) return this.#finish({ reason: error, rejected: 'login' });
      this.#sasl = null;
      this.#sendQuery();
      this.data(rest);
    });
  }

  #sendQuery(): void {
    const w = new JuteWriter(1024);
    const config = configText([this.#self]);
    encodeElectionMessage(w, {
      kind: 'notification',
      state: PeerState.LOOKING,
      ...NO_VOTE,
      electionEpoch: 1,
      version: 2,
      config,
    });
    this.#socket.write(w.copy());
  }

  data(chunk: Uint8Array): void {
    if (this.#isFinished) return;
    if (this.#sasl !== null) return this.#sasl.data(chunk);
    const messages: ElectionMessage[] = [];
    try {
      this.#decoder.push(chunk, messages);
    } catch (error) {
      if (startsAuthentication(chunk))
        return this.#finish({ reason: 'it requires SASL authentication (option quorumSasl)', rejected: 'login' });
      return this.#finish({ reason: (error as Error).message });
    }
    for (const message of messages) {
      if (message.kind === 'notification' && message.config) return this.#finish(message);
    }
  }

  ended(): void {
    this.#finish(this.#rejection());
  }

  closed(reason: string, fault?: TlsFault): void {
    if (fault !== undefined) this.#finish({ reason, fault, rejected: 'unexplained' });
    else this.#finish(this.#isOpen ? this.#rejection() : { reason });
  }

  /** A server that closes the connection gives no reason, so this lists the possible causes. */
  #rejection(): QueryFailure {
    const failure = this.#sasl?.failure ?? null;
    if (failure !== null) return { reason: failure, rejected: 'login' };
    const causes = [
      this.#socket.isSecure ? "does not accept this server's certificate" : 'requires TLS (option quorumTls)',
    ];
    // Apache ZooKeeper does not indicate that it requires authentication.
    if (!this.#dialer.logins?.login) causes.push('requires SASL authentication (option quorumSasl)');
    causes.push(this.#sasl === null ? 'runs without reconfigEnabled' : 'runs without quorumSasl');
    causes.push('is not an election port');
    return {
      reason: `it closed the connection: it ${causes.join(', or ')}; its log has the cause`,
      rejected: 'unexplained',
    };
  }

  #finish(result: Notification | QueryFailure): void {
    if (this.#isFinished) return;
    this.end();
    this.#done(result);
  }
}
