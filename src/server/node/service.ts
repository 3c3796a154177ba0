import type Long from 'long';
import type { EnsembleNode } from '../../api/node.ts';
import type { CallOptions } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import type { Id } from '../../base/model/records.ts';
import type { Access } from '../../client/session/access.ts';
import type { Audit } from '../../client/session/audit.ts';
import type { Authentication } from '../../client/session/authentication.ts';
import type { WatchListing } from '../../client/session/watches.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';
import type { PortView } from '../client-port/port-view.ts';
import type { SavedState } from '../replica/restore.ts';

export type PortName = keyof EnsembleNode['ports'];

/** The fleet of which a node is an instance. */
export interface OwnFleet {
  readonly name: string;
  /** Whether it only rehearses a restore, so that its state must not count as that of the real fleet. */
  readonly isRehearsal: boolean;
}

/** The parts of a node that a {@link Service} can use. */
export interface ServiceHost {
  readonly node: EnsembleNode;
  /** Undefined for a single server and a static member. */
  readonly fleet: OwnFleet | undefined;
  readonly report: PortView;
  readonly access: Access;
  readonly authentication: Authentication;
  /** The four-letter words that are enabled on the client port. */
  readonly fourLetterWords: ReadonlySet<string>;
  /** Null if the audit log is disabled. */
  readonly audit: Audit | null;
  readonly logger: Logger;
  readonly clock: Clock;
  /** All services of the node in this thread. */
  readonly services: readonly Service[];
  /** Whether this server's leader, or as the leader its quorum, has fallen silent. */
  isCutOff(): boolean;
  /** Whether a stop or a shutdown has begun. */
  isStopping(): boolean;
  /** Whether an application in another thread has been unresponsive for longer than `hangTimeout`. */
  isHung(): boolean;
  /** The children of a znode, in no particular order. The tree can change between two steps. */
  eachChild(path: string): Iterable<readonly [name: string, children: number, ctime: number]>;
  /** Whether the application that embeds this server holds the session, also in another thread. */
  isInProcess(sessionId: Long): boolean;
  /** The watches of that application. They are null if its thread does not answer in time. */
  inProcessWatches(): Promise<WatchListing | null>;
  /** Reports the port that the service has opened. */
  listening(name: PortName, port: number): void;
  /** Opens a session of this process whose requests have the rights of `ids`. */
  openSession(ids: readonly Id[], options?: CallOptions): Promise<Session>;
  /**
   * Replaces the state of the whole ensemble, if this server is its leader. Resolves with the zxid of the change once a
   * quorum has it. Rejects with a ZabError that has the outcome.
   */
  restore(state: SavedState): Promise<Long>;
}

/** Runs alongside a replica from start to stop, such as the admin port. */
export interface Service {
  /** Resolves to PORT_UNAVAILABLE if another process has the service's port, and otherwise to null. */
  checkPort?(): Promise<Error | null>;
  /**
   * Must not throw or reject: a server serves its clients even if a service fails. If it returns a promise, the node's
   * start waits for it.
   */
  open(host: ServiceHost): Promise<void> | void;
  /** The node's role, serving state or membership has changed. Called in the replica's turn. */
  changed?(): void;
  /** The application is changing the members, with `reconfigure` or `leave`. */
  reconfiguring?(): void;
  /** Says why the node has no quorum, for the warning about a lasting outage. */
  explainOutage?(): string;
  /** The first step of a shutdown, which starts what must not wait for the application's jobs. */
  shutdownBegun?(): void;
  /**
   * The step of a shutdown after the sessions are closed. It must end at the time `due`, unless the jobs of another
   * server still need this one. The shutdown continues if it fails, or when its time is up and `signal` aborts.
   */
  beforeStop?(signal: AbortSignal, due: number): Promise<unknown> | undefined;
  /** Never rejects. */
  close(): Promise<void>;
}
