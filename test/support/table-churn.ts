/** A smaller table is rebuilt so often that its deleted entries cost nothing. */
const LARGE = 200;

/**
 * How often `work` deletes one key from one large `Map` or `Set`, at most. V8 walks that many dead entries for each miss
 * of the key.
 */
export async function repeatedDeletions(work: () => unknown): Promise<number> {
  const counts = new Map<object, Map<unknown, number>>();
  let most = 0;
  const restores = [Map.prototype, Set.prototype].map((prototype) => {
    const original = prototype.delete;
    prototype.delete = function (this: Set<unknown>, key: unknown): boolean {
      if (this.size >= LARGE && this.has(key)) {
        const byKey = counts.get(this) ?? new Map<unknown, number>();
        const count = (byKey.get(key) ?? 0) + 1;
        counts.set(this, byKey.set(key, count));
        most = Math.max(most, count);
      }
      return original.call(this, key);
    };
    return () => (prototype.delete = original);
  });
  try {
    await work();
  } finally {
    for (const restore of restores) restore();
  }
  return most;
}
