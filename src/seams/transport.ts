import type { ElectionMessage, QuorumMessage } from '../zab/messages.ts';
import type { Clock } from './clock.ts';
import type { Logger } from './logger.ts';

/** Where a server of the ensemble listens. */
export interface ServerAddress {
  /** 0 to 4294967295 */
  readonly id: number;
  /** A host name or an IP address. */
  readonly host: string;
  readonly quorumPort: number;
  readonly electionPort: number;
}

/**
 * An ordered, reliable stream of quorum messages between a learner and a leader, until it breaks. The break is a
 * protocol event: messages in flight are lost, and nothing is ever resent on another link.
 */
export interface QuorumLink {
  /** The peer's address, for logs. Never empty, even if the link could not be established. */
  readonly remote: string;
  /**
   * Queues a message, even before the link is established and inside `incoming`. Everything queued in one turn is sent
   * in one write, at the end of that turn or a few turns later. A message that `isUrgent` should not wait for that,
   * because a caller awaits it or no other is expected. Never blocks or throws; does nothing after the link has closed.
   * The message and everything it refers to must not be changed afterwards. The transport must not change them either,
   * because other links and the log share them.
   */
  send(message: QuorumMessage, isUrgent?: boolean): void;
  /**
   * Bytes queued but not yet accepted by the network: the memory that a slow reader costs. It can be an estimate, but
   * it counts a message from `send` on, also before the link is established.
   */
  readonly buffered: number;
  /**
   * The bytes of all messages so far: counted from `send` on, and as they arrive, even if a message is incomplete. Once
   * everything has arrived, `bytesReceived` equals the peer's `bytesSent`. With both counts and `leaderTimeout`, a link
   * that delivers nothing is replaced after that timeout, and otherwise after `syncLimit` ticks. Until the link is
   * established, `bytesReceived` can show the progress of a handshake instead, and then begins again at 0.
   */
  readonly bytesSent?: number;
  readonly bytesReceived?: number;
  /**
   * Closes immediately; queued messages can be lost. The handler is not called again, not even `closed`. The peer
   * receives a prefix of the messages, then `closed`. Idempotent.
   */
  close(reason: string): void;
}

/**
 * The events of a link. None is delivered synchronously from a call to any link or transport. Those can all be called
 * from inside these handlers, including `close`.
 */
export interface QuorumLinkHandler {
  /**
   * One or more messages, in the order sent. One call holds all messages that one chunk of bytes completed; the array
   * is reused after the call. A message arrives unchanged, except that a request can have its `body` instead of its
   * `record`, and a snapshot's znodes can be batched differently. A custom encoding must carry every field, including
   * `extension`, without which identities and histories are not compared. `zab-ensemble/wire` has the standard codecs.
   * The receiver keeps the messages, so they and their payloads are never reused or changed after delivery.
   */
  messages(batch: readonly QuorumMessage[]): void;
  /**
   * The network has accepted everything that was queued (`buffered` is 0). It follows every `send`, once for any number
   * of them, even if the network accepted the bytes immediately. It is not called if nothing was sent since the last
   * call.
   */
  drained(): void;
  /**
   * The link was closed by the peer, an error or invalid input. Called exactly once and last; not called after a local
   * `close`. `reason` is never empty.
   *
   * @param code - A transport can pass it after invalid input, so that the replica warns.
   */
  closed(reason: string, code?: 'bad-input'): void;
}

/**
 * The events that a transport reports to the node that opened it. None is delivered synchronously from a call to any
 * link or transport, and none after the transport's `close`.
 */
export interface TransportHandler {
  /**
   * A learner has connected to the quorum port. Returns the handler of the new link, which can already be used and
   * closed.
   */
  incoming(link: QuorumLink): QuorumLinkHandler;
  /** An election message from another server of the ensemble. Messages on one link arrive in the order sent. */
  election(from: number, message: ElectionMessage): void;
  /**
   * The election link to `peer` has come up or gone down (or a connection attempt has failed), consistent with
   * `electionLinkUp` at this moment. Both ends report a link, whichever of them connected. The same state can be
   * reported repeatedly.
   */
  electionLink(peer: number, up: boolean): void;
}

/** What a replica passes to {@link Transport.open}. */
export interface TransportOptions {
  readonly self: ServerAddress;
  /** All servers of the ensemble, including this one. */
  readonly servers: readonly ServerAddress[];
  readonly clock: Clock;
  readonly logger: Logger;
  /**
   * The ensemble's election algorithm. A transport that encodes messages needs it, because a 28-byte body has a
   * different meaning in each.
   */
  readonly election: 'fast' | 'basic';
  /** The timeout of a connection attempt, in ms, for quorum and election links. An unanswered attempt then fails. */
  readonly connectTimeout: number;
  /**
   * Whether election messages are also exchanged with servers that are not in `servers` and have connected to this one.
   * This lets a server that is joining, or has been removed, find the ensemble.
   * @default false
   */
  readonly acceptsOthers?: boolean | undefined;
  /**
   * How many times it tries to listen on a port that is in use, or under a name that does not resolve yet. The attempts
   * are one second apart, and 0 means no limit.
   * @default 3
   */
  readonly electionPortBindRetry?: number | undefined;
  /** Aborts an `open` that is waiting for a port or a name. `done` is then called promptly. */
  readonly signal?: AbortSignal | undefined;
  /**
   * The largest packet data that is accepted from a learner, in bytes; for a request, that is its body plus 16. A
   * larger packet closes the link, with `closed` on both sides, after the messages before it were delivered. A leader's
   * packets are not limited by it, and can be as large as the largest transaction.
   */
  readonly maxPacket: number;
}

/** A transport that is listening. */
export interface OpenTransport {
  /**
   * Sends an election message to `peer`, connecting first if needed. At most one message per peer is queued, and a
   * newer one replaces it. A message can be lost with its link. When a link comes up and nothing is queued, the last
   * message to that peer is resent. Once a link has been needed, it is retried until it is established, and
   * re-established when it breaks. For this server's own id, and for an id outside the ensemble that has not connected
   * (see `acceptsOthers`), nothing is sent or reported.
   */
  sendElection(peer: number, message: ElectionMessage): void;
  /** Whether an election link to `peer` is up right now. False from the call of `close` on. */
  electionLinkUp(peer: number): boolean;
  /**
   * Immediately tries to connect to every peer without an election link, even if nothing was sent to it yet. Links that
   * are up are not affected.
   *
   * @param only the peers that are needed, if not all are. A transport can ignore it.
   */
  reconnectElection(only?: readonly number[]): void;
  /**
   * The election link to `peer` leads to a server of another ensemble. If it breaks, it should be re-established only
   * after a backoff, because each new link displaces that of a real member with the same id.
   */
  backOffElection?(peer: number): void;
  /**
   * The election link to `peer` has gone silent. It should be closed and re-established, like one that has broken. Does
   * nothing if there is no link.
   */
  dropElection?(peer: number): void;
  /**
   * Connects to the quorum port of `peer`; messages sent before the connection is established are queued. A connection
   * failure is reported through `closed`, as is an id that is not in the ensemble. Every call creates a separate link,
   * which the peer gets through `incoming` even if nothing is sent.
   */
  dial(peer: number, handler: QuorumLinkHandler): QuorumLink;
  /**
   * Updates the ensemble's servers or addresses, and enables `acceptsOthers`. All links stay open, even to servers that
   * have left. If a port of `self` has changed, the new one is opened before the old one closes. Without this method, a
   * node closes and reopens the transport.
   */
  setServers?(servers: readonly ServerAddress[], self: ServerAddress): void;
  /**
   * Stops listening and closes every link without notifying their handlers. `done` is called once, never synchronously,
   * when the ports are free and no handle is left. From then on no call has any effect, and `dial` returns an already
   * closed link. Each further `close` has its own `done` called. The peers see their links break.
   */
  close(done: () => void): void;
}

/**
 * Opens ports or joins a network for one server. A transport object can be reopened after it is closed. Test an
 * implementation with `transportConformance` from `zab-ensemble/testing`.
 */
export interface Transport {
  /**
   * Starts listening. `done` is called exactly once, never synchronously: with the open transport, or with an error,
   * in which case nothing stays open. It fails if another transport is open at the same address, and leaves that one
   * working. The handler can be called from `done` on, not before.
   */
  open(
    options: TransportOptions,
    handler: TransportHandler,
    done: (error: Error | null, open?: OpenTransport) => void,
  ): void;
}
