import type Long from 'long';
import type { EncodedZnode } from '../../base/model/encoded-znode.ts';
import type { SnapshotDigest, SnapshotHead, ZnodeRecord } from '../../base/model/records.ts';
import type { RecoverySink } from '../../seams/storage.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import type { TreeLoader } from '../../tree/tree-loader.ts';
import type { LogEntry } from '../../zab/entry.ts';
import { LoggedConfigs } from '../../zab/logged-configs.ts';
import { configIn, type ReplicaState, txnOf } from './replica-state.ts';

/** Rebuilds a tree from a store: a snapshot, then the log after it. `also` receives the same events. */
export class TreeRecovery implements RecoverySink {
  /** The tree so far; empty at first. */
  tree: ZnodeTree;
  /** Whether the store had a snapshot. */
  hasSnapshot = false;
  configs = new LoggedConfigs();
  #loader: TreeLoader | null = null;

  constructor(
    readonly state: ReplicaState,
    readonly also?: { begin(zxid: Long): void; entry(entry: LogEntry): void },
  ) {
    this.tree = state.emptyTree();
  }

  begin(zxid: Long, head: SnapshotHead): void {
    this.hasSnapshot = true;
    this.#loader = this.state.newLoader();
    this.#loader.begin(zxid, head);
    this.also?.begin(zxid);
  }

  expect(znodes: number): void {
    this.#loader?.expect(znodes);
  }

  nodes(batch: readonly ZnodeRecord[]): void {
    this.#loader?.nodes(batch);
  }

  encoded(znode: EncodedZnode): boolean {
    return this.#loader?.encoded(znode) === true;
  }

  end(digest: SnapshotDigest | null): void {
    this.#loader?.end(digest);
    this.tree = this.#loader?.tree ?? this.tree;
    this.#loader = null;
    this.configs = new LoggedConfigs(configIn(this.tree));
  }

  entry(entry: LogEntry): void {
    this.tree.apply(txnOf(entry), false);
    this.configs = this.configs.with(this.state.configOf(entry));
    this.also?.entry(entry);
  }
}
