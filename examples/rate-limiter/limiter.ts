import { type CallOptions, type ProcedureCaller, ProcedureError, type Session, type Transaction } from 'zab-ensemble';

/*
 * A sliding-window rate limiter that all instances of a service share: at most `limit` requests of one key in any
 * `window` ms. Each key has a znode with the times of its recent requests. The procedure runs on the leader, so no
 * request comes between its read and its write, and only one clock counts. A new leader whose clock is ahead shortens
 * one window by that much.
 */

export interface Limit {
  readonly limit: number;
  readonly window: number;
}

function admit(tx: Transaction, { key, limit, window }: Limit & { key: string }, { time }: ProcedureCaller) {
  if (typeof key !== 'string' || key.length > 200) tx.refuse('BAD_KEY');
  if (![limit, window].every(Number.isSafeInteger) || limit < 1 || limit > 1000 || window < 1) tx.refuse('BAD_LIMIT');
  const path = `/rate-limits/key-${encodeURIComponent(key)}`;
  const recent = ((tx.getData(path)?.json() ?? []) as number[]).filter((at) => at > time - window);
  if (recent.length >= limit) tx.refuse('RATE_LIMITED', { retryAfter: recent[recent.length - limit] + window - time });
  // The leader deletes the znode once the key was idle for a window, when it no longer limits anything.
  tx.set(path, JSON.stringify([...recent, time]), { mode: 'persistentTtl', ttl: window });
  return { result: { remaining: limit - recent.length - 1 } };
}

/** Pass these to every instance: `createEnsembleNode<typeof procedures>({ procedures, ... })`. */
export const procedures = { admit };

export type Decision = { allowed: true; remaining: number } | { allowed: false; retryAfter: number };

/**
 * Returns a function that decides on one request. Use the same `limit` for a key everywhere. Without a quorum the
 * function rejects, and the caller chooses whether to fail open. A request with an unknown outcome might have used a
 * slot, so the limit holds in any case.
 */
export function rateLimiter(session: Session<typeof procedures>, limit: Limit) {
  return async (key: string, options: CallOptions = { timeout: 2000 }): Promise<Decision> => {
    try {
      const { result } = await session.call('admit', { key, ...limit }, options);
      return { allowed: true, remaining: result.remaining };
    } catch (error) {
      if (!(error instanceof ProcedureError && error.reason === 'RATE_LIMITED')) throw error;
      return { allowed: false, retryAfter: (error.details as { retryAfter: number }).retryAfter };
    }
  };
}
