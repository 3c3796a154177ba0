import { onTestFinished, vi } from 'vitest';
import { SLOW_MACHINE } from './slow-machine.ts';

/**
 * Collects what the default logger prints, from now until the end of the test. `onLine` also gets the warnings of a
 * slow machine, which the result omits.
 */
export function printedLines(onLine: (line: string) => void = () => {}): string[] {
  const lines: string[] = [];
  const collect = (line: unknown): void => {
    if (!SLOW_MACHINE.test(String(line))) lines.push(String(line));
    onLine(String(line));
  };
  const spy = vi.spyOn(console, 'error').mockImplementation(collect);
  onTestFinished(() => spy.mockRestore());
  return lines;
}
