import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** The costliest files, in the order in which they start. */
export const SLOW: readonly string[] = [
  'test/compatibility/interop/rolling-upgrade.test.ts',
  'test/compatibility/interop/matrix/matrix.test.ts',
  'test/compatibility/interop/mixed-config.test.ts',
  'test/compatibility/interop/mixed.test.ts',
  'test/compatibility/interop/differential/ours.test.ts',
  'test/compatibility/interop/mixed-datadir.test.ts',
  'test/compatibility/interop/mixed-paused.test.ts',
  'test/compatibility/interop/rolling-move.test.ts',
  'test/compatibility/interop/mixed-snap.test.ts',
  'test/compatibility/interop/rolling-security.test.ts',
  'test/compatibility/package/git.thorough.test.ts',
  'test/system/manual/deployment.thorough.test.ts',
  'test/system/corruption/sweep.thorough.test.ts',
  'test/unit/recipes/runtime/rules.long.test.ts',
  'test/unit/recipes/runtime/capacity.long.test.ts',
  'test/unit/io/storage/crash.long.test.ts',
  'test/system/manual/getting-started.test.ts',
  'test/system/manual/examples.test.ts',
  'test/system/manual/own-service.test.ts',
  'test/compatibility/releases/recovery.long.test.ts',
  'test/unit/operations/admin/page.long.test.ts',
  'test/unit/operations/admin/page-changes.long.test.ts',
  'test/unit/testing/planted-bugs.long.test.ts',
  'test/system/ensemble/lost-disks.test.ts',
  'test/system/ensemble/shared-store.test.ts',
  'test/system/ordinary-day/ordinary-day.long.test.ts',
];

function rankOf(file: string): number {
  const index = SLOW.findIndex((path) => file.endsWith(path));
  return index === -1 ? SLOW.length : index;
}

/** Starts the slow files first. In a clean clone Vitest orders by size, so one of them could end the run alone. */
export class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    // A shared worker ends when the next file belongs to another project.
    return (await super.sort(files)).sort(
      (a, b) => a.project.name.localeCompare(b.project.name) || rankOf(a.moduleId) - rankOf(b.moduleId),
    );
  }
}
