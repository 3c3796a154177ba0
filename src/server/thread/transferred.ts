import type { ToApplication, ToReplica } from './link.ts';

/** Smaller pieces are copied, which costs less. */
const LARGE = 16 * 1024;

/** The buffers to transfer with a message instead of copying them. */
export function transferred(message: ToApplication | ToReplica): ArrayBuffer[] {
  return message.kind === 'packets' && message.bytes.length >= LARGE ? [message.bytes.buffer as ArrayBuffer] : [];
}
