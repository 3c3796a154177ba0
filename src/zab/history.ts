import type Long from 'long';
import {
  compareZxid,
  copyOfZxid,
  counterOf,
  epochOf,
  followsInHistory,
  formatZxid,
  ZXID_NONE,
  zxidEquals,
} from '../base/model/zxid.ts';
import { assert, InvariantError } from '../base/util/assert.ts';
import { Fifo } from '../base/util/fifo.ts';
import { partitionPoint } from '../base/util/partition-point.ts';
import { THRESHOLDS } from '../base/util/thresholds.ts';
import { fingerprintOf, type LogEntry, memoryOf } from './entry.ts';
import type { EmptyMode } from './extension.ts';
import { LoggedConfigs } from './logged-configs.ts';

/*
 * The history is this server's log and epochs, as the protocol sees them. It performs no I/O: a role that changes the
 * history also requests the matching disk write from the outbox.
 *
 *     only on disk   |   recent   |   tail   |
 *               oldestKnown  lastCommitted  lastLogged
 *
 * *Recent* entries are applied, and are cached so that a learner that lags slightly is served from memory. The *tail*
 * is logged, though perhaps not yet durable, and is not applied. Entries join the tail without gaps and are committed
 * from its front. A recovery applies the whole log, so it leaves the tail empty.
 *
 * The tail outlives a role: its entries stay here and in the log until the next synchronisation keeps or truncates
 * them. If a server applied them, it would show data that the ensemble may have dropped. If it deleted them, it could
 * lose a write that a client saw acknowledged (ZOOKEEPER-2845).
 *
 * `acceptedEpoch` is this server's promise to follow no leader of an earlier epoch. `currentEpoch` is the epoch of the
 * last leader whose history it has adopted. Both change here only after the disk has them. Otherwise a restart could
 * promise the same epoch to a second leader (ZOOKEEPER-2307, ZOOKEEPER-4269).
 */

const MAX_EPOCH_CHANGES = 1000;

/** The entries on both sides of a boundary between epochs. */
interface EpochChange {
  readonly last: Long;
  readonly first: Long;
  /** The fingerprint of `last`. */
  readonly fingerprint: string | undefined;
}

export class History {
  acceptedEpoch = 0;
  currentEpoch = 0;
  lastLogged: Long = ZXID_NONE;
  lastCommitted: Long = ZXID_NONE;
  /** The last zxid that is known to be committed. After a recovery `lastCommitted` is not: it is the end of the log. */
  knownCommitted: Long | undefined;
  /**
   * The latest epoch that a learner had accepted before it connected. The next epoch that this server leads is later,
   * so that learner needs only one election.
   */
  heardEpoch = 0;
  /**
   * Request a snapshot from the next leader, because the last one requested a truncation to a zxid that is not in the
   * log, or sent a DIFF that is too large for the memory.
   */
  wantsSnapshot = false;
  /** How this server takes part in elections while it is {@link empty}. */
  emptyMode: EmptyMode = 'new';
  /** The epoch in which the tree digest differed from the leader's. */
  mismatchEpoch: number | undefined;
  /**
   * The configurations that a recovery or a snapshot has applied without activating them. The tree cannot tell: it has
   * only the last one, and keeps a truncated one until it is reloaded.
   */
  loadedConfigs = new LoggedConfigs();
  readonly tail = new Fifo<LogEntry>();
  /** The memory that the tail takes, in bytes. */
  tailMemory = 0;
  /** Bounded by `recentLimit` and in bytes. The newest entry stays, whatever its size. */
  readonly #recent = new Fifo<LogEntry>();
  #recentBytes = 0;
  /**
   * The zxid just before the first entry of `recent`. A learner at or after it can be served from
   * memory.
   */
  #recentBase: Long = ZXID_NONE;
  /** The entry at `#recentBase` or its fingerprint. A snapshot on disk has neither. */
  #baseEntry: LogEntry | string | undefined;
  /** The epoch boundaries in the history before `recent`. */
  readonly #epochChanges = new Fifo<EpochChange>();
  #promisedEpoch = 0;

  constructor(
    readonly recentLimit: number,
    readonly recentShare = Number.POSITIVE_INFINITY,
  ) {}

  /** Starts from a recovered store whose whole log has been applied. */
  reset(lastZxid: Long, fingerprint?: string): void {
    this.#baseEntry = fingerprint;
    this.knownCommitted = undefined;
    this.#epochChanges.clear();
    this.lastLogged = lastZxid;
    this.lastCommitted = lastZxid;
    this.tail.clear();
    this.tailMemory = 0;
    this.#recent.clear();
    this.#recentBytes = 0;
    this.#recentBase = lastZxid;
  }

  /** Records an entry that recovery has applied. It is cached for learners that lag slightly. */
  recovered(entry: LogEntry): void {
    this.lastLogged = entry.zxid;
    this.lastCommitted = entry.zxid;
    this.#remember(entry);
  }

  /**
   * The highest epoch that this server has accepted or is about to. The write might still be in flight, perhaps for a
   * role that has ended.
   */
  get promisedEpoch(): number {
    return Math.max(this.acceptedEpoch, this.#promisedEpoch);
  }

  promise(epoch: number): void {
    this.#promisedEpoch = epoch;
  }

  /**
   * The epoch whose history this server has: `currentEpoch`, or a later one if the log has an entry from it. A leader
   * sends such an entry only after the entire preceding history. A restart draws the same conclusion.
   */
  get reachedEpoch(): number {
    return Math.max(this.currentEpoch, epochOf(this.lastLogged));
  }

  /** Undefined once this server has synchronised with a leader, or has a transaction other than a restore. */
  get empty(): EmptyMode | undefined {
    if (this.emptyMode === 'restored') return 'restored';
    return this.currentEpoch === 0 && this.lastLogged.isZero() ? this.emptyMode : undefined;
  }

  /** The zxid before `lastLogged`, if it is known. */
  get beforeLast(): Long | undefined {
    if (counterOf(this.lastLogged) > 1) return copyOfZxid(this.lastLogged.sub(1));
    const entries = this.entriesAfter(this.#recentBase, this.lastLogged);
    return entries.length === 0 ? undefined : (entries.at(-2)?.zxid ?? this.#recentBase);
  }

  /** A gap is rejected, both on receive and on append (ZOOKEEPER-2846, ZOOKEEPER-4925). */
  canAppend(entry: LogEntry): boolean {
    return followsInHistory(this.lastLogged, entry.zxid);
  }

  append(entry: LogEntry): void {
    if (!this.canAppend(entry))
      throw new InvariantError(`log gap: ${formatZxid(entry.zxid)} after ${formatZxid(this.lastLogged)}`);
    this.tail.push(entry);
    this.tailMemory += memoryOf(entry);
    this.lastLogged = entry.zxid;
  }

  /** Commits the first entry of the tail and returns it. */
  commitNext(): LogEntry {
    const entry = this.tail.shift();
    assert(entry !== undefined, 'commit without a logged entry');
    this.tailMemory -= memoryOf(entry);
    if (compareZxid(entry.zxid, this.lastCommitted) <= 0) {
      throw new InvariantError(
        `commit out of order: ${formatZxid(entry.zxid)} after ${formatZxid(this.lastCommitted)}`,
      );
    }
    this.lastCommitted = entry.zxid;
    this.knownCommitted = entry.zxid;
    this.#remember(entry);
    return entry;
  }

  /** Drops the tail after `zxid`, which must not precede `lastCommitted`. */
  truncate(zxid: Long): void {
    assert(
      compareZxid(zxid, this.lastCommitted) >= 0,
      `truncation to ${formatZxid(zxid)} would remove applied entries`,
    );
    let keep = 0;
    while (keep < this.tail.length && compareZxid(this.tail.at(keep).zxid, zxid) <= 0) keep++;
    for (let i = keep; i < this.tail.length; i++) this.tailMemory -= memoryOf(this.tail.at(i));
    this.tail.truncate(keep);
    this.lastLogged = keep === 0 ? this.lastCommitted : this.tail.at(keep - 1).zxid;
    assert(zxidEquals(this.lastLogged, zxid), `truncation point ${formatZxid(zxid)} is not in the log`);
  }

  /** The zxid just before the oldest entry that {@link entriesAfter} can return. */
  get oldestKnown(): Long {
    return this.#recentBase;
  }

  /** The oldest entry in memory that has a fingerprint. So has every later one. */
  get oldestVerifiable(): Long | undefined {
    return this.#baseEntry === undefined ? (this.#recent.peek() ?? this.tail.peek())?.zxid : this.#recentBase;
  }

  /** Whether `zxid` is an entry in memory, or the position right before the first one. */
  knows(zxid: Long): boolean {
    return zxidEquals(zxid, this.#recentBase) || this.#find(zxid) !== undefined;
  }

  /** Whether this history is known to have no entry with this zxid. */
  lacks(zxid: Long): boolean {
    return this.forkOf(zxid) !== undefined;
  }

  /** If this history is known to have no entry with this zxid, its last position before it. */
  forkOf(zxid: Long): Long | undefined {
    if (compareZxid(zxid, this.#recentBase) < 0) {
      const change = [...this.#epochChanges].findLast(({ last }) => compareZxid(last, zxid) < 0);
      return change !== undefined && compareZxid(zxid, change.first) < 0 ? change.last : undefined;
    }
    return this.knows(zxid) ? undefined : (this.#lastUpTo(zxid)?.zxid ?? this.#recentBase);
  }

  /** The fingerprint of the entry with this zxid, if it is in memory or has ended an epoch. */
  fingerprintAt(zxid: Long): string | undefined {
    if (compareZxid(zxid, this.#recentBase) < 0)
      return [...this.#epochChanges].find(({ last }) => zxidEquals(last, zxid))?.fingerprint;
    const entry = zxidEquals(zxid, this.#recentBase) ? this.#baseEntry : this.#find(zxid);
    return typeof entry === 'object' ? fingerprintOf(entry) : entry;
  }

  #find(zxid: Long): LogEntry | undefined {
    const entry = this.#lastUpTo(zxid);
    return entry !== undefined && zxidEquals(entry.zxid, zxid) ? entry : undefined;
  }

  #lastUpTo(zxid: Long): LogEntry | undefined {
    for (const list of [this.tail, this.#recent]) {
      const at = firstAfter(list, zxid) - 1;
      if (at >= 0) return list.at(at);
    }
    return undefined;
  }

  /** Entries kept in memory with `after` < zxid <= `upTo`, in order. */
  entriesAfter(after: Long, upTo: Long): LogEntry[] {
    const out: LogEntry[] = [];
    for (const list of [this.#recent, this.tail]) {
      for (let i = firstAfter(list, after); i < list.length; i++) {
        const entry = list.at(i);
        if (compareZxid(entry.zxid, upTo) > 0) return out;
        out.push(entry);
      }
    }
    return out;
  }

  #remember(entry: LogEntry): void {
    this.#recent.push(entry);
    this.#recentBytes += entry.bytes.length;
    if (this.#recent.length > this.recentLimit) this.#forgetOldest();
    const maxBytes = Math.min(THRESHOLDS.commitLogBytes, this.recentShare);
    while (this.#recentBytes > maxBytes && this.#recent.length > 1) this.#forgetOldest();
  }

  #forgetOldest(): void {
    const entry = this.#recent.shift() as LogEntry;
    const last = this.#recentBase;
    this.#recentBytes -= entry.bytes.length;
    if (entry.zxid.high !== last.high)
      this.#epochChanges.push({ last, first: entry.zxid, fingerprint: this.fingerprintAt(last) });
    if (this.#epochChanges.length > MAX_EPOCH_CHANGES) this.#epochChanges.shift();
    this.#baseEntry = entry;
    this.#recentBase = entry.zxid;
  }
}

/** Index of the first entry with a zxid above `zxid`. */
const firstAfter = (list: Fifo<LogEntry>, zxid: Long): number =>
  partitionPoint(list, (entry) => compareZxid(entry.zxid, zxid) <= 0);
