import type Long from 'long';
import { ZabError } from '../../base/model/errors.ts';
import { epochOf } from '../../base/model/zxid.ts';
import type { Clock } from '../../seams/clock.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import { MAX_EPOCH_JUMP } from '../../zab/messages.ts';
import type { Peer } from '../../zab/peer.ts';
import { clockEpoch, epochAfterBackup, MAX_RESTORED_EPOCH } from './restored-state.ts';

/** A state from a backup. */
export interface SavedState {
  readonly tree: ZnodeTree;
  /** The highest zxid that occurs in it. */
  readonly highest: Long;
}

/** On success, `zxid` is the zxid of the restore. */
export type RestoreDone = (error: ZabError | null, zxid?: Long) => void;

export interface RestoreHost {
  serving(): boolean;
  tree(): ZnodeTree;
  /** Makes `tree` the one that is served next. */
  stage(tree: ZnodeTree, zxid: Long): void;
  /** Executes the outbox. */
  drain(): void;
  step(input: () => void): void;
}

interface Restore extends SavedState {
  readonly done: RestoreDone;
  /** The zxid of the restore, once this server has replaced its own history. */
  zxid: Long | null;
}

/**
 * Runs one restore at a time, until a quorum has the restored state or it fails. A restore outlives this server's
 * roles, because the state is propagated through an election.
 */
export class Restorer {
  readonly #peer: Peer;
  readonly #clock: Clock;
  readonly #host: RestoreHost;
  #current: Restore | null = null;

  constructor(peer: Peer, clock: Clock, host: RestoreHost) {
    this.#peer = peer;
    this.#clock = clock;
    this.#host = host;
  }

  begin({ tree, highest }: SavedState, done: RestoreDone): void {
    if (this.#current !== null) return done(new ZabError('OVERLOADED', 'OVERLOADED: another restore is in progress'));
    this.#current = { tree, highest, done, zxid: null };
    this.#replaceHistory(this.#current);
  }

  /** Serving resumes: with the restored state, or in an epoch that is high enough for it. */
  servingResumed(): void {
    if (this.#current !== null) this.#clock.defer(() => this.#continue());
  }

  stop(): void {
    this.#end(new ZabError('NODE_STOPPED', 'NODE_STOPPED: the node stopped during the restore', 'unknown'));
  }

  #replaceHistory(restore: Restore): void {
    const peer = this.#peer;
    const { tree, highest } = restore;
    // Earlier proposals come first.
    this.#host.drain();
    const epoch = Math.max(peer.epoch, clockEpoch(this.#clock.wall()));
    const refusal = this.#refusal(highest, epoch);
    if (refusal !== null) return this.#end(refusal);
    peer.history.heardEpoch = Math.max(peer.history.heardEpoch, epoch, epochAfterBackup(highest));
    this.#host.step(() => {
      restore.zxid = peer.replace(highest);
      if (restore.zxid !== null) this.#host.stage(tree, restore.zxid);
    });
  }

  /** Why a restore cannot start on a server that would lead in `epoch`; null if it can. */
  #refusal(highest: Long, epoch: number): ZabError | null {
    if (epochAfterBackup(highest) >= Math.min(epoch + MAX_EPOCH_JUMP, MAX_RESTORED_EPOCH)) {
      return new ZabError(
        'BAD_ARGUMENTS',
        `BAD_ARGUMENTS: the state is from epoch ${epochOf(highest)}, which the ensemble cannot reach: nothing was restored`,
      );
    }
    if (this.#host.serving() && this.#peer.mayReplace) return null;
    return new ZabError(
      'CONNECTION_LOSS',
      'CONNECTION_LOSS: this server is not the leader, or a reconfiguration is in progress: nothing was restored',
    );
  }

  #continue(): void {
    const restore = this.#current;
    if (restore === null) return;
    if (restore.zxid === null) return this.#replaceHistory(restore);
    if (this.#host.tree() === restore.tree) return this.#end(null, restore.zxid);
    const text = 'another server became the leader during the restore; check there which state the ensemble has';
    this.#end(new ZabError('CONNECTION_LOSS', `CONNECTION_LOSS: ${text}`, 'unknown'));
  }

  #end(error: ZabError | null, zxid?: Long): void {
    const restore = this.#current;
    this.#current = null;
    restore?.done(error, zxid);
  }
}
