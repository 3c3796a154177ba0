import type Long from 'long';
import { compareZxid, counterOf, ZXID_NONE, zxidEquals } from '../model/zxid.ts';
import type { History } from './history.ts';

/**
 * How the leader brings a learner to `upTo`:
 * - diff: send what follows the learner's last entry, from memory;
 * - disk: the same, but the part up to `memoryFrom` is read from the log first, and if that fails,
 *   snap;
 * - trunc: the learner has entries that were never committed, and cuts its log to `upTo`;
 * - snap: send the whole tree.
 */
export type SyncPlan =
  | { readonly kind: 'diff'; readonly upTo: Long }
  | { readonly kind: 'disk'; readonly upTo: Long; readonly memoryFrom: Long }
  | { readonly kind: 'trunc'; readonly upTo: Long }
  | { readonly kind: 'snap'; readonly upTo: Long };

/**
 * Chooses the synchronisation (docs/internals/protocol/quorum-port.md#choosing-the-synchronisation). `upTo`
 * is the end of the leader's history, `peer` the last zxid in the learner's log.
 *
 * DIFF is chosen only if `peer` is a position in the leader's history. A learner with anything else
 * would keep an entry that no other server has (ZOOKEEPER-1154). TRUNC is right for a learner
 * beyond the leader's end: an earlier leader proposed its surplus and never committed it. SNAP is
 * always right.
 */
export function planSync(history: History, upTo: Long, peer: Long): SyncPlan {
  if (zxidEquals(peer, upTo)) return { kind: 'diff', upTo };
  if (compareZxid(peer, upTo) > 0) {
    // Counter 0 is no entry but the start of an epoch. There is nothing to cut, and the history
    // before it may differ.
    return counterOf(peer) === 0 || zxidEquals(upTo, ZXID_NONE) ? { kind: 'snap', upTo } : { kind: 'trunc', upTo };
  }
  if (history.knows(peer)) return { kind: 'diff', upTo };
  const oldest = history.oldestKnown;
  // An empty learner gets the tree, because a log read from its beginning is longer.
  if (zxidEquals(peer, ZXID_NONE) || compareZxid(peer, oldest) > 0) return { kind: 'snap', upTo };
  return { kind: 'disk', upTo, memoryFrom: oldest };
}
