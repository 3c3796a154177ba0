import { Err } from '../../base/model/codes.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { Stat } from '../../base/model/records.ts';
import { compareZxid, zxidEquals } from '../../base/model/zxid.ts';
import type { SubtreeFeed } from '../../client/session/subtree-feed.ts';
import { FeedEvent, type FeedRecord } from '../../io/wire/feed.ts';
import { ZnodeData } from '../../tree/znode-data.ts';
import { SubtreeTracker, type Tracking } from './subtree-tracker.ts';

const isNewer = (a: Stat, b: Stat): boolean => compareZxid(a.mzxid, b.mzxid) > 0 || compareZxid(a.pzxid, b.pzxid) > 0;

/** The time distinguishes the equal zxids of a history that a restore has replaced. */
const hasDataOf = (znode: ZnodeData | undefined, stat: Stat): boolean =>
  znode !== undefined && zxidEquals(znode.stat.mzxid, stat.mzxid) && znode.stat.mtime === stat.mtime;

/**
 * The tracker for a server with feeds. After the scan it takes each transaction from the feed, and reads nothing. The
 * exceptions are a znode that has become readable, and large data that the server has left out because the client is
 * behind.
 */
export class FedTracker extends SubtreeTracker {
  readonly #feed: SubtreeFeed;
  /** The last Stat that the feed has for each outdated znode. A reply that is handled later can be older. */
  readonly #newest = new Map<string, Stat>();

  constructor(tracking: Tracking, feed: SubtreeFeed) {
    super(tracking);
    this.#feed = feed;
  }

  protected subscribe(): Promise<void> {
    return this.sync();
  }

  override get isWatched(): boolean {
    return this.#feed.isOpen;
  }

  override get isComplete(): boolean {
    return super.isComplete && this.#feed.isOpen;
  }

  protected get standstillCause(): string {
    return 'its connection cannot carry all changes';
  }

  /** Reads everything again, because the feed has a gap. */
  reload(): void {
    if (this.isActive) this.scan();
  }

  /** Applies the records of one transaction. */
  take(records: readonly FeedRecord[]): void {
    if (!this.isActive) return;
    for (const record of records) if (!this.options.omits?.(record.path)) this.#take(record);
    this.settled();
  }

  #take(record: FeedRecord): void {
    const { path } = record;
    if (!('stat' in record)) {
      this.#newest.delete(path);
      if (record.type === FeedEvent.deleted) this.noteExistence(path, false);
      else if (!this.isOutdated(path)) this.refused(path, ZabError.fromNumber(Err.noAuth, path));
      return;
    }
    const { stat } = record;
    const isCreated = zxidEquals(stat.czxid, this.session.lastZxid);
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
    if (this.#feed.isOpen) super.settled();
  }
}
