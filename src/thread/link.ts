import type Long from 'long';
import type { AuditEntry } from '../api/audit.ts';
import type { Role } from '../api/node.ts';
import type { LogLevel } from '../seams/logger.ts';
import type { Octets } from '../util/bytes.ts';
import type { ConfigServer } from '../zab/ensemble-config.ts';
import type { ErrorRecord } from './error-record.ts';

/**
 * One end of the way between an application and the thread of its replica. Messages arrive
 * complete and in order, never inside a call. A {@link Long} may arrive as a plain object with its
 * fields.
 */
export interface ThreadLink<Out, In> {
  /** The message, and the bytes in it, belong to the other side from now on. */
  post(message: Out): void;
  /** Is called once, at the beginning. */
  listen(received: (message: In) => void): void;
}

/**
 * Packets of the quorum port, as between a leader and its observer, but in pieces that end with a
 * packet. `generation` is that of {@link ServingMessage}.
 */
export interface PacketsMessage {
  readonly kind: 'packets';
  readonly bytes: Uint8Array;
  readonly generation: number;
}

/** The replica begins to serve the application. 0: it ends, and all requests under way are lost. */
export interface ServingMessage {
  readonly kind: 'serving';
  readonly generation: number;
}

/** What the replica tells the application. */
export type ToApplication =
  | PacketsMessage
  | ServingMessage
  | { readonly kind: 'role'; readonly role: Role; readonly leaderId: number | undefined; readonly epoch: number }
  /** A snapshot follows, and whatever there was of an earlier one is void. */
  | { readonly kind: 'treeBegins' }
  /** The tree of the snapshot is complete. */
  | { readonly kind: 'treeIsComplete' }
  /** What the replica has written into the znode of the configuration, without a transaction. */
  | { readonly kind: 'configZnode'; readonly data: Octets; readonly version: Long; readonly time: number }
  | { readonly kind: 'config'; readonly version: Long; readonly servers: readonly ConfigServer[] }
  | { readonly kind: 'identified'; readonly ensembleId: string }
  | { readonly kind: 'dataError'; readonly error: ErrorRecord }
  /** A client of the replica's port has taken the session over. */
  | { readonly kind: 'taken'; readonly sessionId: Long }
  | { readonly kind: 'metrics'; readonly metrics: Readonly<Record<string, number>> }
  | {
      readonly kind: 'log';
      readonly level: LogLevel;
      readonly text: string;
      readonly fields: Readonly<Record<string, unknown>>;
    }
  | { readonly kind: 'audit'; readonly line: string; readonly entry: AuditEntry }
  /** The node of the replica has ended and released everything. */
  | { readonly kind: 'ended'; readonly error: ErrorRecord | null };

/** What the application tells the replica. */
export type ToReplica =
  | PacketsMessage
  | { readonly kind: 'start' }
  | { readonly kind: 'stop' }
  /** So many bytes of packets have been read. */
  | { readonly kind: 'read'; readonly bytes: number }
  /** A line of the log or the audit log has been read. */
  | { readonly kind: 'lineRead' }
  /** The metrics have been read, so the event loop of the application runs. */
  | { readonly kind: 'metricsRead' }
  /** The application holds the session and wants it kept alive; with null it does no more. */
  | { readonly kind: 'holds'; readonly sessionId: Long; readonly timeout: number | null };

/** The application's end. */
export interface ReplicaLink extends ThreadLink<ToReplica, ToApplication> {
  /** `died` is called if the thread ends by itself. */
  listen(received: (message: ToApplication) => void, died?: (error: Error) => void): void;
  /** Ends the thread. Nothing arrives after this call. */
  close(done: () => void): void;
}

/** The replica's end. */
export type ApplicationLink = ThreadLink<ToApplication, ToReplica>;
