/**
 * The sizes at which the code takes another path: it cuts, splits, waits or changes its
 * representation. No simulated run is large enough to reach them, so the exploration draws tiny
 * values (test/sim/tiny-sizes.ts). Only tests write here, and V8 treats a field that was never
 * written as a constant. Read a field where it is used: a copy in a module constant would not follow.
 */
export const THRESHOLDS = {
  // ---- tree ----

  /** The list of ephemerals in a closeSession is cut here, or at `maxRequestBytes` if that is less. */
  closeSessionBytes: 0x7fffffff,
  /**
   * A tree of more znodes keeps them outside of V8's heap. One that expects so many does that from
   * the first znode, which saves moving them and pauses of the collector.
   */
  largeTree: 1 << 17,
  /** A page of the path index is split beyond this. It has room for 1024. */
  indexPageEntries: 768,
  /** Empty slabs that are kept for reuse. */
  spareSlabs: 16,
  /** A larger znode is not stored in a slab. At most `MOST_BLOCK`. */
  slabRecordBytes: 8192,
  /** A queue is compacted only after so many items have been taken from it. */
  queueSlack: 1024,
  /** The cleaner examines so many znodes at a time, which takes a few ms. */
  cleanerSeen: 20_000,
  /** It deletes so many at a time. */
  cleanerDeleted: 500,
  /** From this length on the digest of a znode is faster with the host's CRC-32. */
  hostCrcBytes: 2048,

  // ---- snapshots ----

  /** A slice ends when its paths and data are this long, because a znode may have a megabyte. */
  snapshotSliceBytes: 0x20000,
  /** A snapshot file is written in chunks of about this size. */
  snapshotChunkBytes: 0x40000,
  /** Znodes that the encoder takes at a time: few, because each may have a megabyte. */
  snapshotPull: 32,
  /** The number of znodes in a file is estimated from this much of it. */
  snapshotSampleBytes: 0x8000,
  /** Znodes that the decoder delivers at a time. */
  snapshotBatch: 1024,
  /** So many log files after the last snapshot make a new one due. */
  logFilesPerSnapshot: 100,

  // ---- storage ----

  /** Entries that are encoded for the log in one turn of the event loop. */
  logTurnEntries: 250,
  /** A batch for the log takes no further entries beyond this, and a larger append is split. */
  logBatchBytes: 0x200000,
  /** A larger batch is written in several durable pieces. At most half of `MAX_TORN_BYTES`. */
  logWriteBytes: 0x800000,
  /** A small write fills so much of the preallocated hole with zeros. */
  logZeroBytes: 0x20000,
  /** The longest read of a file. */
  fileReadBytes: 0x10000,
  /** From this length on a checksum is faster through a DataView. */
  checksumViewBytes: 8192,

  // ---- replication ----

  /**
   * The last counter of a zxid. The request after it makes the ensemble begin a new epoch. If the
   * counter overflowed, new transactions would sort before old ones and be lost (ZOOKEEPER-1277,
   * ZOOKEEPER-2789, ZOOKEEPER-4883).
   */
  lastCounter: 0xfffffffe,
  /** The cache of committed transactions drops its oldest ones beyond this. */
  commitLogBytes: 8 << 20,
  /** A learner that misses more of the log gets a snapshot. */
  logSyncBytes: 64 << 20,
  /** Znodes in a slice of a snapshot for a learner. */
  syncSliceZnodes: 500,
  /** Transactions in a slice of a synchronisation: about a millisecond of work. */
  syncSliceBytes: 0x10000,
  /** The next slice waits while the link holds more bytes than this. */
  linkHighWater: 1 << 20,
  /** Entries that were read from the log are packed into blocks of this size. */
  packedBlockBytes: 0x40000,
  /** Small copies of received bytes share blocks of this size. */
  copyBlockBytes: 64 * 1024,
  /**
   * After so many bytes the rest waits for the next turn of the event loop. That is a few ms of work,
   * and there can be megabytes to read at once.
   */
  linkTurnBytes: 128 * 1024,
  /** Smaller chunks do not count, because not much can follow them in the same turn. */
  linkFullChunk: 16 * 1024,
  /**
   * What a synchronisation reads at a time. Its code often runs for the first time in a process, and
   * is many times slower then.
   */
  linkPieceBytes: 16 * 1024,
  /** The same after NEWLEADER, where each COMMIT of 20 bytes has a transaction applied. */
  linkLatePieceBytes: 2 * 1024,
  /**
   * An input or output buffer of a link that has grown beyond this is replaced. It has room for a few of the largest
   * values.
   */
  linkKeptBytes: 4 << 20,

  // ---- backpressure ----

  /** The leader proposes nothing more while this much is uncommitted. */
  proposalWindowBytes: 4 << 20,
  /** After this many ms of proposing the leader lets the event loop run. */
  proposalTurnMs: 10,
  /** A learner, or an application whose replica has its own thread, keeps this much of writes in flight. */
  requestWindowBytes: 8 << 20,
  /** A session's share of one round of the requests that wait. */
  fairShareBytes: 32 * 1024,
  /** A sync behind more writes of its session is sent only when these have been applied. */
  writesBeforeSync: 8,

  // ---- threads ----

  /**
   * Znodes of a snapshot that are sent in one turn. The application takes the first ones with code that is still slow.
   */
  feedSliceZnodes: 100,
  /** The transactions behind a snapshot are sent in pieces of about so many bytes. */
  feedPieceBytes: 0x4000,
  /** A snapshot waits while the application has not read more bytes than this. */
  feedHighWater: 1 << 20,
  /** An output buffer between threads that has grown beyond this is replaced. */
  feedKeptBytes: 256 * 1024,

  // ---- clients ----

  /** An output buffer of the client port that has grown beyond this is not reused. */
  portKeptBytes: 2 << 20,
  /** The total size of the output buffers that are kept for reuse. */
  portIdleBytes: 32 << 20,
  /**
   * With more than this to send, the port takes no more requests from a client until the client has
   * read some, bytes.
   */
  portHighWater: 1 << 20,
  /**
   * With more than this to send, the connection is closed, bytes. Events and the replies to reads
   * behind a write can exceed `portHighWater`.
   */
  portBacklog: 64 << 20,
  /**
   * The limit for all clients together, bytes. Beyond it the port takes requests only from clients
   * that have read everything, and `portHighWater` takes the place of `portBacklog`.
   */
  portTotalBacklog: 256 << 20,
  /** The port stops reading while the requests in flight are this large. */
  portRequestBytes: 128 << 20,
  /** After this many ms of one client's requests the port lets the event loop run. */
  portTurnMs: 10,
  /** Listings of one client that may wait behind its writes. They are all answered in one turn. */
  queuedListings: 32,
  /** The encoded list of so many children is cached. */
  cachedListingChildren: 64,
  /** The size of that cache. */
  listingCacheBytes: 16 << 20,
  /** Handshakes that may wait for the server to catch up or serve. */
  heldHandshakes: 10_000,
  /**
   * Largest request that restores watches, bytes. ZooKeeper's clients use the same limit, because a
   * server ends the connection for a request over its own.
   */
  setWatchesBytes: 128 * 1024,
  /** An output buffer of a client that has grown beyond this is replaced. */
  clientKeptBytes: 65_536,
};
