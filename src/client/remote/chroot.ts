import { isSequential, Op } from '../../base/model/codes.ts';
import {
  type CreateRequest,
  isMultiOp,
  type LeaderRequest,
  type MultiOp,
  type SyncRequest,
} from '../../base/model/records.ts';
import type { ReadRequest } from '../../io/wire/client-requests.ts';
import { badArgument } from '../session/arguments.ts';

/** A request that a client sends. */
export type ClientRequest = LeaderRequest | SyncRequest | ReadRequest;

/** Prefixes a session's paths with the chroot of its connect string, and strips that prefix from paths in replies. */
export class Chroot {
  /** `root` is "" or a path without a trailing slash. */
  constructor(readonly root: string) {}

  /**
   * The path on the server for a path of the session. Throws BAD_ARGUMENTS for a path that could
   * lead out of the root.
   */
  toServer(path: string): string {
    if (this.root === '') return path;
    if (path === '' || path === '/') return this.root;
    if (path.charCodeAt(0) !== 0x2f) throw badArgument('a path must start with /', path);
    return this.root + path;
  }

  /** The session's path for a path on the server; undefined if that is not below the root. */
  toClient(path: string): string | undefined {
    const { root } = this;
    if (root === '') return path;
    if (path === root) return '/';
    return path.startsWith(`${root}/`) ? path.slice(root.length) : undefined;
  }

  /** {@link toClient} for replies, in which only a faulty server gives a path outside the root. */
  shown(path: string): string {
    return this.toClient(path) ?? path;
  }

  /** The request with the paths on the server. */
  request<T extends LeaderRequest | SyncRequest>(record: T): T;
  request(record: LeaderRequest | SyncRequest): LeaderRequest | SyncRequest {
    if (this.root === '') return record;
    switch (record.op) {
      case Op.multi:
        return { ...record, ops: record.ops.map((op) => this.#part(op)) };
      case Op.setAcl:
      case Op.sync:
        return { ...record, path: this.toServer(record.path) };
      default:
        return isMultiOp(record.op) ? this.#part(record as MultiOp) : record;
    }
  }

  #part(record: MultiOp): MultiOp {
    switch (record.op) {
      case Op.setData:
      case Op.check:
        return { ...record, path: this.toServer(record.path) };
      case Op.delete:
        // A session cannot delete its root, whichever znode that is.
        return record.path === '/' || record.path === '' ? record : { ...record, path: this.toServer(record.path) };
      default:
        return { ...record, path: this.#created(record) };
    }
  }

  /** A sequential znode with an empty name is created under the root, so the slash is kept. */
  #created({ path, flags }: CreateRequest): string {
    return path === '/' && isSequential(flags) ? `${this.root}/` : this.toServer(path);
  }
}
