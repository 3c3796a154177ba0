import type { MultiOperation, MultiResult } from '../../../api/operations.ts';
import type { Session } from '../../../api/session.ts';
import { confirming } from '../lease.ts';
import { sentOnce } from '../retry.ts';

export interface SendOptions {
  readonly signal?: AbortSignal;
  /** Throws if the operations must not be sent any more. */
  verify?(): void;
  /** Called each time the transaction is handed to the session. */
  sending?(): void;
}

/**
 * Executes a transaction without a marker. Rejects with a transient error if the reply is lost, so it is for callers
 * that can tell from the tree what became of their operations. The requests that `sent` makes follow it directly.
 */
export function atMostOnce(
  session: Session,
  operations: readonly MultiOperation[],
  { signal, verify, sending, sent }: SendOptions & { sent?(): void },
): Promise<readonly MultiResult[]> {
  return sentOnce(session, signal, () => {
    verify?.();
    if (!signal?.aborted) sending?.();
    const reply = confirming(session, request(session, operations, signal));
    sent?.();
    return reply;
  });
}

/** Sends a single create as a plain request, because the result of a create inside a multi can lack its Stat. */
function request(
  session: Session,
  operations: readonly MultiOperation[],
  signal?: AbortSignal,
): Promise<MultiResult[]> {
  const [first] = operations;
  if (operations.length === 1 && first.type === 'create') {
    const { type, path, data, mode, acl, ttl } = first;
    return session.create(path, data, { signal, mode, acl, ttl }).then((created) => [{ type, ...created }]);
  }
  if (operations.length === 1 && first.type === 'delete')
    return session.delete(first.path, { signal, version: first.version ?? -1 }).then(() => [{ type: 'delete' }]);
  return session.multi(operations, { signal });
}
