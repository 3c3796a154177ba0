import type Long from 'long';
import { compareZxid, counterOf, parseZxidHex, ZXID_NONE, zxidEquals } from '../../base/model/zxid.ts';
import type { LearnerExtension } from '../extension.ts';
import type { History } from '../history.ts';

/**
 * How the leader brings a learner up to `upTo`:
 * - diff: send the entries after `from`, from memory;
 * - disk: the same, but the part up to `memoryFrom` is read from the log first; falls back to snap;
 * - snap: send the entire tree.
 *
 * `from` is the last entry that both have. If the learner has later ones, they were never committed, and it truncates
 * its log first.
 */
export type SyncPlan =
  | { readonly kind: 'diff'; readonly from: Long; readonly upTo: Long }
  | { readonly kind: 'disk'; readonly from: Long; readonly upTo: Long; readonly memoryFrom: Long }
  | { readonly kind: 'snap'; readonly upTo: Long };

/** The entries after `from` up to `upTo`. The learner compares `fingerprint` with that of its own entry at `from`. */
export interface Difference {
  readonly from: Long;
  readonly upTo: Long;
  readonly fingerprint: string | undefined;
}

/**
 * Chooses the synchronisation (docs/internals/protocol/quorum-port.md#choosing-the-synchronisation). `upTo` is the end
 * of the leader's history, `peer` the last zxid in the learner's log.
 *
 * The difference starts at `peer` only if that is a position in the leader's history. Otherwise the learner would keep
 * an entry that no other server has (ZOOKEEPER-1154). It starts no earlier than it must: a learner that truncated a
 * committed entry could lose power before it got that entry again. SNAP is always correct.
 */
export function planSync(history: History, upTo: Long, peer: Long, learner?: LearnerExtension): SyncPlan {
  if (zxidEquals(peer, upTo)) return { kind: 'diff', from: peer, upTo };
  if (compareZxid(peer, upTo) > 0) {
    // Counter 0 is the start of an epoch, not an entry. There is nothing to truncate, and the preceding history might
    // differ.
    if (counterOf(peer) === 0 || zxidEquals(upTo, ZXID_NONE)) return { kind: 'snap', upTo };
    return { kind: 'diff', from: upTo, upTo };
  }
  if (history.knows(peer)) return { kind: 'diff', from: peer, upTo };
  // No log has the start of an epoch, with which a learner asks for a snapshot. For an empty one the log is larger.
  if (counterOf(peer) === 0) return { kind: 'snap', upTo };
  const fork = history.forkOf(peer);
  if (fork !== undefined && !canTruncate(history, fork, learner)) return { kind: 'snap', upTo };
  const from = fork ?? peer;
  if (history.knows(from)) return { kind: 'diff', from, upTo };
  return { kind: 'disk', from, upTo, memoryFrom: history.oldestKnown };
}

/** Whether both can compare their entries at `fork`. ZooKeeper's learners cannot, and get a snapshot as from its leader. */
function canTruncate(history: History, fork: Long, learner: LearnerExtension | undefined): boolean {
  const oldest = parseZxidHex(learner?.oldest ?? '');
  return oldest !== undefined && compareZxid(oldest, fork) <= 0 && history.fingerprintAt(fork) !== undefined;
}
