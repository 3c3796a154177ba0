import type Long from 'long';
import type { Request } from '../base/model/records.ts';
import type { LogEntry } from './entry.ts';
import type { ElectionMessage, QuorumMessage } from './messages.ts';

/*
 * The outbox collects the effects of protocol steps: disk writes, messages, committed entries and rarer *actions*.
 * Roles only write here, and the driver (server/replica/replica.ts) executes the effects after the step. The protocol
 * therefore performs no I/O, and a test can call a step and inspect its effects.
 *
 * The outbox also expresses the rule "durable before acknowledged". Every disk write gets the next *sequence number*,
 * which is local to this server and unrelated to zxids. `sendDurable` ties a message to the numbers issued so far, and
 * the driver holds the message until all those writes are durable:
 *
 *     out.append(entry)             write 7
 *     out.sendDurable(link, ack)    leaves when writes 1 to 7 are durable
 *     out.send(link, ping)          leaves at once, and can overtake the ACK
 *
 * A role must therefore request a write before the message that vouches for it. With the first two lines swapped, the
 * ACK would wait only for write 6, and the leader could commit an entry that a power failure then erases from a
 * majority of the disks.
 */

/** A quorum link as the protocol sees it: a token to use in effects, with its traffic if the transport counts it. */
export interface LinkToken {
  readonly bytesSent?: number;
  readonly bytesReceived?: number;
}

/** Asks for the part of the log that a learner lacks. */
export interface ReadLog {
  readonly kind: 'readLog';
  readonly link: LinkToken;
  readonly after: Long;
  readonly upTo: Long;
  /** How the last transfer to this learner was attempted, if it did not complete. */
  readonly failed: 'log' | 'log twice' | 'snapshot' | undefined;
}

export type PersistOp =
  | { readonly kind: 'append'; readonly entries: LogEntry[]; seq: number }
  | { readonly kind: 'truncate'; readonly zxid: Long; readonly reload: boolean; readonly seq: number }
  | { readonly kind: 'acceptedEpoch' | 'currentEpoch'; readonly epoch: number; readonly seq: number }
  | { readonly kind: 'identity'; readonly text: string; readonly seq: number }
  | { readonly kind: 'installSnapshot'; readonly seq: number };

/** Infrequent effects. They are executed in order, after the sends. */
export type Action =
  | { readonly kind: 'dial'; readonly peer: number }
  | { readonly kind: 'closeLink'; readonly link: LinkToken; readonly reason: string; readonly level: 'debug' | 'info' }
  | { readonly kind: 'election'; readonly peer: number; readonly message: ElectionMessage }
  | { readonly kind: 'reconnectElection'; readonly only?: readonly number[] }
  /** The election link to this server has gone silent, and must be replaced. */
  | { readonly kind: 'dropElection'; readonly peer: number }
  | { readonly kind: 'streamSnapshot'; readonly link: LinkToken }
  /** Work for this link resumes in a later turn of the event loop, when the link has capacity. */
  | { readonly kind: 'nextSlice'; readonly link: LinkToken }
  /** A learner is synchronised from the log. Used only for metrics. */
  | { readonly kind: 'sentDiff' }
  | ReadLog
  | { readonly kind: 'synced'; readonly request: Request }
  | { readonly kind: 'revalidated'; readonly sessionId: Long; readonly valid: boolean }
  /** This server's configuration text has changed (see EnsembleConfig). */
  | { readonly kind: 'configChanged' }
  /** The current or pending members have changed, and the transport must be updated. */
  | { readonly kind: 'serversChanged' }
  /** The other end of this election link belongs to another ensemble. */
  | { readonly kind: 'backOffElection'; readonly peer: number }
  /** The identity of the ensemble is committed. */
  | { readonly kind: 'identified'; readonly ensembleId: string }
  /** Another server was refused because of its data. */
  | { readonly kind: 'refused'; readonly code: 'FOREIGN' | 'DIVERGED'; readonly text: string }
  /** A quorum has a different history, so this server must not continue with its own. It stops or repairs itself. */
  | { readonly kind: 'diverged'; readonly text: string; readonly isDispensable: boolean }
  | { readonly kind: 'log'; readonly level: 'info' | 'warn'; readonly text: string };

/** A message that can be sent only when all writes up to `seq` are durable. */
export interface DurableSend {
  readonly seq: number;
  readonly link: LinkToken;
  readonly message: QuorumMessage;
}

export class Outbox {
  /** Sequence number of the last requested disk write. */
  seq = 0;
  readonly persist: PersistOp[] = [];
  readonly sendLinks: LinkToken[] = [];
  readonly sendMessages: QuorumMessage[] = [];
  /** The links whose queued messages answer a request. The caller at the other end is waiting for them. */
  readonly answered: LinkToken[] = [];
  readonly durableSends: DurableSend[] = [];
  readonly committed: LogEntry[] = [];
  readonly actions: Action[] = [];

  /** Whether nothing is left to do. */
  get empty(): boolean {
    return (
      this.persist.length === 0 &&
      this.sendLinks.length === 0 &&
      this.durableSends.length === 0 &&
      this.committed.length === 0 &&
      this.actions.length === 0
    );
  }

  /** Drops everything, because the server has failed. */
  clear(): void {
    for (const list of [
      this.persist,
      this.sendLinks,
      this.sendMessages,
      this.answered,
      this.durableSends,
      this.committed,
      this.actions,
    ])
      list.length = 0;
  }

  append(entry: LogEntry): number {
    const seq = ++this.seq;
    const last = this.persist.length === 0 ? undefined : this.persist[this.persist.length - 1];
    if (last !== undefined && last.kind === 'append') {
      last.entries.push(entry);
      last.seq = seq;
    } else {
      this.persist.push({ kind: 'append', entries: [entry], seq });
    }
    return seq;
  }

  /**
   * `reload`: the tree has applied entries that are being truncated, so it must be reloaded from disk. The link's next
   * messages wait for that.
   */
  truncate(zxid: Long, reload: boolean): void {
    this.persist.push({ kind: 'truncate', zxid, reload, seq: ++this.seq });
  }

  setAcceptedEpoch(epoch: number): void {
    this.persist.push({ kind: 'acceptedEpoch', epoch, seq: ++this.seq });
  }

  setCurrentEpoch(epoch: number): number {
    this.persist.push({ kind: 'currentEpoch', epoch, seq: ++this.seq });
    return this.seq;
  }

  keepIdentity(text: string): void {
    this.persist.push({ kind: 'identity', text, seq: ++this.seq });
  }

  /** Replaces the entire durable history with the last received snapshot, including the entries applied to it. */
  installSnapshot(): void {
    this.persist.push({ kind: 'installSnapshot', seq: ++this.seq });
  }

  send(link: LinkToken, message: QuorumMessage): void {
    this.sendLinks.push(link);
    this.sendMessages.push(message);
  }

  answer(link: LinkToken): void {
    if (!this.answered.includes(link)) this.answered.push(link);
  }

  /** Sends after every write requested so far is durable. These messages keep their relative order. */
  sendDurable(link: LinkToken, message: QuorumMessage): void {
    this.durableSends.push({ seq: this.seq, link, message });
  }

  /** Like {@link sendDurable}, but drops `implied` if that is the last such message and was queued in this step. */
  supersedeDurable(link: LinkToken, message: QuorumMessage, implied: QuorumMessage | null): void {
    const sends = this.durableSends;
    if (sends.length > 0 && sends[sends.length - 1].message === implied) sends.pop();
    this.sendDurable(link, message);
  }

  commit(entry: LogEntry): void {
    this.committed.push(entry);
  }

  act(action: Action): void {
    this.actions.push(action);
  }

  log(level: 'info' | 'warn', text: string): void {
    this.actions.push({ kind: 'log', level, text });
  }

  /** `level` is the log level at which the closure is reported. */
  closeLink(link: LinkToken, reason: string, level: 'debug' | 'info' = 'info'): void {
    this.actions.push({ kind: 'closeLink', link, reason, level });
  }
}
