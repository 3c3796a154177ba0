import type Long from 'long';
import { Op } from '../../../src/base/model/codes.ts';
import type { Txn, TxnBody } from '../../../src/base/model/records.ts';
import { formatZxid, ZXID_NONE } from '../../../src/base/model/zxid.ts';
import { decodeTxn } from '../../../src/io/wire/txn.ts';
import { type Proposal, RESTORE } from '../../../src/testing/checks/proposal.ts';
import type { ZnodeTree } from '../../../src/tree/tree.ts';
import { isWithin } from '../workload/reference.ts';

/** The data of znodes by path, as byte strings. */
export type Content = ReadonlyMap<string, string | null>;

export interface Change {
  readonly type: string;
  readonly path: string;
  readonly data?: string | null;
}

/** One committed transaction, or a restore. */
export interface Commit {
  readonly zxid: Long;
  readonly changes: readonly Change[];
  /** The whole tree afterwards, without the built-in znodes. */
  readonly content: Content;
  readonly isRestore: boolean;
  /** Whether it closes a session whose ephemeral znodes it does not all list. */
  readonly isUnlisted: boolean;
}

export const isOwn = (path: string): boolean => path !== '/' && !isWithin(path, '/zookeeper');

/** The committed history as changes. It shares no code with the streams that are compared with it. */
export class ChangeHistory {
  readonly #committed: readonly Proposal[];
  readonly #commits: Commit[] = [
    { zxid: ZXID_NONE, changes: [], content: new Map(), isRestore: false, isUnlisted: false },
  ];
  readonly #indexes = new Map([[formatZxid(ZXID_NONE), 0]]);
  /** The session of each ephemeral znode. */
  readonly #owners = new Map<string, string>();

  constructor(committed: readonly Proposal[]) {
    this.#committed = committed;
  }

  /** Must be called with each tree that a server starts to show: the first one after a restore defines its content. */
  update(tree?: ZnodeTree): readonly Commit[] {
    for (const { zxid, bytes } of this.#committed.slice(this.#commits.length)) {
      this.#indexes.set(formatZxid(zxid), this.#commits.length);
      this.#commits.push(bytes === RESTORE ? this.#restore(zxid, tree!) : this.#commit(decodeTxn(bytes)));
    }
    return this.#commits;
  }

  /** Undefined if the zxid is not committed. */
  indexOf(zxid: Long): number | undefined {
    this.update();
    return this.#indexes.get(formatZxid(zxid));
  }

  #restore(zxid: Long, tree: ZnodeTree): Commit {
    this.#owners.clear();
    const znodes = [...tree.walk('/')];
    // The embargo is an ephemeral znode, so the list of its session can be truncated too.
    for (const [path, { stat }] of znodes)
      if (!stat.ephemeralOwner.isZero()) this.#owners.set(path, formatZxid(stat.ephemeralOwner));
    const content = new Map(znodes.filter(([path]) => isOwn(path)).map(([path, { octets }]) => [path, octets]));
    return { zxid, changes: [], content, isRestore: true, isUnlisted: false };
  }

  #commit({ header, body }: Txn): Commit {
    const session = formatZxid(header.clientId);
    const parts = body.type === Op.multi ? body.txns : [body];
    const isFailed = parts.some(({ type }) => type === Op.error);
    const all = isFailed ? [] : parts.flatMap((part) => this.#changesOf(part, session));
    const isUnlisted = body.type === Op.closeSession && all.some(({ path }) => !body.paths?.includes(path));
    const changes = all.filter(({ path }) => isOwn(path));
    const content = new Map(this.#commits.at(-1)!.content);
    for (const change of changes) apply(content, change);
    return { zxid: header.zxid, changes, content, isRestore: false, isUnlisted };
  }

  #changesOf(part: TxnBody, session: string): Change[] {
    if (part.type === Op.closeSession) {
      const owned = [...this.#owners].filter(([, owner]) => owner === session).map(([path]) => path);
      const listed = part.paths?.filter((path) => owned.includes(path)) ?? [];
      return [...new Set([...listed, ...owned.sort()])].map((path) => this.#deletion(path));
    }
    if (!('path' in part) || part.type === Op.check) return [];
    const { path } = part;
    if ('ephemeral' in part) {
      if (part.ephemeral) this.#owners.set(path, session);
      return [{ type: 'created', path, data: part.data }];
    }
    if ('data' in part) return [{ type: 'dataChanged', path, data: part.data }];
    return ['acl' in part ? { type: 'aclChanged', path } : this.#deletion(path)];
  }

  #deletion(path: string): Change {
    this.#owners.delete(path);
    return { type: 'deleted', path };
  }
}

function apply(content: Map<string, string | null>, { type, path, data }: Change): void {
  if (type === 'deleted') content.delete(path);
  else if (data !== undefined) content.set(path, data);
}
