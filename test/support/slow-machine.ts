/** Any node can cause these warnings on a busy test machine. */
export const SLOW_MACHINE = /the event loop was blocked|fsync-ing the write ahead log|the disk is stalled/;
