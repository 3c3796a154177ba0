import type Long from 'long';
import type { ChangeSet, ZnodeChange } from '../../../api/changes.ts';
import { ZabError } from '../../../base/model/errors.ts';
import { TOPIC_INTERNALS } from '../../../base/model/recipe-names.ts';
import { compareZxid, copyOfZxid, zxidEquals } from '../../../base/model/zxid.ts';
import type { Octets } from '../../../base/util/bytes.ts';
import type { MessageQuery, RawMessage } from '../../../client/session/topic-messages.ts';
import { changeOf } from '../../../client/session/znode-changes.ts';
import { inner } from '../../../tree/paths.ts';
import type { ZnodeTree } from '../../../tree/tree.ts';
import type { SelectedWrites } from './live-buffer.ts';
import { formatPosition, type Position } from './position.ts';

/** What a stream makes of the transactions that it selects. */
export interface StreamFormat<Element> {
  /** The path that its errors name, and what they call its elements. */
  readonly path: string;
  readonly noun: string;
  /** What a consumer can do after a loss of history. */
  readonly advice: string;
  transaction(selection: SelectedWrites): Element;
  /** Whether the tree shows that no transaction after `zxid` concerns the stream. */
  isQuietAfter?(zxid: Long, tree: ZnodeTree): boolean;
  /** A copy of the subtree, or a later position. */
  state?(zxid: Long, isCopy: boolean, changes: readonly ZnodeChange[]): Element;
}

interface Identified {
  readonly ensembleId: string | undefined;
}

export function changeSets(node: Identified, path: string): StreamFormat<ChangeSet> {
  const state = (zxid: Long, isCopy: boolean, changes: readonly ZnodeChange[]): ChangeSet => ({
    zxid: copyOfZxid(zxid),
    position: formatPosition(zxid, node.ensembleId),
    isCopy,
    changes,
  });
  const transaction = ({ header, writes }: SelectedWrites): ChangeSet => {
    const changes = writes.map((write) => changeOf(header, write));
    return state(header.zxid, false, changes);
  };
  return {
    path,
    noun: 'changes',
    advice: 'Start again with a copy: omit since, or set copyIfLost',
    transaction,
    state,
  };
}

/**
 * The last message of a transaction has the position of that transaction. A log can be read only after one of its
 * entries, so the others have the position of the transaction before, and then a dot and their number.
 */
export function topicMessages(
  node: Identified,
  { topic, mayRead }: MessageQuery,
  since: Position,
): StreamFormat<Iterator<RawMessage, void>> {
  const at = (zxid: Long): string => formatPosition(zxid, node.ensembleId);
  function* messagesIn({ header, previous, writes }: SelectedWrites): Generator<RawMessage, void> {
    const last = writes.findLast((write) => 'data' in write);
    let before: string | undefined;
    const skipped = zxidEquals(previous, since.zxid) ? (since.messages ?? 0) : 0;
    let count = 0;
    for (const write of writes) {
      if (!('data' in write) || ++count <= skipped) continue;
      const position = write === last ? at(header.zxid) : `${(before ??= at(previous))}.${count}`;
      yield { data: write.data ?? ('' as Octets), position };
    }
  }
  const transaction = (selection: SelectedWrites): Iterator<RawMessage, void> => {
    if (mayRead === undefined || selection.writes.every((write) => !('acl' in write) || mayRead(write.acl)))
      return messagesIn(selection);
    throw new ZabError('NO_AUTH', `NO_AUTH ${topic}: the session may not read a message`, 'not-done', topic);
  };
  const advice = 'Subscribe again without since, and then read the state that they concern';
  const isQuietAfter = (zxid: Long, tree: ZnodeTree): boolean => {
    const last = tree.exists(`${inner(topic)}/${TOPIC_INTERNALS}`)?.mzxid;
    return last !== undefined && compareZxid(last, zxid) <= 0;
  };
  return { path: topic, noun: 'messages', advice, transaction, isQuietAfter };
}
