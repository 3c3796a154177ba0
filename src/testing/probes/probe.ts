import type Long from 'long';
import type { Role } from '../../api/node.ts';
import type { Txn } from '../../base/model/records.ts';
import { setErrorName } from '../../base/util/error-name.ts';
import type { Recovered } from '../../seams/storage.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import type { LogEntry } from '../../zab/entry.ts';
import type { QuorumMessage } from '../../zab/messages.ts';
import type { WireDeed } from './wire-events.ts';

/**
 * Observes the servers of a simulation. The calls come from the seams around the protocol, inside the acting process,
 * synchronously and in event order. A probe must not change anything. `server` is an id. A server's calls between
 * `booted` and `died` or `stopped` belong to one process.
 */
export interface Probe {
  /** A process has started and will recover from its disk. */
  booted(server: number): void;
  /** The process has crashed. Data that its disk had not made durable may be lost. */
  died(server: number): void;
  /**
   * The node was asked to stop. It reports nothing more to the application, but may still apply
   * what arrives in this turn.
   */
  stopping(server: number): void;
  /** The node has stopped, cleanly or with an error, and has released everything. */
  stopped(server: number, error: Error | null): void;

  /** The storage was opened and read. */
  recovered(server: number, found: Recovered): void;
  /** Entries were passed to the storage to be made durable. */
  appending(server: number, entries: readonly LogEntry[]): void;
  /**
   * The storage was asked to remove everything after `zxid`. Until `truncated`, a crash may leave
   * any part of that.
   */
  truncating(server: number, zxid: Long): void;
  /**
   * The storage was asked to replace its whole history by a snapshot of `zxid`. Until `installed`,
   * a crash leaves either the old history or the snapshot.
   */
  installing(server: number, zxid: Long): void;
  /**
   * The storage has reported that its history up to `zxid` is durable. This call and the next four
   * come before the replica gets that report.
   */
  durable(server: number, zxid: Long): void;
  /** Everything after `zxid` was durably removed. */
  truncated(server: number, zxid: Long): void;
  /** A snapshot has durably replaced the whole history. */
  installed(server: number, zxid: Long): void;
  /** A snapshot of `zxid` was durably written alongside the log. A restart can start from it. */
  saved(server: number, zxid: Long): void;
  /** An epoch was durably replaced. */
  epoch(server: number, which: 'accepted' | 'current', epoch: number): void;
  /** The server adopted this committed configuration and passed it to its storage. */
  agreed(server: number, config: string): void;

  /**
   * A message was sent on a quorum link. `link` is the number of the acting server's end of the
   * link: that of `from` in `sent`, and that of `to` in `received`.
   */
  sent(from: number, to: number, link: number, message: QuorumMessage): void;
  /** The message has reached the other server. */
  received(from: number, to: number, link: number, message: QuorumMessage): void;

  /**
   * The node shows this role. `epoch` is that of the leader with which it serves or last served.
   */
  role(server: number, role: Role, leaderId: number | undefined, epoch: number): void;
  /**
   * The node shows whether it serves. When it starts to serve, `shown` and `role` have been called
   * before.
   */
  serving(server: number, serving: boolean): void;
  /** A committed transaction was applied to the tree that the node shows. */
  applied(server: number, txn: Txn, tree: ZnodeTree): void;
  /**
   * The node shows this tree from this moment: when it first serves, and after a synchronisation
   * has replaced the tree.
   */
  shown(server: number, tree: ZnodeTree): void;

  /** Any other counted event, such as a written snapshot. `server` can also be the id of a client. */
  did(server: number, what: Deed): void;
}

/** The events that {@link Probe.did} reports. */
export type Deed =
  | 'snapshotWritten'
  | 'logReadForLearner'
  | 'logNotReadForLearner'
  | 'electionLinkUp'
  | 'electionLinkDown'
  | 'quorumLinkLost'
  /**
   * A link was closed because of invalid data. This never happens while all servers are correct.
   */
  | 'badInput'
  | WireDeed;

/**
 * A probe that ignores every call. Subclasses override the calls that they need.
 */
export class NoopProbe implements Probe {
  booted(_server: number): void {}
  died(_server: number): void {}
  stopping(_server: number): void {}
  stopped(_server: number, _error: Error | null): void {}
  recovered(_server: number, _found: Recovered): void {}
  appending(_server: number, _entries: readonly LogEntry[]): void {}
  truncating(_server: number, _zxid: Long): void {}
  installing(_server: number, _zxid: Long): void {}
  durable(_server: number, _zxid: Long): void {}
  truncated(_server: number, _zxid: Long): void {}
  installed(_server: number, _zxid: Long): void {}
  saved(_server: number, _zxid: Long): void {}
  epoch(_server: number, _which: 'accepted' | 'current', _epoch: number): void {}
  agreed(_server: number, _config: string): void {}
  sent(_from: number, _to: number, _link: number, _message: QuorumMessage): void {}
  received(_from: number, _to: number, _link: number, _message: QuorumMessage): void {}
  role(_server: number, _role: Role, _leaderId: number | undefined, _epoch: number): void {}
  serving(_server: number, _serving: boolean): void {}
  applied(_server: number, _txn: Txn, _tree: ZnodeTree): void {}
  shown(_server: number, _tree: ZnodeTree): void {}
  did(_server: number, _what: Deed): void {}
}

/** The error for an invariant that a run violated. */
export class Violation extends Error {
  declare readonly name: 'Violation';

  /**
   * @param rule the rule's name, such as `PrefixConsistency`
   * @param what which server or client broke it, and how
   */
  constructor(
    readonly rule: string,
    readonly what: string,
  ) {
    super(`${rule}: ${what}`);
  }
}
setErrorName(Violation, 'Violation');
