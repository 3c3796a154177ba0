import { parseFileMode } from '../../base/util/file-mode.ts';
import { UsageError } from '../parse-options.ts';

export const FILE_MODE_OPTION = { 'file-mode': { type: 'string' } } as const;

/** The value of `--file-mode`, or of the key that `name` gives. */
export function fileModeOf(text: string | undefined, name = '--file-mode'): number | undefined {
  try {
    return text === undefined ? undefined : parseFileMode(text);
  } catch (error) {
    throw new UsageError(`${name} ${(error as Error).message}, not ${text}`);
  }
}
