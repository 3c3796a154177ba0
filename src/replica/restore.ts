import type Long from 'long';
import { ZabError } from '../model/errors.ts';
import { epochOf } from '../model/zxid.ts';
import type { ZnodeTree } from '../tree/tree.ts';
import { MAX_EPOCH_JUMP } from '../zab/messages.ts';
import { epochAfterBackup, MAX_RESTORED_EPOCH } from './restored-state.ts';

/** A state from a backup. */
export interface SavedState {
  readonly tree: ZnodeTree;
  /** The highest zxid that occurs in it. */
  readonly highest: Long;
}

/** On success, `zxid` is the zxid of the restore. */
export type RestoreDone = (error: ZabError | null, zxid?: Long) => void;

/**
 * A restore in progress, until a quorum has the restored state or it fails. It outlives this server's roles, because
 * the state is propagated through an election.
 */
export class Restore {
  /** The zxid of the restore, once this server has replaced its own history. */
  zxid: Long | null = null;

  constructor(
    readonly state: SavedState,
    readonly end: RestoreDone,
  ) {}

  /** Why it cannot start on a server that would lead in `epoch`; null if it can. */
  refusal(mayReplace: boolean, epoch: number): ZabError | null {
    const last = epochOf(this.state.highest);
    if (epochAfterBackup(this.state.highest) >= Math.min(epoch + MAX_EPOCH_JUMP, MAX_RESTORED_EPOCH)) {
      return new ZabError(
        'BAD_ARGUMENTS',
        `BAD_ARGUMENTS: the state is from epoch ${last}, which the ensemble cannot reach: nothing was restored`,
      );
    }
    if (mayReplace) return null;
    return new ZabError(
      'CONNECTION_LOSS',
      'CONNECTION_LOSS: this server is not the leader, or a reconfiguration is in progress: nothing was restored',
    );
  }

  /** A quorum has adopted the state that this server now serves. */
  established(tree: ZnodeTree): void {
    if (tree === this.state.tree) return this.end(null, this.zxid as Long);
    const text = 'another server became the leader during the restore; check there which state the ensemble has';
    this.end(new ZabError('CONNECTION_LOSS', `CONNECTION_LOSS: ${text}`, 'unknown'));
  }
}
