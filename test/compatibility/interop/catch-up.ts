import type { Session } from '../../../src/index.ts';

/**
 * Resolves when the session's server has applied everything committed before the call. Use it instead of `sync` where
 * that server may be Apache's leader, which answers a `sync` at once, even before it has applied a write that a
 * follower has acknowledged to its client. A transaction waits for its turn.
 */
export async function catchUp(session: Session): Promise<void> {
  await session.multi([{ type: 'check', path: '/' }]);
}
