import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** The files that take minutes, in the order in which they start. */
export const SLOW: readonly string[] = [
  'test/compatibility/interop/matrix/matrix.test.ts',
  'test/compatibility/interop/mixed-config.test.ts',
  'test/compatibility/interop/mixed.test.ts',
  'test/compatibility/interop/differential/ours.test.ts',
  'test/compatibility/interop/mixed-datadir.test.ts',
  'test/compatibility/interop/mixed-paused.test.ts',
  'test/compatibility/interop/rolling-move.test.ts',
  'test/compatibility/interop/mixed-snap.test.ts',
  'test/compatibility/interop/rolling-security.test.ts',
  'test/unit/recipes/rules.long.test.ts',
  'test/unit/io/storage/crash.long.test.ts',
  'test/compatibility/package/git.test.ts',
  'test/system/manual/examples.test.ts',
];

/** The files that are in every sample, because they guard the compatibility with the releases. */
export const ALWAYS: readonly string[] = [
  'test/compatibility/interop/rolling-upgrade.test.ts',
  'test/compatibility/releases/fleet.long.test.ts',
];

/** Sample `index` of `count`, from 1. */
interface Shard {
  readonly index: number;
  readonly count: number;
}

function rankOf(file: string): number {
  const index = SLOW.findIndex((path) => file.endsWith(path));
  return index === -1 ? SLOW.length : index;
}

/** Deals the files out in turn, the slow ones first, so that all samples take about the same time. */
export function sampleOf(files: readonly string[], { index, count }: Shard): string[] {
  const always = files.filter((file) => ALWAYS.some((path) => file.endsWith(path))).sort();
  const others = files.filter((file) => !always.includes(file)).sort();
  return [...always, ...others.sort((a, b) => rankOf(a) - rankOf(b)).filter((_, i) => i % count === index - 1)];
}

/**
 * Starts the slow files first. In a clean clone Vitest orders by size, so one of them could end the run alone. With
 * `--shard`, selects a sample.
 */
export class SlowFirst extends BaseSequencer {
  override async shard(files: TestSpecification[]): Promise<TestSpecification[]> {
    const paths = files.map(({ moduleId }) => moduleId);
    const sample = sampleOf(paths, this.ctx.config.shard as Shard);
    return files.filter(({ moduleId }) => sample.includes(moduleId));
  }

  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).sort((a, b) => rankOf(a.moduleId) - rankOf(b.moduleId));
  }
}
