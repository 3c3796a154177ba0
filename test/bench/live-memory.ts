import { setImmediate as nextTurn } from 'node:timers/promises';

/*
 * The tables of a tree are in memory that threads could share, which `process.memoryUsage` leaves out. So a process
 * that imports this module counts it.
 */
let shared = 0;
const freed = new FinalizationRegistry<number>((bytes) => {
  shared -= bytes;
});
globalThis.SharedArrayBuffer = class extends SharedArrayBuffer {
  constructor(bytes: number) {
    super(bytes);
    shared += bytes;
    freed.register(this, bytes);
  }
};

/** Bytes of live heap and buffers after a full collection; needs --expose-gc. */
export async function liveBytes(): Promise<number> {
  const { gc } = globalThis;
  if (gc === undefined) throw new Error('start the process with --expose-gc');
  gc();
  await nextTurn();
  gc();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external + shared;
}
