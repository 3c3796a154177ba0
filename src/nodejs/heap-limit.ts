/*
 * V8 reports only the sum of its two generations. The young one can be most of a small heap and holds nothing for long,
 * so the limit that ends a process is that of the old one. All sizes in this file are in MiB.
 */

/** What a thread can learn about the size of its heap. */
export interface HeapSources {
  /** The limit of both generations. */
  readonly total: number;
  /** The memory of the machine or the container, as Node.js sees it. */
  readonly memory: number;
  /** `NODE_OPTIONS`, followed by the command line. They need not show what the process was started with. */
  readonly flags: string;
  /** The `resourceLimits` of a worker. Flags override them without changing these figures. */
  readonly worker?: { readonly maxOldGenerationSizeMb?: number; readonly maxYoungGenerationSizeMb?: number };
}

const LARGEST_SEMI_SPACE = 64;

/** The young generation consists of three semi-spaces, whose size is a power of two. */
const youngGeneration = (semiSpace: number): number => 3 * 2 ** Math.ceil(Math.log2(Math.max(1, semiSpace)));

/**
 * The limit of the old generation. A size that is stated somewhere counts only if the total confirms it, by leaving
 * exactly a young generation. If none does, the largest young generation that V8 might have chosen is subtracted.
 */
export function oldGenerationLimit({ total, memory, flags, worker }: HeapSources): number {
  const flag = (name: string): number | undefined => {
    const last = [...flags.replaceAll('_', '-').matchAll(new RegExp(`-${name}[= ]+"?([\\d.]+)`, 'g'))].at(-1);
    return Number(last?.[1]) || undefined;
  };
  const percentage = flag('max-old-space-size-percentage');
  const stated = percentage === undefined ? flag('max-old-space-size') : Math.floor((memory * percentage) / 100);
  const byDefault = Math.min(Math.max(256, memory / 2), memory < 15 * 1024 ? 2048 : 4096);
  const isConfirmed = (old: number): boolean => Math.abs(total - old - youngGeneration((total - old - 1) / 3)) < 1;
  const confirmed = [stated, worker?.maxOldGenerationSizeMb, byDefault].find((old) => old && isConfirmed(old));
  if (confirmed !== undefined) return confirmed;

  const chosen =
    flag('max-heap-size') === undefined
      ? (worker?.maxYoungGenerationSizeMb ?? 0) / 3 || Math.min(LARGEST_SEMI_SPACE, memory / 64)
      : Math.min(LARGEST_SEMI_SPACE, total / 32);
  const rest = total - youngGeneration(flag('max-semi-space-size') ?? chosen);
  return Math.min(stated ?? total, Math.max(rest, total / 16));
}
