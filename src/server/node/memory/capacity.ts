import { LEVELS } from '../../../base/util/memory-levels.ts';

/** The bytes of one thread's heap, and of its buffers, where a large tree keeps its small znodes. */
export type MemoryUse = Readonly<Record<'heap' | 'buffers', number>>;
/** The limits of the `heap` and the `process`, its `overhead` outside this thread's use, and its number of `trees`. */
export type MemoryLimits = Readonly<Record<'heap' | 'process' | 'overhead' | 'trees', number>>;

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
    return Math.max(LEVELS.floor * limit, size + (ceiling * limit - fixed - cost) / factor);
  };
  const heap = Math.max(0, now.heap - empty.heap);
  const buffers = Math.max(0, now.buffers - empty.buffers);
  const otherTrees = (2 * limits.trees - 1) * size;
  const fixed = limits.overhead + empty.heap + empty.buffers;
  return Math.floor(
    Math.min(
      extrapolate(limits.heap, LEVELS.planned.heap, empty.heap, heap + Math.min(size, heap)),
      extrapolate(limits.process, LEVELS.planned.process, fixed, heap + buffers + otherTrees),
    ),
  );
}

/** Whether what is in use has taken the room for a second tree, and begins to take that of the buffers. */
export function isOverfull(size: number, { heap, buffers }: MemoryUse, limits: MemoryLimits): boolean {
  const total = limits.overhead + heap + buffers + (limits.trees - 1) * size;
  return heap > LEVELS.overfull.heap * limits.heap || total > LEVELS.overfull.process * limits.process;
}
