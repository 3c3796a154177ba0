import { ZXID_NONE } from '../../base/model/zxid.ts';
import { Packet, type PingMessage, type QuorumMessage } from '../messages.ts';

/** Tells the other end of a synchronisation to keep waiting (docs/internals/protocol/extension.md#progress). */
export const PROGRESS: PingMessage = {
  type: Packet.PING,
  zxid: ZXID_NONE,
  touches: null,
  extension: { progress: true },
};

/** A learner answers every PING. This answer reports no progress, and confirms no leadership. */
export const PROGRESS_REPLY: PingMessage = { ...PROGRESS, touches: [] };

/** Whether a message is one of these two. */
export const isProgressPing = (m: QuorumMessage): boolean => m.type === Packet.PING && m.extension?.progress === true;
