import type { Store } from 'express-rate-limit';
import type { EnsembleNode } from 'zab-ensemble';
import { int, SharedMap } from 'zab-ensemble/recipes';

const timeout = 2000;

/** A store for express-rate-limit that counts the requests of all instances in fixed windows. */
export async function openRateLimitStore(node: EnsembleNode, path = '/hits'): Promise<Store> {
  const hits = await SharedMap.open(node, path, { codec: int });
  let ttl = 60_000;
  return {
    init: ({ windowMs }) => void (ttl = windowMs),
    async increment(key) {
      // Only the first hit of a window sets the deadline.
      const totalHits = await hits.update(key, (count = 0) => count + 1, { ttl, keepTtl: true, timeout });
      return { totalHits, resetTime: new Date(Date.now() + (hits.ttlOf(key) ?? 0)) };
    },
    decrement: async (key) => void (await hits.update(key, (count) => count && count - 1, { timeout })),
    resetKey: async (key) => void (await hits.delete(key, { timeout })),
  };
}
