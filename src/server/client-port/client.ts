import type Long from 'long';
import type { Id, Request, Txn } from '../../base/model/records.ts';
import type { Authentication } from '../../client/session/authentication.ts';
import type { ConnectRequest } from '../../io/wire/client-connect.ts';
import type { ReadRequest, SetWatchesRequest } from '../../io/wire/client-requests.ts';
import type { FeedRecord } from '../../io/wire/feed.ts';
import type { JuteReader, JuteWriter } from '../../io/wire/jute.ts';
import type { Clock } from '../../seams/clock.ts';
import type { TxnResult } from '../../tree/tree.ts';
import type { ClosureLog } from './closure-log.ts';
import type { LoopTurn } from './loop-turn.ts';
import type { OutputPool } from './output.ts';
import type { RequestLimiter } from './request-limiter.ts';
import type { ConnectionStats, PortStats } from './stats.ts';
import type { TurnAllowance } from './turn-allowance.ts';

/**
 * The interfaces between a client's connection and the rest of the port. The connection knows
 * frames and the order of its replies; the port's sessions, reads and watches know the replica.
 */

/** `opening`: the session has been requested from the leader. `ending`: the last bytes have not been sent yet. */
export type ClientState = 'new' | 'opening' | 'open' | 'ending' | 'closed';

/** The session that a client gets once it is admitted. */
export interface OfferedSession {
  readonly id: Long;
  /** In ms. */
  readonly timeout: number;
  /** False if it is resumed. */
  readonly isNew: boolean;
}

/** One client's connection, as the port's sessions, reads and watches see it. */
export interface Client {
  /** Address and port. */
  readonly remote: string;
  readonly state: ClientState;
  /** Zero before it has a session. */
  readonly sessionId: Long;
  /** The session's timeout, as granted, ms. */
  readonly timeout: number;
  /** The identities that apply to the client's next requests. */
  readonly auth: readonly Id[];
  /** When the bytes that are being read arrived, in monotonic ms. */
  readonly since: number;
  /** The connect request, until it has a response. */
  readonly connectRequest: ConnectRequest | null;
  readonly stats: ConnectionStats;
  /** The number of pending requests. */
  readonly queued: number;
  /** Whether the server has a `clientSecret`, and the client has neither proved it nor authenticated otherwise. */
  readonly isStranger: boolean;
  /** Whether the server has stopped reading from the client for a reason of its own, so that silence says nothing. */
  readonly isHeld: boolean;
  /** Whether the client has sent anything since the last call. */
  takeActivity(): boolean;
  /** Completes the handshake: the session belongs to this connection. */
  open(sessionId: Long, timeout: number, password: Uint8Array): void;
  /**
   * Responds to the handshake of a stranger, which can authenticate only afterwards. The session is neither created nor
   * resumed before it has.
   */
  offer(session: OfferedSession): void;
  /** Rejects the handshake because the session does not exist. `reason` is for the log. */
  refuse(reason: string): void;
  /** Resumes reading after backpressure. */
  resume(): void;
  /** The session's write with this number is about to be applied. */
  applying(cxid: number): void;
  /**
   * A transaction of the session was applied, and its events have been sent. Returns whether it
   * ends the session.
   */
  applied(txn: Txn, result: TxnResult): boolean;
  /** The leader has confirmed a sync. */
  synced(request: Request): void;
  /** Sends an event. `zxid` is that of the change, and null if the watch missed it. That of a feed has a `record`. */
  event(type: number, path: string, zxid: Long | null, record?: FeedRecord): void;
  /** Sends the response to a four-letter word, and closes the connection. */
  respondWithText(bytes: Uint8Array): void;
  /** Closes the connection immediately. `reason` is for the log, and is empty if the client disconnected. */
  close(reason: string): void;
}

/** Opens sessions and forwards requests to the leader. */
export interface SessionService {
  /** True while there is no quorum. Only reads are served then. */
  readonly readOnly: boolean;
  /** The last zxid that has been applied. */
  readonly lastZxid: Long;
  /** Handles the connect request. It results in the client's `open`, `offer` or `refuse`, or in a closed connection. */
  connect(client: Client, request: ConnectRequest): void;
  /**
   * Creates or resumes the session of an admitted client. It results in `open` or `refuse`, or in a closed connection.
   */
  grant(client: Client, session: OfferedSession): void;
  /**
   * Forwards a validated write to the leader. Null if the server is not serving. `body` is valid only during the call.
   */
  write(client: Client, xid: number, op: number, body: JuteReader): Request | null;
  sync(client: Client, xid: number, path: string): Request | null;
}

/** Serves reads and manages watches. */
export interface ReadService {
  /** Writes the body of the reply. If it returns an error the caller discards what was written. */
  answer(client: Client, record: ReadRequest, auth: readonly Id[], w: JuteWriter): number;
  /** What the read would cost now, in time and memory. `leastData` is the least size to assume for a znode's data. */
  weightOf(client: Client, record: ReadRequest, leastData: number): number;
  /** Sends the events that must precede the reply to a getChildren of this path. */
  beforeListing(client: Client, path: string): void;
  /** Registers watches again, and sends the events that they have missed. */
  restoreWatches(client: Client, record: SetWatchesRequest): void;
}

/** What the port gives to each of its connections. */
export interface ConnectionHost {
  readonly clock: Clock;
  readonly turn: LoopTurn;
  readonly allowance: TurnAllowance;
  readonly pool: OutputPool;
  readonly limiter: RequestLimiter;
  readonly stats: PortStats;
  readonly sessions: SessionService;
  readonly reads: ReadService;
  readonly closures: ClosureLog;
  /** The longest frame that is accepted (jute.maxbuffer), bytes. */
  readonly maxFrame: number;
  /** Handles a four-letter word, and passes the response to the client. */
  answerWord(client: Client, word: string): void;
  readonly authentication: Authentication;
  /** Whether a client can continue after its SASL authentication has failed. */
  readonly allowsFailedSasl: boolean;
  log(level: 'info' | 'warn', text: string): void;
  /** Called once, when the connection has ended. */
  connectionClosed(client: Client, reason: string, level: 'info' | 'warn'): void;
}
