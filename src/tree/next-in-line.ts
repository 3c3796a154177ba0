import type Long from 'long';
import { Op } from '../base/model/codes.ts';
import type { TxnBody } from '../base/model/records.ts';
import { PREVIOUS } from './store/znode-table.ts';
import type { ZnodeTree } from './tree.ts';

/** Only so many of a session's ephemeral znodes are examined, because its end already takes a long turn. */
const MAX_PATHS = 1000;

/**
 * Reports the sessions that probably wait for a transaction that is about to be applied: for each znode that it
 * deletes, the owner of the sibling that was created next. That is how locks and elections pass on. It is only a hint,
 * because a snapshot does not keep the order of siblings.
 */
export function findNextInLine(tree: ZnodeTree, body: TxnBody, found: (sessionId: Long) => void): void {
  if (body.type === Op.delete) findSuccessor(tree, body.path, found);
  else if (body.type === Op.closeSession)
    for (const path of body.paths?.slice(0, MAX_PATHS) ?? []) findSuccessor(tree, path, found);
  else if (body.type === Op.multi) for (const part of body.txns) findNextInLine(tree, part, found);
}

function findSuccessor(tree: ZnodeTree, path: string, found: (sessionId: Long) => void): void {
  const slot = tree.table.find(path);
  // A new child is linked in front of its siblings.
  const younger = slot === 0 ? 0 : tree.table.get(slot, PREVIOUS);
  if (younger === 0) return;
  const { ephemeralOwner } = tree.stat(younger);
  if (!ephemeralOwner.isZero()) found(ephemeralOwner);
}
