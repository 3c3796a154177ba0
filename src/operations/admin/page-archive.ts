import type Long from 'long';
import PQueue from 'p-queue';
import type { ZnodeChange } from '../../api/changes.ts';
import type { Acl } from '../../base/model/records.ts';
import { compareZxid, zxidEquals } from '../../base/model/zxid.ts';
import { clearTimeout, setTimeout } from '../../base/util/host-timers.ts';
import { abortError } from '../../client/session/calls.ts';
import type { Moment, PastTree } from '../archive/past-tree.ts';
import { PageError } from './page-error.ts';

export interface HistoryQuery {
  readonly signal: AbortSignal;
  readonly recursive?: boolean;
  /** See {@link ReplicaPosition.applied}. */
  readonly applied?: Long;
  /** Gets the ACL that the oldest snapshot has for a znode that is older than the log. */
  readonly onFirstAcl?: (acl: readonly Acl[]) => void;
}

/** The history of this server, read from its files. */
export interface PageArchive {
  openAt(moment: Moment, signal: AbortSignal, applied?: Long): Promise<PastTree>;
  history(path: string, query: HistoryQuery): AsyncIterable<ZnodeChange>;
  /** The earliest time that can be shown, in ms. Undefined if there is none yet. */
  beginning(signal: AbortSignal): Promise<number | undefined>;
  /** Whether the server has quarantined its history, and has not yet received the leader's. */
  isRepairing(): Promise<boolean>;
}

/** The cached tree is dropped after this time without a request, in ms: it is as large as the replica's tree. */
const IDLE_TIMEOUT = 60_000;

/** The position of the replica when a tree is requested. */
export interface ReplicaPosition {
  readonly epoch: number;
  readonly lastZxid: Long;
  /** `lastZxid` if the replica is serving. Otherwise its tree can include the uncommitted end of its log. */
  readonly applied?: Long;
}

interface CachedTree {
  readonly key: string;
  readonly tree: PastTree;
  /** The replica's last transaction before the build. */
  readonly head: Long;
  readonly wasServing: boolean;
}

/** Builds one point-in-time tree at a time, and caches the last one, because the page reads many of its znodes. */
export class PastTrees {
  readonly #archive: PageArchive;
  readonly #builds = new PQueue({ concurrency: 1 });
  #cached: CachedTree | undefined;
  #expiry: ReturnType<typeof setTimeout> | undefined;

  constructor(archive: PageArchive) {
    this.#archive = archive;
  }

  /** `signal` cancels the build. The next one starts only when that has ended. */
  at(moment: Moment, position: ReplicaPosition, signal: AbortSignal): Promise<PastTree> {
    return this.#builds.add(async () => {
      const tree = await this.#get(moment, position, signal);
      clearTimeout(this.#expiry);
      this.#expiry = setTimeout(() => (this.#cached = undefined), IDLE_TIMEOUT);
      this.#expiry.unref?.();
      return tree;
    });
  }

  async #get(moment: Moment, { epoch, lastZxid, applied }: ReplicaPosition, signal: AbortSignal): Promise<PastTree> {
    if (signal.aborted) throw abortError(signal, undefined, 'not-done');
    // The history can be replaced between two epochs.
    const key = `${epoch} ${'zxid' in moment ? `zxid ${moment.zxid}` : moment.time}`;
    if (this.#cached?.key === key && isCurrent(this.#cached, lastZxid, applied)) return this.#cached.tree;
    this.#cached = undefined;
    // Without a logged transaction, nothing dates the snapshot, which might be the result of a restore.
    if ((await this.#archive.beginning(signal)) === undefined)
      throw new PageError(404, 'The log of this server has no transaction yet, so no past state is known.');
    const tree = await this.#archive.openAt(moment, signal, applied);
    this.#cached = { key, tree, head: lastZxid, wasServing: applied !== undefined };
    return tree;
  }
}

/** A tree that reached the end of the log might lack transactions that have arrived or been committed since. */
const isCurrent = ({ tree, head, wasServing }: CachedTree, lastZxid: Long, applied: Long | undefined): boolean =>
  (compareZxid(tree.lastZxid, head) < 0 || zxidEquals(head, lastZxid)) && wasServing === (applied !== undefined);
