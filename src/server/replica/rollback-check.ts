import type Long from 'long';
import type { ZnodeRecord } from '../../base/model/records.ts';
import { compareZxid, formatZxid } from '../../base/model/zxid.ts';
import { CONFIG_PATH, outer } from '../../tree/paths.ts';
import { MZXID, PZXID, zxidAt } from '../../tree/store/row.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import { restorePoint } from '../../tree/tree-diff.ts';

/**
 * Finds a committed write of this server that a leader's snapshot lacks. It needs no log, which the leader might have
 * purged: within one history, the zxids in the stat of a path never decrease.
 */
export class RollbackCheck {
  readonly #table: ZnodeTree['table'];
  readonly #committed: Long;
  #missing: string | undefined;
  #isRestored = false;

  /** The snapshot must include the changes of `own` up to `committed`. */
  constructor(own: ZnodeTree, committed: Long) {
    this.#table = own.table;
    this.#committed = committed;
  }

  /** Names such a write, once all znodes are compared. A later restore has dropped it on purpose. */
  get missing(): string | undefined {
    return this.#isRestored ? undefined : this.#missing;
  }

  compare(znodes: readonly ZnodeRecord[]): void {
    for (const { path, mzxid, pzxid } of znodes) {
      if (path === CONFIG_PATH) this.#isRestored = compareZxid(pzxid, restorePoint(this.#table)) > 0;
      // Each server updates some of these znodes by itself.
      if (this.#missing !== undefined || path === '/zookeeper' || path.startsWith('/zookeeper/')) continue;
      const slot = this.#table.find(path);
      if (slot === 0) continue;
      const words = this.#table.words(slot);
      const lost = this.#lost(zxidAt(words, MZXID), mzxid) ?? this.#lost(zxidAt(words, PZXID), pzxid);
      if (lost !== undefined) this.#missing = `the change ${formatZxid(lost)} of ${outer(path)}`;
    }
  }

  #lost(own: Long, received: Long): Long | undefined {
    return compareZxid(received, own) < 0 && compareZxid(own, this.#committed) <= 0 ? own : undefined;
  }
}
