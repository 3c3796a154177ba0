import type { EnsembleNode } from '../api/node.ts';
import type { Session } from '../api/session.ts';
import { formatZxid } from '../model/zxid.ts';

/** The method that Node's `console.log` calls to show an object. */
export const INSPECT: unique symbol = Symbol.for('nodejs.util.inspect.custom');

/**
 * The form of a session in logs and JSON. It has no password: with that and the id any program can
 * take the session over.
 */
export function sessionSummary({ id, state, timeout, readOnly }: Session): object {
  return { id: formatZxid(id), state, timeout, readOnly };
}

/** The form of a node in logs and JSON. */
export function nodeSummary({ id, role, leaderId, epoch, serving }: EnsembleNode): object {
  return { id, role, leaderId, epoch, serving };
}
