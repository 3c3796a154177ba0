import type Long from 'long';
import { Err } from '../../base/model/codes.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { Stat } from '../../base/model/records.ts';
import { compareZxid, zxidEquals } from '../../base/model/zxid.ts';
import type { SubtreeFeed } from '../../client/session/subtree-feed.ts';
import { deferOnce } from '../../io/async/defer-once.ts';
import { FeedEvent, type FeedRecord } from '../../io/wire/feed.ts';
import { ZnodeData } from '../../tree/znode-data.ts';
import { SubtreeTracker, type Tracking } from './subtree-tracker.ts';

const isNewer = (a: Stat, b: Stat): boolean => compareZxid(a.mzxid, b.mzxid) > 0 || compareZxid(a.pzxid, b.pzxid) > 0;

/** The time distinguishes the equal zxids of a history that a restore has replaced. */
const hasDataOf = (znode: ZnodeData | undefined, stat: Stat): boolean =>
  znode !== undefined && zxidEquals(znode.stat.mzxid, stat.mzxid) && znode.stat.mtime === stat.mtime;

/**
 * The tracker for a server with feeds. After the scan it takes each transaction from the feed, and reads only
 * a znode that has become readable. The transactions that arrive in one turn of the event loop are shown together, so
 * that slow listeners skip states instead of falling behind.
 */
export class FedTracker extends SubtreeTracker {
  readonly #feed: SubtreeFeed;
  /** The last Stat that the feed has for each outdated znode. A reply that is handled later can be older. */
  readonly #newest = new Map<string, Stat>();
  /** Whether it has taken records that it has not tried to show. */
  #hasTaken = false;
  readonly #settleLater = deferOnce(this.clock, () => this.#hasTaken && this.settled());

  constructor(tracking: Tracking, feed: SubtreeFeed) {
    // A feed has only whole states to show.
    super({ ...tracking, options: { ...tracking.options, maxDelay: Number.POSITIVE_INFINITY } });
    this.#feed = feed;
  }

  protected subscribe(): Promise<void> {
    return this.sync();
  }

  override get isWatched(): boolean {
    return this.#feed.isOpen;
  }

  override get isComplete(): boolean {
    return super.isComplete && this.#isLevel && !this.#hasTaken;
  }

  /** Whether the feed has reported every transaction up to the session's `lastZxid`. */
  get #isLevel(): boolean {
    return this.#feed.isOpen && !this.#feed.isDelayed;
  }

  protected get standstillCause(): string {
    return 'its connection cannot carry all changes';
  }

  /** Reads everything again, because the feed has a gap. */
  reload(): void {
    if (this.isActive) this.scan();
  }

  /** Shows the state so far, because no other is whole until the delayed records have arrived. */
  delaying(): void {
    if (!this.isActive) return;
    this.settled();
    if (this.isActive) this.beginDelay();
  }

  /** Applies the records of the transactions after `since`. */
  take(records: readonly FeedRecord[], since: Long): void {
    if (!this.isActive) return;
    for (const record of records) if (!this.options.omits?.(record.path)) this.#take(record, since);
    this.#hasTaken = true;
    this.#settleLater();
  }

  #take(record: FeedRecord, since: Long): void {
    const { path } = record;
    if (!('stat' in record)) {
      this.#newest.delete(path);
      if (record.type === FeedEvent.deleted) this.noteExistence(path, false);
      else if (!this.isOutdated(path)) this.refused(path, ZabError.fromNumber(Err.noAuth, path));
      return;
    }
    const { stat } = record;
    const isCreated = compareZxid(stat.czxid, since) > 0;
    const hasUnknownChildren = !isCreated && stat.numChildren > 0 && !this.copy.has(path);
    if (isCreated) this.noteExistence(path, true);
    const isWhole = this.#put(
      path,
      stat,
      record.type === FeedEvent.written ? ZnodeData.of(record.data, stat) : undefined,
    );
    if (!this.isOutdated(path) && (hasUnknownChildren || !isWhole)) this.want(path, hasUnknownChildren);
    if (this.isOutdated(path)) this.#newest.set(path, stat);
  }

  /** Gives a znode this Stat, and the data of `source` or of the copy. Returns false if neither has that data. */
  #put(path: string, stat: Stat, source: ZnodeData | undefined): boolean {
    const znode = hasDataOf(source, stat) ? source : this.copy.get(path);
    if (!hasDataOf(znode, stat)) return false;
    this.copy.found(path, znode!.stat === stat ? znode! : ZnodeData.of(znode!.octets, stat));
    return true;
  }

  protected override found(path: string, znode: ZnodeData): void {
    const stat = this.#newest.get(path);
    if (stat === undefined || !isNewer(stat, znode.stat)) super.found(path, znode);
    else if (!this.#put(path, stat, znode)) this.want(path, false);
  }

  /** A znode of which the feed has a Stat was created after the reply that says that it is missing. */
  protected override missing(path: string): void {
    if (this.#newest.delete(path)) this.want(path, true);
    else super.missing(path);
  }

  protected override scan(): void {
    this.#newest.clear();
    super.scan();
  }

  override settled(): void {
    if (this.#newest.size > 0 && !this.hasOutdated) this.#newest.clear();
    this.#hasTaken = false;
    if (this.#isLevel) super.settled();
  }
}
