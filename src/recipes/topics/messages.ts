import type { KeptSession } from '../../api/kept-session.ts';
import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { OPERATION_BYTES } from '../runtime/writer/plan.ts';

/* Turns messages into operations, for `Topic.publish` and for `tx.publish`. */

/** What a message needs of its topic. */
export interface TopicPart {
  readonly source: Session | KeptSession;
  readonly path: string;
  /** The container of its markers and of the znode that carries its messages. */
  readonly parent: string;
  readonly carrier: string;
  /** Validates and encodes a value. Throws BAD_ARGUMENTS. */
  messageOf(value: unknown): Message;
  /** Throws BAD_ARGUMENTS, or rejects with it, if the topic's znodes would be part of a map. */
  checkPlace(session: Session, signal: AbortSignal): Promise<void> | undefined;
}

export interface Message {
  readonly topic: TopicPart;
  readonly data: Uint8Array | string;
}

/** By Topic. */
export const TOPIC_PARTS = new WeakMap<object, TopicPart>();

/** The estimated size of a message in a transaction. */
export const bytesOfMessage = ({ topic, data }: Message): number =>
  OPERATION_BYTES + topic.carrier.length + data.length;

/**
 * The carrier gets each message as its data, and is deleted in the same transaction. So only the log has them. The
 * write of the parent leaves the zxid of the last message in the tree.
 */
export function publication(messages: readonly Message[]): MultiOperation[] {
  const { carrier: path, parent } = messages[0].topic;
  const writes = messages.map(({ data }, i): MultiOperation => ({ type: i === 0 ? 'create' : 'setData', path, data }));
  return [...writes, { type: 'delete', path }, { type: 'setData', path: parent, data: null }];
}
