/**
 * Any node can cause these warnings on a busy test machine, so a test in real time that forbade them would assert a
 * timing. test/system/ordinary-day forbids them in simulated time.
 */
export const SLOW_MACHINE =
  /the event loop was blocked|fsync-ing the write ahead log|the disk is stalled|is waiting to start/;
