import Long from 'long';
import { CreateFlag, Op } from '../../base/model/codes.ts';
import type { TxnBody, WriteRequest } from '../../base/model/records.ts';
import { octetsFromText } from '../../base/util/bytes.ts';
import { OPEN_ACL } from '../../tree/acl.ts';
import { EMBARGO_PATH } from '../../tree/paths.ts';
import type { ZnodeTree } from '../../tree/tree.ts';

/*
 * A restore and a forced membership can end a session before its lease. New holds then wait while a znode exists
 * (docs/internals/protocol/sessions.md#the-embargo). It belongs to a session without a client, so any leader ends it.
 */

/** No server generates this id, whose time is in 1970. */
export const EMBARGO_SESSION: Long = Long.UONE;
/** With more holders the list would be a large znode, and one of them would be missing anyway. */
const MAX_LISTED = 10_000;

/** Adds an embargo to the tree of the restore `zxid`, if there are sessions that might hold something. */
export function addEmbargo(
  tree: ZnodeTree,
  holders: readonly { readonly id: Long; readonly timeout: number }[],
  zxid: Long,
): void {
  if (holders.length === 0) return;
  const timeout = holders.reduce((longest, holder) => Math.max(longest, holder.timeout), 0);
  const data = octetsFromText(holders.length > MAX_LISTED ? '' : holders.map(({ id }) => nameOf(id)).join());
  const apply = (body: TxnBody): unknown =>
    tree.apply(
      { header: { clientId: EMBARGO_SESSION, cxid: 0, zxid, time: 0, type: body.type }, body, digest: null },
      false,
    );
  apply({ type: Op.createSession, timeout });
  apply({ type: Op.create, path: EMBARGO_PATH, data, acl: OPEN_ACL, ephemeral: true, parentCVersion: -1, ttl: 0 });
}

/** What a new leader must propose before anything else. The holders that a forced membership has lost are unknown. */
export function embargoRequests(tree: ZnodeTree, isForced: boolean, timeout: number): WriteRequest[] {
  const flags = CreateFlag.ephemeral;
  const create: WriteRequest = { op: Op.create, path: EMBARGO_PATH, data: null, acl: OPEN_ACL, flags, ttl: 0 };
  if (!tree.sessions.has(EMBARGO_SESSION)) return isForced ? [{ op: Op.createSession, timeout }, create] : [];
  // The previous leader might have committed only the first of the two.
  return tree.has(EMBARGO_PATH) ? [] : [create];
}

/** The leader's record of the holders that might still have a clear signal. */
export class Embargo {
  readonly #holders: Set<string>;

  constructor(tree: ZnodeTree) {
    // Without a list this has one name that never matches.
    this.#holders = new Set((tree.getData(EMBARGO_PATH)?.text() ?? '').split(','));
  }

  /** A handle asks for an ended session only when its holds are in doubt. */
  revalidated(sessionId: Long): void {
    this.#holders.delete(nameOf(sessionId));
  }

  get canEndEarly(): boolean {
    return this.#holders.size === 0;
  }
}

const nameOf = (id: Long): string => id.toUnsigned().toString(16);
