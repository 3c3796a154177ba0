import type Long from 'long';
import type { EncodedZnode } from '../base/model/encoded-znode.ts';
import type { SnapshotDigest, SnapshotHead, SnapshotSink, ZnodeRecord } from '../base/model/records.ts';
import { setErrorName } from '../base/util/error-name.ts';
import { THRESHOLDS } from '../base/util/thresholds.ts';
import { isBelowRoot } from './paths.ts';
import { ACL_KEY } from './store/znode-table.ts';
import { type TreeOptions, ZnodeTree } from './tree.ts';

/** A snapshot does not describe a tree. */
export class InvalidTreeError extends Error {}
setErrorName(InvalidTreeError, 'SnapshotError');

/**
 * Builds a tree from a snapshot. `begin`, `nodes` and `end` throw a {@link InvalidTreeError} if the
 * data does not describe a tree. After `end` the tree may be fuzzy: it is complete once the log
 * after its zxid has been applied.
 */
export class TreeLoader implements SnapshotSink {
  readonly #options: TreeOptions;
  #loading: ZnodeTree | null = null;
  #zxid: Long | null = null;
  #tree: ZnodeTree | null = null;

  constructor(options: TreeOptions = {}) {
    this.#options = options;
  }

  /** The tree that has been loaded; null before `end`. */
  get tree(): ZnodeTree | null {
    return this.#tree;
  }

  begin(zxid: Long, head: SnapshotHead): void {
    this.#tree = null;
    this.#zxid = zxid;
    const tree = new ZnodeTree({ ...this.#options, blank: true });
    this.#loading = tree;
    for (const { id, timeout } of head.sessions) tree.sessions.set(id, { id, timeout });
    for (const { key, acl } of head.acls) tree.acls.load(key, acl);
  }

  expect(znodes: number): void {
    if (znodes > THRESHOLDS.largeTree) this.#loading?.table.expectMany();
  }

  nodes(batch: readonly ZnodeRecord[]): void {
    const tree = this.#loading;
    if (tree === null) throw new InvalidTreeError('the snapshot has znodes before its head');
    for (const record of batch) {
      loadNode(tree, record);
      tree.comparison?.look(record.path);
    }
  }

  encoded(znode: EncodedZnode): boolean {
    const tree = this.#loading;
    if (tree === null || tree.digestOn) return false;
    const slot = tree.table.insertEncoded(znode);
    if (slot === 0) return false;
    const { aclKey } = znode;
    tree.table.set(slot, ACL_KEY, aclKey);
    tree.acls.retain(aclKey);
    tree.comparison?.look(tree.table.path(slot));
    return true;
  }

  end(digest: SnapshotDigest | null): void {
    const tree = this.#loading;
    if (tree === null || this.#zxid === null) throw new InvalidTreeError('the snapshot ends before its head');
    if (tree.table.find('') === 0) throw new InvalidTreeError('the snapshot has no root');
    this.#loading = null;
    tree.addMissingBuiltIns();
    tree.acls.dropUnused();
    tree.quotas.rebuild();
    tree.loaded(this.#zxid, digest);
    this.#tree = tree;
  }
}

function loadNode(tree: ZnodeTree, record: ZnodeRecord): void {
  const { table } = tree;
  const { path, data } = record;
  const parent = path === '' ? 0 : table.findParent(path);
  if (path !== '' && (parent === 0 || !isBelowRoot(path)))
    throw new InvalidTreeError(`the snapshot has ${path} but not its parent`);
  let slot = table.insert(path, parent, data);
  if (slot === 0) {
    // For a duplicate path, the later record wins.
    slot = table.find(path);
    tree.owners.remove(table, slot);
    tree.acls.release(table.get(slot, ACL_KEY));
    table.setData(slot, data);
  }
  table.setStat(slot, record);
  table.set(slot, ACL_KEY, record.aclKey);
  tree.acls.retain(record.aclKey);
  tree.owners.add(table, slot);
  tree.redigest(slot);
}
