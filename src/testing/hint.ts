import { framesIn } from '../base/util/exceptions.ts';
import { defaultLogger } from '../client/session/logging.ts';

const printed = new Set<string>();

/**
 * Prints what a simulation cannot be sure is a mistake, once for each message and line of code, however many seeds run
 * it. `site` is a stack or its frames.
 */
export function hint(message: string, site?: string): void {
  const kind = `${message}${framesIn(site ?? '')[0]}`;
  if (!printed.has(kind)) defaultLogger('warn', message, { stack: site });
  printed.add(kind);
}
