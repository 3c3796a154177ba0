import { DefaultReporter, type TestModule } from 'vitest/node';

/** Lists only the files that fail. Unlike Vitest's minimal reporter, it shows its progress on a terminal. */
export class BriefReporter extends DefaultReporter {
  protected override printTestModule(module: TestModule): void {
    if (module.state() === 'failed') super.printTestModule(module);
  }
}
