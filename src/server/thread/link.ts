import type Long from 'long';
import type { AuditEntry } from '../../api/audit.ts';
import type { EnsembleNode, Role } from '../../api/node.ts';
import type { Octets } from '../../base/util/bytes.ts';
import type { WatchListing } from '../../client/session/watches.ts';
import type { LogLevel } from '../../seams/logger.ts';
import type { ConfigServer } from '../../zab/ensemble-config.ts';
import type { Guidance, Verdict } from '../node/guidance.ts';
import type { Budget } from '../replica/budget.ts';
import type { LogBatch, LogQuery } from '../replica/log-batches.ts';
import type { ErrorRecord } from './error-record.ts';

/*
 * The messages between an application and its replica thread. The thread keeps the server in the ensemble while the
 * application's event loop is blocked. The application's end is `RemoteReplica`, which keeps a copy of the tree for
 * synchronous reads. The thread's end is `ReplicaHost`, which sends it a snapshot and then the committed transactions.
 * Requests and transactions travel as encoded *packets*, and everything else as the plain objects below.
 *
 * A *generation* is one uninterrupted period in which the replica serves the application. The two threads learn of its
 * end at different times, so packets carry their generation, and the replica drops requests from an earlier one.
 * Otherwise a write could cross the message that reports it as lost, and be proposed to the next leader, although an
 * earlier write of its session was really lost.
 *
 * The channel has no backpressure of its own, so the application acknowledges packets, log lines and metrics.
 */

/**
 * One end of the channel between an application and its replica thread. Messages arrive intact, in order and
 * asynchronously. A {@link Long} can arrive as a plain object with its fields.
 */
export interface ThreadLink<Out, In> {
  /** Transfers ownership of the message and its bytes to the other side. */
  post(message: Out): void;
  /** Called once, before any message is posted. */
  listen(received: (message: In) => void): void;
}

/**
 * Quorum protocol packets, as between a leader and an observer, in chunks that end on a packet boundary. `generation`
 * is that of {@link ServingMessage}.
 */
export interface PacketsMessage {
  readonly kind: 'packets';
  readonly bytes: Uint8Array;
  readonly generation: number;
}

/**
 * The replica starts serving the application in a new generation. 0 means it stops, and all requests in flight are
 * lost.
 */
export interface ServingMessage {
  readonly kind: 'serving';
  readonly generation: number;
  readonly hasLeases?: boolean;
  readonly staleness?: number;
}

/** Messages from the replica to the application. */
export type ToApplication =
  | PacketsMessage
  | ServingMessage
  | { readonly kind: 'role'; readonly role: Role; readonly leaderId: number | undefined; readonly epoch: number }
  /** A snapshot follows. Any partial earlier snapshot must be discarded. */
  | { readonly kind: 'treeBegins' }
  /** The tree of the snapshot is complete. */
  | { readonly kind: 'treeIsComplete' }
  /** The replica has written the configuration znode without a transaction. */
  | { readonly kind: 'configZnode'; readonly data: Octets; readonly version: Long; readonly time: number }
  | { readonly kind: 'config'; readonly version: Long; readonly servers: readonly ConfigServer[] }
  | { readonly kind: 'identified'; readonly ensembleId: string }
  | { readonly kind: 'ports'; readonly ports: EnsembleNode['ports'] }
  | { readonly kind: 'dataError'; readonly error: ErrorRecord }
  /** A client of the replica's port has taken over the session. */
  | { readonly kind: 'taken'; readonly sessionId: Long }
  /** The response to `readBatch`. */
  | { readonly kind: 'batch'; readonly id: number; readonly error: ErrorRecord | null; readonly batch?: LogBatch }
  | {
      readonly kind: 'metrics';
      readonly metrics: Readonly<Record<string, number>>;
      readonly staleness?: number;
      /** What the start waits for, while the replica does not serve the application. */
      readonly startStep?: string;
      readonly isReadOnly: boolean;
    }
  /** The response to `writeMetrics`. */
  | { readonly kind: 'metricsText'; readonly id: number; readonly result: string | ErrorRecord }
  | { readonly kind: 'listWatches' }
  | { readonly kind: 'budget'; readonly budget: Budget }
  | { readonly kind: 'cutOff'; readonly isCutOff: boolean }
  | { readonly kind: 'paused'; readonly ms: number }
  | { readonly kind: 'verdict'; readonly verdict: Verdict }
  | {
      readonly kind: 'log';
      readonly level: LogLevel;
      readonly text: string;
      readonly fields: Readonly<Record<string, unknown>>;
    }
  | { readonly kind: 'audit'; readonly line: string; readonly entry: AuditEntry }
  /** The replica's node has stopped and released all resources. */
  | { readonly kind: 'ended'; readonly error: ErrorRecord | null };

/** Messages from the application to the replica. */
export type ToReplica =
  | PacketsMessage
  | { readonly kind: 'guide'; readonly guidance: Guidance }
  | { readonly kind: 'readBatch'; readonly id: number; readonly query: LogQuery }
  | { readonly kind: 'writeMetrics'; readonly id: number }
  | { readonly kind: 'start' }
  /** The size of the tree that the application's thread can hold. */
  | { readonly kind: 'canHold'; readonly bytes: number }
  /** The application has begun its shutdown. */
  | { readonly kind: 'shutdownBegun' }
  | { readonly kind: 'stop' }
  /** Acknowledges this many bytes of packets. */
  | { readonly kind: 'read'; readonly bytes: number }
  /** Whether the application reacts to transactions of other sessions, so that none should be held back. */
  | { readonly kind: 'listens'; readonly isListening: boolean }
  /** The response to `listWatches`. */
  | { readonly kind: 'watches'; readonly listing: WatchListing | null }
  /** Acknowledges a log or audit line. */
  | { readonly kind: 'lineRead' }
  /** Acknowledges the metrics, which shows that the application's event loop is running. */
  | { readonly kind: 'metricsRead' }
  /** The application holds the session and wants it kept alive. With null, it no longer does. */
  | { readonly kind: 'holds'; readonly sessionId: Long; readonly timeout: number | null };

/** The application's end. */
export interface ReplicaLink extends ThreadLink<ToReplica, ToApplication> {
  /** `died` is called if the thread exits unexpectedly. */
  listen(received: (message: ToApplication) => void, died?: (error: Error) => void): void;
  /** Ends the thread. Nothing arrives after this call. */
  close(done: () => void): void;
}

/** The replica's end. */
export type ApplicationLink = ThreadLink<ToApplication, ToReplica>;
