import type { Clock } from '../../seams/clock.ts';
import {
  type ElectionMessage,
  type LearnerInfoMessage,
  Packet,
  type PingMessage,
  type QuorumMessage,
} from '../../zab/messages.ts';
import type { LinkToken } from '../../zab/outbox.ts';
import type { Peer } from '../../zab/peer.ts';
import { isProgressPing } from '../../zab/sync/progress.ts';
import type { Budget } from './budget.ts';
import type { ExtensionMetrics, ReplicaControl } from './hooks.ts';
import type { LinkRecord, Links } from './links.ts';
import type { Routing } from './transport-manager.ts';

/*
 * A link extension exchanges facts that Zab does not need, such as clocks or the health of a fleet, in the extension
 * fields of messages that the servers send anyway (docs/internals/protocol/extension.md). Such a message is a
 * *carrier*.
 *
 * An extension can add fields, refuse a server and close a link, but it cannot change, delay or reorder a message. It
 * runs in the replica's thread, so a busy application cannot make a healthy server look silent. The driver calls its
 * extensions in the order of their list.
 */

/** A ping, its reply, or the message with which a learner introduces itself. */
export type Carrier = PingMessage | LearnerInfoMessage;

/** A progress ping is no carrier, because it shows only that a synchronisation continues. */
export const isCarrier = (message: QuorumMessage): message is Carrier =>
  message.type === Packet.PING
    ? !isProgressPing(message)
    : message.type === Packet.FOLLOWERINFO || message.type === Packet.OBSERVERINFO;

export type LinkEnd = 'this end' | 'other end';

/** The events of the driver that an extension receives. */
export interface LinkExtension {
  /** Whether to treat a server as unreachable: its votes are ignored, and it cannot introduce itself as a learner. */
  refuses?(serverId: number): boolean;
  /** Returns the fields to add to an outgoing message. */
  sending(record: LinkRecord, message: Carrier): object | undefined;
  /** A message has arrived, and the protocol gets it next. The wire has checked only the fields of the protocol. */
  received(record: LinkRecord, message: Carrier): void;
  /** A link has closed, and its record is gone. If the other end closed it, the protocol has not been told yet. */
  closed(link: LinkToken, by: LinkEnd): void;
  /** The replica's timer has fired, as it does for each heartbeat. The protocol's step follows. */
  tick?(): void;
  /** Called twice per `tickTime` inside a step, so it can write to the outbox. */
  maintain?(): void;
  /** A message has arrived on the election port. */
  election?(from: number, message: ElectionMessage): void;
  servingChanged?(serving: boolean): void;
  /** {@link ExtensionHost.capacity} has been measured again. */
  capacityMeasured?(): void;
  /** What to add to the replica's metrics and report. */
  metrics?(): ExtensionMetrics;
}

/** The parts of the driver that an extension can use. */
export interface ExtensionHost {
  readonly peer: Peer;
  readonly links: Links;
  readonly clock: Clock;
  /** The state that the node has been told of, which follows that of `peer` at the end of each drain. */
  readonly published: Pick<ReplicaControl, 'role' | 'serving' | 'tree'>;
  /** The protocol's time. */
  now(): number;
  /** Runs a step of the protocol, and executes its effects. */
  step(input: (peer: Peer) => void): void;
  /** Closes a link whose message, which the extension is receiving, is malformed. */
  reject(link: LinkToken, problem: string): void;
  warn(text: string): void;
  /** When the oldest write began that this server's disk has not completed; Infinity if there is none. */
  writingSince(): number;
  /** The size of the tree that this server can hold. */
  capacity(): Budget;
  /** The size of the tree that this server accepts. */
  budget(): Budget;
  /**
   * Lowers the budget to what the fleet can hold. From then on this server's own disk counts only through that value.
   * `isVoter`: whether its memory counts for the fleet.
   */
  limitBudget(budget: Budget, isVoter: boolean): void;
  /** States whether this server id has never served, so that an empty history cannot mean lost writes. */
  setNew(isNew: boolean): void;
  /** Adds messages from other ensembles that did not reach the replica to the metric `foreignRefusals`. */
  countForeign(messages: number): void;
  /** Connects with these credentials and addresses from now on. */
  route(routing: Routing): void;
}
