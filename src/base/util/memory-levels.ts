const MIB = 1 << 20;

/** The levels at which the use of memory has consequences. A fraction is a part of the limit that it refers to. */
export const LEVELS = {
  /** The memory account is the lesser of these. */
  account: { process: 1 / 4, heap: 1 / 2 },
  /** The budget plans up to here. The rest is for the account, the reserve and garbage. */
  planned: { process: 3 / 4, heap: 0.7 },
  /** Jobs add no keys to large maps beyond this level, so that those maps can still be opened again. */
  overfull: { process: 0.82, heap: 0.72 },
  /**
   * V8 ends a process whose `live` heap is still this full after several collections in quick succession. It collects
   * halfway between the live heap and the limit, so the level `withGarbage` shows the same without a collection.
   */
  exhaustedHeap: { live: 0.8, withGarbage: 0.9 },
  /** The process's memory is tight when less than both of these is free, and exhausted at half of that. */
  margin: { part: 1 / 4, bytes: 256 * MIB },
  /** A tree or maps below this level are not what exhausts the memory, so they are never refused. */
  floor: 1 / 32,
  /** Less garbage than this is not worth a collection. */
  garbage: 1 / 64,
  /** A collection is asked for, in this part of the `time`, if a tree `fills` a capacity that has `fallen` this far. */
  recovery: { fallen: 0.9, fills: 0.95, time: 1 / 100 },
  /** The memory is read after this much traffic. */
  traffic: 1 / 1024,
  /** The cap on the young generation under a limit of up to `limit` bytes that V8 does not see. */
  young: { part: 1 / 32, limit: 1024 * MIB },
} as const;
