import { createHash } from 'node:crypto';
import type { ClientRateLimitInfo, Store } from 'express-rate-limit';
import type { EnsembleNode } from 'zab-ensemble';
import { int, SharedMap } from 'zab-ensemble/recipes';

const timeout = 2000;

/** A `keyGenerator` can return a secret token, more than the 1024 characters of a map's key, or even `undefined`. */
const hashOf = (key: string): string =>
  createHash('sha256')
    .update(JSON.stringify([key]))
    .digest('base64url');

/**
 * A store for express-rate-limit that counts the requests of all instances in fixed windows.
 *
 * It differs from the package's MemoryStore in these ways:
 * - Stores with the same `path` share their counts. Give each limiter its own, such as `/login-hits`.
 * - A call has taken effect only when its promise resolves, and `decrement` never starts a window.
 * - `shutdown` keeps the counts, because other instances use them.
 * - A call fails after 2 s without a quorum. The limiter's `passOnStoreError` decides whether the request fails too.
 */
export async function openRateLimitStore(node: EnsembleNode, path = '/hits'): Promise<Store> {
  const hits = await SharedMap.open(node, path, { codec: int });
  let ttl = 60_000;
  const infoOf = (hash: string, totalHits: number): ClientRateLimitInfo => ({
    totalHits,
    resetTime: new Date(Date.now() + (hits.ttlOf(hash) ?? 0)),
  });
  return {
    // Without a prefix, the package reports a request that passes two limiters as counted twice.
    prefix: `${path}/`,
    init: ({ windowMs }) => void (ttl = windowMs),
    async increment(key) {
      const hash = hashOf(key);
      // Only the first hit of a window sets the deadline.
      return infoOf(hash, await hits.increment(hash, 1, { ttl, keepTtl: true, timeout }));
    },
    decrement: async (key) => void (await hits.update(hashOf(key), (count) => count && count - 1, { timeout })),
    async get(key) {
      await hits.sync({ timeout });
      const count = hits.get(hashOf(key));
      return count === undefined ? undefined : infoOf(hashOf(key), count);
    },
    resetKey: async (key) => void (await hits.delete(hashOf(key), { timeout })),
    async resetAll() {
      await hits.sync({ timeout });
      const hashes = [...hits.keys()];
      while (hashes.length > 0) await Promise.all(hashes.splice(-1000).map((hash) => hits.delete(hash, { timeout })));
    },
    shutdown: () => hits.close(),
  };
}
