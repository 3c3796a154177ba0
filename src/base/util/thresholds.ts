/**
 * The sizes at which the code takes a different path: it truncates, splits, waits or changes its representation. No
 * simulated run is large enough to reach them, so the exploration draws tiny values
 * (test/simulation/sim/tiny-sizes.ts). Only tests write here, and V8 treats a field that was never written as a
 * constant. Read a field where it is used: a copy in a module constant would not be updated.
 */
export const THRESHOLDS = {
  // ---- tree ----

  /** The list of ephemerals in a closeSession is truncated at this size, or at `maxRequestBytes` if that is less. */
  closeSessionBytes: 0x7fffffff,
  /**
   * A tree with more znodes stores them outside V8's heap. A tree that expects this many does so from the first znode,
   * which avoids moving them and garbage collection pauses.
   */
  largeTree: 1 << 17,
  /** A page of the path index is split beyond this. Its capacity is 1024. */
  indexPageEntries: 768,
  /** Empty slabs that are kept for reuse. */
  spareSlabs: 16,
  /** A larger znode is not stored in a slab. At most `MAX_BLOCK`. */
  slabRecordBytes: 8192,
  /** A queue is compacted only after this many items have been taken from it. */
  queueSlack: 1024,
  /** Up to this size a `SteadyMap` keeps no entry for a deleted key, because its hash chains stay short. */
  steadyMapKeys: 128,
  /** The cleaner examines this many znodes at a time, which takes a few ms. */
  cleanerSeen: 20_000,
  /** The cleaner deletes this many znodes at a time. */
  cleanerDeleted: 500,
  /** From this length on the digest of a znode is faster with the host's CRC-32. */
  hostCrcBytes: 2048,

  // ---- snapshots ----

  /** A slice ends when its paths and data reach this size, because a znode can hold a megabyte. */
  snapshotSliceBytes: 0x20000,
  /** A snapshot file is written in chunks of about this size. */
  snapshotChunkBytes: 0x40000,
  /** Znodes that the encoder takes at a time: few, because each can hold a megabyte. */
  snapshotPull: 32,
  /** The number of znodes in a file is estimated from this much of it. */
  snapshotSampleBytes: 0x8000,
  /** Znodes that the decoder delivers at a time. */
  snapshotBatch: 1024,
  /** A new snapshot is due after this many log files. */
  logFilesPerSnapshot: 100,
  /** A new snapshot is due when the tree has lost half of its size, and at least this many bytes. */
  shrunkTreeBytes: 8 << 20,

  // ---- storage ----

  /** Entries that are encoded for the log in one turn of the event loop. */
  logTurnEntries: 250,
  /** A batch for the log takes no further entries beyond this, and a larger append is split. */
  logBatchBytes: 0x200000,
  /** A larger batch is written in several durable pieces. At most half of `MAX_TORN_BYTES`. */
  logWriteBytes: 0x800000,
  /** A small write fills this much of the preallocated hole with zeros. */
  logZeroBytes: 0x20000,
  /** The distance between the bookmarks that are set while the log is written. */
  logBookmarkBytes: 4 << 20,
  /** The longest read of a file. */
  fileReadBytes: 0x10000,
  /** From this length on a checksum is faster through a DataView. */
  checksumViewBytes: 8192,

  // ---- replication ----

  /**
   * The highest counter of a zxid. The request after it makes the ensemble start a new epoch. If the counter
   * overflowed, new transactions would sort before old ones and be lost (ZOOKEEPER-1277, ZOOKEEPER-2789,
   * ZOOKEEPER-4883).
   */
  lastCounter: 0xfffffffe,
  /** The cache of committed transactions drops its oldest ones beyond this. */
  commitLogBytes: 8 << 20,
  /** A learner that misses more of the log gets a snapshot. */
  logSyncBytes: 64 << 20,
  /** The leader holds this much of the log at a time for one learner. */
  logPieceBytes: 1 << 20,
  /** Znodes in a slice of a snapshot for a learner. */
  syncSliceZnodes: 500,
  /** Transactions in a slice of a synchronisation: about a millisecond of work. */
  syncSliceBytes: 0x10000,
  /** The pause between two batches of INFORMs is this many ms for each observer. */
  informPauseMs: 2,
  /** A batch of this size does not wait for the end of the pause. */
  informBatchBytes: 256 * 1024,
  /** The next slice waits while the link holds more bytes than this. */
  linkHighWater: 1 << 20,
  /** Entries that were read from the log are packed into blocks of this size. */
  packedBlockBytes: 0x40000,
  /** Small copies of received bytes share blocks of this size. */
  copyBlockBytes: 64 * 1024,
  /**
   * After this many bytes, the rest waits for the next turn of the event loop. That is a few ms of work, and megabytes
   * can be readable at a time.
   */
  linkTurnBytes: 128 * 1024,
  /** What the links of a server write in one turn of the event loop, in equal shares. */
  linkWriteBytes: 2 << 20,
  /** Smaller chunks do not count, because not much can follow them in the same turn. */
  linkFullChunk: 16 * 1024,
  /**
   * What a synchronisation reads at a time. Its code often runs for the first time in a process, and
   * is many times slower then.
   */
  linkPieceBytes: 16 * 1024,
  /** Replaces `linkPieceBytes` after NEWLEADER, where each 20-byte COMMIT causes a transaction to be applied. */
  linkLatePieceBytes: 2 * 1024,
  /**
   * A link's input or output buffer that has grown beyond this is replaced. It can hold a few of the largest values.
   */
  linkKeptBytes: 4 << 20,

  // ---- backpressure ----

  /** The largest memory account (memory-account.ts). A small account lowers many of the other sizes in this file. */
  accountBytes: Number.POSITIVE_INFINITY,
  /** Backlogs are checked after this many bytes of commits, because the writes of one tick can fill a container. */
  backlogCheckBytes: 128 * 1024,
  /** The leader proposes nothing more while this much is uncommitted. */
  proposalWindowBytes: 4 << 20,
  /** After this many ms of proposing the leader lets the event loop run. */
  proposalTurnMs: 10,
  /** A learner, or an application whose replica has its own thread, keeps this much of writes in flight. */
  requestWindowBytes: 8 << 20,
  /**
   * The request window as a number of writes, also for a network client beside others. More would add little
   * throughput, and every other write would wait for them.
   */
  requestWindowWrites: 1500,
  /** A session's share of one round of queued requests. */
  fairShareBytes: 32 * 1024,
  /** A sync that follows more writes of its session than this is sent only when they have been applied. */
  writesBeforeSync: 8,
  /** An in-process session takes no further call while the results that its callers have yet to get are this large. */
  unseenResultBytes: 32 << 20,
  /** A smaller read does not count, because any call that waits takes about as much memory. */
  smallReadBytes: 2048,
  /** After this many ms of such reads the session lets the event loop run. */
  readTurnMs: 10,

  // ---- change streams ----

  /** A stream keeps this much of the transactions that its consumer has not taken. It reads older ones from the log. */
  changeBufferBytes: 4 << 20,
  /** A stream reads this much from the log at a time. */
  changeBatchBytes: 1 << 20,
  /** After this much work the streams of a node let the event loop run: some hundred small transactions. */
  changeTurnBytes: 128 * 1024,
  /** After this many transactions in other subtrees it reports its position. */
  changeProgressTxns: 1000,

  // ---- threads ----

  /**
   * Snapshot znodes that are sent in one turn. The application processes the first ones with code that is not yet
   * optimised.
   */
  feedSliceZnodes: 100,
  /** The transactions after a snapshot are sent in pieces of roughly this many bytes. */
  feedPieceBytes: 0x4000,
  /** A snapshot waits while the application has not read more bytes than this. */
  feedHighWater: 1 << 20,
  /** Transactions that the application does not wait for are held back up to this size. */
  feedHeldBytes: 32 * 1024,
  /** The application reports what it has read after this much, or with its next reply to something else. */
  feedAckBytes: 64 * 1024,
  /** An output buffer between threads that has grown beyond this is replaced. */
  feedKeptBytes: 256 * 1024,

  // ---- clients ----

  /** An output buffer of the client port that has grown beyond this is not reused. */
  portKeptBytes: 2 << 20,
  /** The total size of the output buffers that are kept for reuse. */
  portIdleBytes: 32 << 20,
  /**
   * With more bytes than this to send, the port accepts no more requests from a client until the client has read some.
   */
  portHighWater: 1 << 20,
  /** A client is behind when it has not confirmed this many bytes of its feeds. */
  portFeedWindow: 128 * 1024,
  /** A feed holds back any number of znodes with more data than this. */
  portSmallDataBytes: 1024,
  /** A longer output is written in pieces of this size, which show whether the client is reading. */
  portPieceBytes: 256 * 1024,
  /**
   * A connection is closed when more bytes of events than this wait for its client. Backpressure limits only replies.
   */
  portBacklog: 64 << 20,
  /**
   * The limit for all clients together, in bytes. Beyond it the port accepts requests only from clients that have read
   * everything, reads of more than `portHighWater` wait, and that also replaces `portBacklog`.
   */
  portTotalBacklog: 256 << 20,
  /** The port applies backpressure while the requests in flight are this large. */
  portRequestBytes: 128 << 20,
  /** The ms that all clients together get in one turn of the event loop. A single request can take longer. */
  portTurnMs: 10,
  /** The most connections that get their output right after a batch of commits, instead of at the end of the turn. */
  portBatchFlushes: 64,
  /** A read of more weight waits while there is no memory for more output. See `ClientReads.weightOf`. */
  largeReadWeight: 32 * 1024,
  /** A read of more weight takes about a millisecond, so it goes behind the small requests that wait for their turn. */
  heavyReadWeight: 512 * 1024,
  /** The weight of all reads that are answered as soon as the writes before them are applied: a few ms of work. */
  queuedReadWeight: 4 << 20,
  /** Listings of one client that can be queued after its writes. They are all answered in one turn. */
  queuedListings: 32,
  /** The encoded list of children is cached from this many children on. */
  cachedListingChildren: 64,
  /** The size of that cache. */
  listingCacheBytes: 16 << 20,
  /** Handshakes that can wait for the server to catch up or start serving. */
  heldHandshakes: 10_000,
  /**
   * The largest request that restores watches, in bytes. ZooKeeper's clients use the same limit, because a server
   * closes the connection on a request above its own limit.
   */
  setWatchesBytes: 128 * 1024,
  /** An output buffer of a client that has grown beyond this is replaced. */
  clientKeptBytes: 65_536,

  // ---- recipes ----

  /** Names, elements or keys that a recipe handles in one slice. */
  recipeSliceItems: 50,
  /** Slices that the recipes of a session run in one turn of the event loop. */
  recipeSlices: 32,
  /** How long the functions of updates and transactions run for one batch, in ms. */
  recipeBatchTime: 20,
};
