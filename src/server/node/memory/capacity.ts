import { ACCOUNT } from '../../../base/util/memory-account.ts';
import type { MemoryLimits, MemoryUse } from '../../../seams/memory-meter.ts';

/**
 * The part of each limit that can be planned. The rest is for the memory account, the reserve and garbage. V8 ends a
 * process whose heap is still 80% full after several collections in quick succession.
 */
const HEAP_CEILING = 0.7;
const PROCESS_CEILING = 1 - ACCOUNT.ofProcess;
/** These lie above the ceilings, and below the level at which a map could not be opened again. */
const OVERFULL = { heap: 0.72, process: 0.82 };
/** A tree below this part of the memory is not what exhausts it, so it is never refused. */
const FLOOR = 1 / 32;
/** The memory that a byte of the tree is assumed to take before there is evidence, and the bounds of that factor. */
export const COST = { prior: 4, min: 2, max: 32 };
/** The prior counts as much as the evidence of a tree with this part of the memory. */
const PRIOR_WEIGHT = 1 / 64;

/**
 * The footprint up to which a thread can hold the tree, in bytes. What a byte costs depends on the application: a map
 * keeps it in decoded form too, and a small znode might not be in the heap at all. So the free memory is divided by what
 * the present tree, of `size` bytes, has cost since `empty`. Room is kept for a second tree, which a server builds when
 * it receives a snapshot.
 */
export function capacityOf(size: number, now: MemoryUse, empty: MemoryUse, limits: MemoryLimits): number {
  const extrapolate = (limit: number, ceiling: number, fixed: number, cost: number): number => {
    if (limit === Number.POSITIVE_INFINITY) return limit;
    const weight = PRIOR_WEIGHT * limit;
    const factor = Math.min(COST.max, Math.max(COST.min, (cost + COST.prior * weight) / (size + weight)));
    return Math.max(FLOOR * limit, size + (ceiling * limit - fixed - cost) / factor);
  };
  const heap = Math.max(0, now.heap - empty.heap);
  const buffers = Math.max(0, now.buffers - empty.buffers);
  const otherTrees = (2 * limits.trees - 1) * size;
  const fixed = limits.overhead + empty.heap + empty.buffers;
  return Math.floor(
    Math.min(
      extrapolate(limits.heap, HEAP_CEILING, empty.heap, heap + Math.min(size, heap)),
      extrapolate(limits.process, PROCESS_CEILING, fixed, heap + buffers + otherTrees),
    ),
  );
}

/** Whether what is in use has taken the room for a second tree, and begins to take that of the buffers. */
export function isOverfull(size: number, { heap, buffers }: MemoryUse, limits: MemoryLimits): boolean {
  const total = limits.overhead + heap + buffers + (limits.trees - 1) * size;
  return heap > OVERFULL.heap * limits.heap || total > OVERFULL.process * limits.process;
}
