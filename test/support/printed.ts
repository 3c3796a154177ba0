import { onTestFinished, vi } from 'vitest';
import { SLOW_MACHINE } from './slow-machine.ts';

/** Collects what the default logger prints, from now until the end of the test. */
export function printedLines(onLine: () => void = () => {}): string[] {
  const lines: string[] = [];
  const collect = (line: unknown): void => {
    if (SLOW_MACHINE.test(String(line))) return;
    lines.push(String(line));
    onLine();
  };
  const spy = vi.spyOn(console, 'error').mockImplementation(collect);
  onTestFinished(() => spy.mockRestore());
  return lines;
}
