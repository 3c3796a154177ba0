import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** The files that take minutes, in the order in which they start. */
const SLOW = [
  'test/interop/matrix/matrix.test.ts',
  'test/interop/mixed-config.test.ts',
  'test/interop/mixed.test.ts',
  'test/interop/differential/ours.test.ts',
  'test/interop/mixed-datadir.test.ts',
  'test/interop/mixed-paused.test.ts',
  'test/interop/rolling-move.test.ts',
  'test/interop/mixed-snap.test.ts',
  'test/interop/rolling-security.test.ts',
  'test/recipes/rules.long.test.ts',
  'test/storage/crash.long.test.ts',
  'test/package/git.test.ts',
  'test/manual/examples.test.ts',
];

/** Starts the slow files first. In a clean clone Vitest orders by size, so one of them could end the run alone. */
export class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => {
      const index = SLOW.findIndex((path) => moduleId.endsWith(path));
      return index === -1 ? SLOW.length : index;
    };
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b));
  }
}
