import type { CreateOptions, DataInput } from '../../api/operations.ts';
import type { Transaction } from '../../api/procedures.ts';
import { Op } from '../../base/model/codes.ts';
import type { Acl, CreateRequest, MultiOp } from '../../base/model/records.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument, checkedTarget } from '../../client/session/arguments.ts';
import { checkOptions, type Usage } from '../../client/session/call-options.ts';
import { createRequest, deleteRequest, setDataRequest } from '../../client/session/operations.ts';
import { isProcedureName } from '../../client/session/procedures.ts';
import { rejectionError } from '../../client/session/results.ts';
import { setRequest } from '../../client/session/set.ts';
import { attributeError, namesAttributes, type Setter } from '../../client/session/set-attributes.ts';
import { CREATE_OPTIONS } from '../../client/session/usages.ts';
import { parentsOf } from '../../tree/paths.ts';
import type { PendingTree } from '../../tree/pending-tree.ts';
import type { Refusal } from '../../tree/procedure-call.ts';
import type { Write } from '../../tree/procedure-runner.ts';
import { BoundedTree, type Bounds } from './bounded-tree.ts';

const advice = { version: 'nothing else writes while a procedure runs, so compare tx.exists(path)?.version first' };
const SET: Usage = { call: 'tx.set', takes: CREATE_OPTIONS, advice };
const CREATE: Usage = { call: 'tx.create', takes: CREATE_OPTIONS };
/** A session's deletions have options, so a procedure might pass some too. */
const DELETE: Usage = { call: 'tx.delete', takes: [], advice };
const DELETE_TREE: Usage = { ...DELETE, call: 'tx.deleteTree' };

/** How a procedure writes. */
export interface ProcedureWriter {
  readonly write: Write;
  readonly caller: Setter;
  /** The caller's ACL for creates that name none. */
  readonly defaultAcl: readonly Acl[];
  readonly maxRequestBytes: number;
}

/**
 * The first argument of a procedure. Each write is prepared at once, like a part of a multi, so the reads see it and
 * the leader's own checks apply to it.
 */
export class ProcedureTransaction extends BoundedTree implements Transaction {
  /** The writes so far. */
  readonly ops: MultiOp[] = [];
  /** Whether the leader has rejected the last write. That decides the call, even if the procedure catches the error. */
  isRejected = false;
  /** The procedure's refusal, if any. Like a rejected write, it decides the call even if it is caught. */
  refusal: Refusal | null = null;
  readonly #tree: PendingTree;
  readonly #writer: ProcedureWriter;
  /** A lower bound on the size of the writes. */
  #bytes = 0;

  constructor(tree: PendingTree, bounds: Bounds, writer: ProcedureWriter) {
    super(tree, bounds);
    this.#tree = tree;
    this.#writer = writer;
  }

  set(path: string, data: DataInput, options?: CreateOptions): { created: boolean } {
    if (this.isLate()) return { created: false };
    checkOptions(SET, options, path);
    const create = setRequest(path, data, options, this.#writer.defaultAcl);
    const created = !this.#has(path);
    if (created) this.#create(create);
    else this.#replace(path, data, options ?? {});
    return { created };
  }

  #replace(path: string, data: DataInput, options: CreateOptions): void {
    if (namesAttributes(options)) {
      const { acl, stat } = this.#tree.getAcl(path)!;
      const found = { ...this.#tree.modeOf(path), acl, owner: stat.ephemeralOwner };
      const error = attributeError(path, options, found, this.#writer.caller);
      if (error !== undefined) throw error;
    }
    this.#write(setDataRequest(path, data, undefined));
  }

  create(path: string, data?: DataInput, options?: CreateOptions): { path: string } {
    if (this.isLate()) return { path };
    checkOptions(CREATE, options, path);
    return { path: this.#create(createRequest(path, data, options, Op.create, this.#writer.defaultAcl)) };
  }

  delete(path: string, options?: object): boolean {
    if (this.isLate()) return false;
    checkOptions(DELETE, options, path);
    const request = deleteRequest(path, undefined);
    if (!this.#has(path)) return false;
    this.#write(request);
    return true;
  }

  deleteTree(path: string, options?: object): boolean {
    if (this.isLate()) return false;
    checkOptions(DELETE_TREE, options, path);
    if (checkedTarget(path) === '/') throw badArgument('the root cannot be deleted', path);
    if (!this.#has(path)) return false;
    const paths = [path];
    for (const parent of paths) for (const name of this.getChildren(parent)!) paths.push(`${parent}/${name}`);
    for (const one of paths.reverse()) this.#write(deleteRequest(one, undefined));
    return true;
  }

  refuse(reason: string, details?: unknown): never {
    if (this.isLate()) return undefined as never;
    this.#checkOpen();
    if (!isProcedureName(reason))
      throw badArgument(`the reason of a refusal must have 1 to 100 letters, digits, _, - or ., not ${show(reason)}`);
    this.refusal = { reason, details };
    throw new Error(`the call was refused with ${reason}`);
  }

  /** Needs no READ permission, because the write would reveal the answer too. */
  #has(path: string): boolean {
    this.#checkOpen();
    return this.#tree.aclOf(path) !== undefined;
  }

  #create(request: CreateRequest): string {
    for (const parent of parentsOf(request.path))
      if (!this.#has(parent)) this.#write(createRequest(parent, null, undefined, Op.create, this.#writer.defaultAcl));
    return this.#write(request);
  }

  /** Returns the path of the znode, with any sequence number. */
  #write(op: MultiOp): string {
    const { write, maxRequestBytes } = this.#writer;
    this.#bytes += op.path.length + ('data' in op ? (op.data?.length ?? 0) : 0);
    if (this.#bytes > maxRequestBytes)
      this.problem ??= `its writes exceed the limit of ${maxRequestBytes} bytes (maxRequestBytes)`;
    this.#checkOpen();
    this.ops.push(op);
    const result = write(op);
    if (typeof result === 'string') return result;
    this.isRejected = true;
    throw rejectionError(result, op.path, 'flags' in op);
  }

  #checkOpen(): void {
    this.countReads(0);
    if (this.isRejected || this.refusal !== null) throw new Error('the transaction has already failed or was refused');
  }
}
