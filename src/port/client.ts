import type Long from 'long';
import type { Id, Request, Txn } from '../model/records.ts';
import type { Clock } from '../seams/clock.ts';
import type { Authentication } from '../session/authentication.ts';
import type { TxnResult } from '../tree/tree.ts';
import type { ConnectRequest } from '../wire/client-connect.ts';
import type { ReadRequest, SetWatchesRequest } from '../wire/client-requests.ts';
import type { JuteReader, JuteWriter } from '../wire/jute.ts';
import type { OutputPool } from './output.ts';
import type { RequestRoom } from './request-room.ts';
import type { ConnectionStats, PortStats } from './stats.ts';
import type { Turn } from './turn.ts';

/**
 * The interfaces between a client's connection and the rest of the port. The connection knows
 * frames and the order of its replies; the port's sessions, reads and watches know the replica.
 */

/**
 * `opening`: the leader has been asked for the session. `ending`: the last bytes have not left yet.
 */
export type ClientState = 'new' | 'opening' | 'open' | 'ending' | 'closed';

/** One client's connection, as the port's sessions, reads and watches see it. */
export interface Client {
  /** Address and port. */
  readonly remote: string;
  readonly state: ClientState;
  /** Zero before it has a session. */
  readonly sessionId: Long;
  /** The session's timeout, as granted, ms. */
  readonly timeout: number;
  /** The identities that the client's next requests have. */
  readonly auth: readonly Id[];
  /** When the bytes that are being read have arrived, monotonic ms. */
  readonly since: number;
  /** The first frame, until it is answered. */
  readonly wanted: ConnectRequest | null;
  readonly stats: ConnectionStats;
  /** Whether the client has sent anything since the last call. */
  takeHeard(): boolean;
  /** Answers the first frame: the session belongs to this connection. */
  open(sessionId: Long, timeout: number, password: Uint8Array): void;
  /** Answers the first frame: the session does not exist. `reason` is for the log. */
  refuse(reason: string): void;
  /** Continues to read after {@link RequestRoom.wait}. */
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
  /** Sends an event. `zxid` is that of the change, and null if the watch missed it. */
  event(type: number, path: string, zxid: Long | null): void;
  /** Sends the text that answers a four-letter word, and ends the connection. */
  answerText(bytes: Uint8Array): void;
  /**
   * Closes the connection at once. `reason` is for the log, and empty if the client has left by
   * itself.
   */
  close(reason: string): void;
}

/** Opens sessions and hands requests to the leader. */
export interface SessionService {
  /** True while there is no quorum. Only reads are served then. */
  readonly readOnly: boolean;
  /** The last zxid that has been applied. */
  readonly lastZxid: Long;
  /**
   * Takes the first frame. It ends in the client's `open` or `refuse`, or in a closed connection.
   */
  connect(client: Client, request: ConnectRequest): void;
  /**
   * Hands a checked write to the leader. Null if the server does not serve. `body` is valid only
   * during the call.
   */
  write(client: Client, xid: number, op: number, body: JuteReader): Request | null;
  sync(client: Client, xid: number, path: string): Request | null;
}

/** Answers reads and keeps watches. */
export interface ReadService {
  /** Writes the body of the reply. If it returns an error the caller discards what was written. */
  answer(client: Client, record: ReadRequest, auth: readonly Id[], w: JuteWriter): number;
  /** Registers watches again, and sends the events that they have missed. */
  restoreWatches(client: Client, record: SetWatchesRequest): void;
}

/** What the port gives to each of its connections. */
export interface ConnectionHost {
  readonly clock: Clock;
  readonly turn: Turn;
  readonly pool: OutputPool;
  readonly room: RequestRoom;
  readonly stats: PortStats;
  readonly sessions: SessionService;
  readonly reads: ReadService;
  /** The longest frame that is accepted (jute.maxbuffer), bytes. */
  readonly maxFrame: number;
  /** Answers a four-letter word. Ends in the client's `answerText`. */
  answerWord(client: Client, word: string): void;
  readonly authentication: Authentication;
  /** Whether a client that could not log in by SASL may go on. */
  readonly allowsFailedLogins: boolean;
  log(level: 'info' | 'warn', text: string): void;
  /** Called once, when the connection has ended. */
  over(client: Client, reason: string): void;
}
