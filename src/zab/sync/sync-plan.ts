import type Long from 'long';
import { compareZxid, counterOf, ZXID_NONE, zxidEquals } from '../../base/model/zxid.ts';
import type { History } from '../history.ts';

/**
 * How the leader brings a learner up to `upTo`:
 * - diff: send the entries after the learner's last one, from memory;
 * - disk: the same, but the part up to `memoryFrom` is read from the log first; falls back to snap;
 * - trunc: the learner has entries that were never committed, and truncates its log to `upTo`;
 * - snap: send the entire tree.
 */
export type SyncPlan =
  | { readonly kind: 'diff'; readonly upTo: Long }
  | { readonly kind: 'disk'; readonly upTo: Long; readonly memoryFrom: Long }
  | { readonly kind: 'trunc'; readonly upTo: Long }
  | { readonly kind: 'snap'; readonly upTo: Long };

/**
 * Chooses the synchronisation (docs/internals/protocol/quorum-port.md#choosing-the-synchronisation). `upTo` is the end
 * of the leader's history, `peer` the last zxid in the learner's log.
 *
 * DIFF is chosen only if `peer` is a position in the leader's history. Otherwise the learner would keep an entry that
 * no other server has (ZOOKEEPER-1154). TRUNC is correct for a learner that is ahead of the leader: an earlier leader
 * proposed the extra entries and never committed them. SNAP is always correct.
 */
export function planSync(history: History, upTo: Long, peer: Long): SyncPlan {
  if (zxidEquals(peer, upTo)) return { kind: 'diff', upTo };
  if (compareZxid(peer, upTo) > 0) {
    // Counter 0 is the start of an epoch, not an entry. There is nothing to truncate, and the preceding history might
    // differ.
    return counterOf(peer) === 0 || zxidEquals(upTo, ZXID_NONE) ? { kind: 'snap', upTo } : { kind: 'trunc', upTo };
  }
  if (history.knows(peer)) return { kind: 'diff', upTo };
  const oldest = history.oldestKnown;
  // No log has the start of an epoch, with which a learner asks for a snapshot. For an empty one the log is larger.
  if (counterOf(peer) === 0 || compareZxid(peer, oldest) > 0) return { kind: 'snap', upTo };
  return { kind: 'disk', upTo, memoryFrom: oldest };
}
