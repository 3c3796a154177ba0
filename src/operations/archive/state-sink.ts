import type Long from 'long';
import type { SnapshotDigest, SnapshotHead, SnapshotSink, ZnodeRecord } from '../../base/model/records.ts';
import { maxZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import type { SavedState } from '../../server/replica/restore.ts';
import { OPEN_KEY } from '../../tree/acl-table.ts';
import { CONFIG_PATH, outer } from '../../tree/paths.ts';
import { TreeLoader } from '../../tree/tree-loader.ts';

/** A snapshot file that is read without its name and without a log. */
export interface StandaloneSnapshot extends SavedState {
  /** Whether the snapshot's digest matches its znodes; undefined if there is no digest to compare. */
  readonly isExact: boolean | undefined;
  /** A znode whose ACL is not in the file, because it was set while the file was written. */
  readonly withoutAcl: string | undefined;
}

/** Loads a snapshot, and determines from its content which state it holds. */
export class StateSink implements SnapshotSink {
  readonly #loader: TreeLoader;
  readonly #aclKeys = new Set([OPEN_KEY]);
  #withoutAcl: string | undefined;
  #highest: Long = ZXID_NONE;
  #hasHistory = false;
  #digest: SnapshotDigest | null = null;

  constructor(digest: boolean) {
    this.#loader = new TreeLoader({ digest });
  }

  begin(zxid: Long, head: SnapshotHead): void {
    for (const { key } of head.acls) this.#aclKeys.add(key);
    this.#loader.begin(zxid, head);
  }

  nodes(batch: readonly ZnodeRecord[]): void {
    for (const { path, aclKey, czxid, mzxid, pzxid } of batch) {
      const latest = maxZxid(czxid, maxZxid(mzxid, pzxid));
      this.#highest = maxZxid(this.#highest, latest);
      // The first configuration of a fleet has a version, although no transaction has written it.
      this.#hasHistory ||= !latest.isZero() && path !== CONFIG_PATH;
      if (!this.#aclKeys.has(aclKey)) this.#withoutAcl ??= outer(path);
    }
    this.#loader.nodes(batch);
  }

  end(digest: SnapshotDigest | null): void {
    this.#digest = digest;
    this.#loader.end(null);
  }

  state(): StandaloneSnapshot {
    const tree = this.#loader.tree!;
    const digest = this.#digest;
    const highest = maxZxid(this.#highest, digest?.zxid ?? ZXID_NONE);
    let isExact: boolean | undefined;
    // A block with zxid 0 has no digest. That is correct only for an empty history.
    if (digest?.zxid.isZero()) isExact = this.#hasHistory ? undefined : true;
    else if (digest !== null && tree.digestOn) isExact = tree.digest().equals(digest.value);
    return { tree, highest, isExact, withoutAcl: this.#withoutAcl };
  }
}
