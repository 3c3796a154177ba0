import type { EnsembleNode } from '../../api/node.ts';
import type { Session } from '../../api/session.ts';
import { formatZxid } from '../../base/model/zxid.ts';

/** The method that `console.log` of Node.js calls to format an object. */
export const INSPECT: unique symbol = Symbol.for('nodejs.util.inspect.custom');

/** A session as shown in logs and JSON. It omits the password, which together with the id allows a takeover. */
export function sessionSummary({ id, state, timeout, readOnly }: Session): object {
  return { id: formatZxid(id), state, timeout, readOnly };
}

/** A node as shown in logs and JSON. */
export function nodeSummary({ id, role, leaderId, epoch, serving }: EnsembleNode): object {
  return { id, role, leaderId, epoch, serving };
}
