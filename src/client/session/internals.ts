import type Long from 'long';
import type { EnsembleNode } from '../../api/node.ts';
import type { Watcher } from '../../api/watches.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { MemoryAccount } from '../../base/util/memory-account.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';
import type { Random } from '../../seams/random.ts';
import type { ZnodeMode } from '../../tree/create-mode.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import type { Contact } from './contact.ts';
import type { Drain } from './drain.ts';
import type { LeaseTerms } from './lease-terms.ts';
import type { FeedListener, SubtreeFeed } from './subtree-feed.ts';
import type { ReadMessages } from './topic-messages.ts';
import type { Feed } from './watches.ts';

/** The key under which a session exposes its non-public state to the recipes. */
export const INTERNALS: unique symbol = Symbol('zab-ensemble.session-internals');

/** A map for which the grants of its session wait. */
export interface CatchUp {
  readonly path: string;
  /** Whether changes arrive, but it finds no consistent state. */
  isStalled(): boolean;
  /** Resolves when it shows all that the session has been told. */
  wait(signal: AbortSignal): Promise<void>;
}

export interface SessionInternals {
  /** The clock of the session's timeout, and the default of its recipes. */
  readonly clock: Clock;
  readonly random: Random;
  /** Aborted when `close()` is called, which is before any other client can see its effect. */
  readonly closing: AbortSignal;
  /** Why the session has ended, unless the application has closed or detached it. */
  loss(): Error | undefined;
  /** Aborted with the error of a replica that has failed, after its last event. Only a node has it. */
  readonly failure?: AbortSignal;
  /** Whether calls wait while the session is suspended (`transparentFailover`). */
  readonly retainsCalls?: boolean;
  /** Ends the recipes on this session when its node shuts down. A network session has none. */
  readonly drain?: Drain;
  readonly lease: LeaseTerms;
  /** The contact of the session's replica with its leader. A node has one too, and a network session has none. */
  readonly contact?: Contact;
  /** The memory account of the session's node. A session of `connect` has its own. */
  readonly account?: MemoryAccount;
  /** Undefined for a kept session that has no session now, unless it is that of a node. */
  readonly maxRequestBytes: number | undefined;
  /** The age of what the session reads and watches, in ms. */
  staleness(): number;
  /** The last zxid at which the session is known to have been alive. */
  liveZxid(): Long;
  /** Whether new holds must wait for the holders from before a restore or a forced membership. */
  isEmbargoed(): boolean | Promise<boolean>;
  /** The zxid of the ensemble's last restore, or 0. A restore ends every session, so it is constant for this one. */
  lastRestore(): Long | Promise<Long>;
  /** Whether a znode exists now, in the replica of this process. A network session has none. */
  readonly hasZnode?: (path: string) => boolean;
  /** Like {@link hasZnode}, with the znode. Undefined if it is missing, or the session may not read it. */
  readonly peek?: (path: string) => ZnodeData | undefined;
  /** Only `node.session` and the sessions of `openSession` have it. */
  readonly readMessages?: ReadMessages;
  /** Rejects with NO_NODE on Apache ZooKeeper. */
  readMode(path: string): Promise<ZnodeMode>;
  /** Whether an earlier handle has had the session. */
  readonly isResumed?: boolean;
  /** A recursive watch with a {@link Feed}. Only a node has it. */
  readonly follow?: (path: string, listener: Watcher, feed: Feed | undefined) => () => void;
  /** The address at which the other instances find this one, as `host:port`. Only the node of a fleet has it. */
  address?: () => string;
  /** Whether its node was stopped. A leader then still answers the calls in flight, but no watch reports them. */
  readonly isStopped?: () => boolean;
  /** The process that has it, as `host:pid`. Undefined with a custom clock, so that a simulation is reproducible. */
  readonly processName?: string;
  /** Undefined for a kept session that has had no session of this library yet. */
  readonly logger?: Logger;
  /** The maps that this session keeps current. */
  readonly catchUps: Set<CatchUp>;
  /** Undefined for an in-process session. */
  openFeed(path: string, listener: FeedListener): SubtreeFeed | undefined;
  /** Admits the requests that `call` makes before it returns up to twice the limits on calls in flight. */
  withReserve<T>(call: () => T): T;
  /**
   * Lets the reads that `call` makes before it returns pass the session's calls in flight, if it is in process and
   * connected. They would otherwise take a round trip in a busy session.
   */
  atOnce<T>(call: () => T): T;
  /** A timeout that no leader undercuts, in ms (docs/internals/protocol/sessions.md#holds). */
  assuredTimeout(): number;
  /** When the session was last suspended, by `clock.now()`. */
  suspendedAt(): number;
  /** Why calls cannot be served now; undefined if no reason is known. */
  unavailableReason(): unknown;
}

/** The key under which `node.session` has its node. It is not in the internals, so that a simulation can wrap it. */
export const OWN_NODE: unique symbol = Symbol('zab-ensemble.own-node');

export const nodeOf = (session: object): EnsembleNode | undefined => Reflect.get(session, OWN_NODE);

/** The key under which a simulated clock learns of the holds of its process. */
export const HOLD_OBSERVER: unique symbol = Symbol('zab-ensemble.hold-observer');

export interface ObservingClock extends Clock {
  /** A hold has started. The returned function is called when it is in doubt or has ended. */
  [HOLD_OBSERVER]?: (sessionId: Long, timeout: number, path: string) => () => void;
}

/** Empty for a session that this library did not create. */
export const internalsOf = (session: object): Partial<SessionInternals> =>
  (session as { readonly [INTERNALS]?: Partial<SessionInternals> })[INTERNALS] ?? noInternals(session);

/** Refuses the session of another copy. Both would count its names from 1, and neither would know the other's jobs. */
function noInternals(session: object): object {
  if (!Object.getOwnPropertySymbols(session).some(({ description }) => description === INTERNALS.description))
    return {};
  throw new ZabError('BAD_OPTIONS', 'the session belongs to another copy of zab-ensemble: install and bundle only one');
}

/** Sees through a proxy, such as a simulation puts around a session. */
export const isSameSession = (a: object, b: object): boolean =>
  (internalsOf(a).closing ?? a) === (internalsOf(b).closing ?? b);
