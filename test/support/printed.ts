import { onTestFinished, vi } from 'vitest';
import { SLOW_MACHINE } from './slow-machine.ts';

/** Collects what the default logger prints and the process warnings, from now until the end of the test. */
export function printedLines(onLine: () => void = () => {}): string[] {
  const lines: string[] = [];
  const collect = (line: unknown): void => {
    if (SLOW_MACHINE.test(String(line))) return;
    lines.push(String(line));
    onLine();
  };
  for (const spy of [vi.spyOn(console, 'error'), vi.spyOn(process, 'emitWarning')]) {
    spy.mockImplementation(collect);
    onTestFinished(() => spy.mockRestore());
  }
  return lines;
}
