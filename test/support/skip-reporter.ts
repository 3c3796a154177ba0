import type { Reporter, TestModule, Vitest } from 'vitest/node';
import { missingPrerequisites } from './prerequisites.ts';

/** Ends a run with the tests that it skipped, and with what this machine lacks. */
export class SkipReporter implements Reporter {
  #isFiltered = false;

  onInit({ config }: Vitest): void {
    this.#isFiltered = config.testNamePattern !== undefined;
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    const skipped = modules.flatMap((module) =>
      [...module.children.allTests()]
        .filter(({ options }) => options.mode === 'skip')
        .map(({ fullName }) => `  ${module.relativeModuleId}: ${fullName}`),
    );
    if (skipped.length === 0 || this.#isFiltered) return;
    console.log(`Skipped:\n${skipped.sort().join('\n')}\nThis machine lacks: ${missingPrerequisites().join(', ')}.\n`);
  }
}
