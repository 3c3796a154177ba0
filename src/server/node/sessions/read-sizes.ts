import type Long from 'long';
import type { ReadOperation } from '../../../api/operations.ts';
import { THRESHOLDS } from '../../../base/util/thresholds.ts';
import { inner } from '../../../tree/paths.ts';
import { CHILDREN } from '../../../tree/store/znode-table.ts';
import type { ZnodeTree } from '../../../tree/tree.ts';

/** Estimates the memory of a read that can be large, in bytes. */
export interface ReadSize {
  /** What its arguments take while it waits. */
  readonly request?: number;
  /** What its result takes, if it runs after as many as `writes` further writes. */
  result(tree: ZnodeTree, path: string, writes: number): number;
}

/** A name in a list. */
const NAME_BYTES = 40;
/** A string that a list shares with the tree or with another list, as do listings that wait for the same writes. */
const SHARED_BYTES = 8;
/** One operation of a `multiRead`. */
const OPERATION_BYTES = 64;
/** One result of a `multiRead`, or one entry of an ACL. */
const OBJECT_BYTES = 128;

/** A smaller size does not count. */
export const ifLarge = (bytes: number): number => (bytes < THRESHOLDS.smallReadBytes ? 0 : bytes);

export const CHILDREN_SIZE: ReadSize = {
  result({ table }, path, writes) {
    const slot = table.find(inner(path));
    return NAME_BYTES * (slot === 0 ? 0 : table.get(slot, CHILDREN)) + SHARED_BYTES * writes;
  },
};

const DATA_SIZE: ReadSize = {
  result({ table }, path) {
    const slot = table.find(inner(path));
    const length = slot === 0 ? 0 : table.dataLength(slot);
    return length > THRESHOLDS.slabRecordBytes ? 0 : length;
  },
};

/** A result shares its data with the tree, except for the small values of a large tree. */
export const sizeOfData = (tree: ZnodeTree): ReadSize | undefined =>
  tree.nodeCount < THRESHOLDS.largeTree ? undefined : DATA_SIZE;

export const ACL_SIZE: ReadSize = {
  result(tree, path) {
    const slot = tree.table.find(inner(path));
    return slot === 0 ? 0 : OBJECT_BYTES * tree.aclOf(slot).length;
  },
};

export const sizeOfEphemerals = (session: Long): ReadSize => ({
  result: (tree, _prefix, writes) => SHARED_BYTES * ((tree.owners.of(session)?.size ?? 0) + writes),
});

export const sizeOfReads = (operations: readonly ReadOperation[]): ReadSize => ({
  request: ifLarge(OPERATION_BYTES * operations.length),
  result(tree, _path, writes) {
    const sizes = { getData: sizeOfData(tree), getChildren: CHILDREN_SIZE };
    let bytes = OBJECT_BYTES * operations.length;
    for (const { type, path } of operations) bytes += sizes[type]?.result(tree, path, writes) ?? 0;
    return bytes;
  },
});
