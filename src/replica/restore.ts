import type Long from 'long';
import { ZabError } from '../model/errors.ts';
import { epochOf } from '../model/zxid.ts';
import type { ZnodeTree } from '../tree/tree.ts';
import { EPOCH_LEAP } from '../zab/messages.ts';
import { epochAfterBackup, LAST_RESTORED_EPOCH } from './restored-state.ts';

/** A state from a backup. */
export interface SavedState {
  readonly tree: ZnodeTree;
  /** The last zxid that anything in it has. */
  readonly highest: Long;
}

/** `zxid` is that of the change, if there is no error. */
export type RestoreDone = (error: ZabError | null, zxid?: Long) => void;

/**
 * A restore, until a quorum has the restored state or it is known why not. It outlives the roles of
 * this server, because the state is passed on by an election.
 */
export class Restore {
  /** When this server has replaced its own history: the zxid of that change. */
  zxid: Long | null = null;

  constructor(
    readonly state: SavedState,
    readonly end: RestoreDone,
  ) {}

  /** Why it cannot begin on a server that may lead in `epoch`; null if it can. */
  refusal(mayReplace: boolean, epoch: number): ZabError | null {
    const last = epochOf(this.state.highest);
    if (epochAfterBackup(this.state.highest) >= Math.min(epoch + EPOCH_LEAP, LAST_RESTORED_EPOCH)) {
      return new ZabError(
        'BAD_ARGUMENTS',
        `BAD_ARGUMENTS: the state is of epoch ${last}, which the ensemble cannot reach: nothing was restored`,
      );
    }
    if (mayReplace) return null;
    return new ZabError(
      'CONNECTION_LOSS',
      'CONNECTION_LOSS: this server does not lead, or a change of members is under way: nothing was restored',
    );
  }

  /** A quorum stands behind the state that this server shows now. */
  shown(tree: ZnodeTree): void {
    if (tree === this.state.tree) return this.end(null, this.zxid as Long);
    const text = 'another server took the lead during the restore; look there which state the ensemble has';
    this.end(new ZabError('CONNECTION_LOSS', `CONNECTION_LOSS: ${text}`, 'unknown'));
  }
}
