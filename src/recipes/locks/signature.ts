import type { Session } from '../../api/session.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { runtimeOf } from '../runtime/runtime.ts';
import { uniqueId } from '../runtime/znodes/own-znode.ts';
import { JoinedQueues } from './shared-wait-queue.ts';

/* The name of a contender's znode says which process has created it. That costs no write, and leaves its data to the label. */

/**
 * A session with more tickets than this gives further ones short names. The transaction that closes a session lists its
 * ephemeral znodes, and Apache ZooKeeper fails on one over 1 MiB (ZOOKEEPER-4306).
 */
const MOST_SIGNED = 1000;

/** The unique part of a contender's name. */
export function signedId(session: Session, wallTime: number): string {
  const id = uniqueId(session, wallTime);
  const { processName } = internalsOf(session);
  if (processName === undefined || runtimeOf(session).one(JoinedQueues).tickets >= MOST_SIGNED) return id;
  return `${id}-on-${processName.replace(':', '-')}`;
}

/** The process that has created a contender, as `host:pid`. Undefined if its name does not say. */
export function signerOf(name: string): string | undefined {
  const [, host, pid] =
    /^(?:_c_)?-?[\da-f]+-[\da-z.]+-\d+-on-([a-z\d.-]{1,63}?)-(\d+)(?:$|_|-(?:lock-|latch-|lease-|__))/.exec(name) ?? [];
  return host && `${host}:${pid}`;
}
