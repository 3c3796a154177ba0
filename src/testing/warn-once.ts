import { framesIn } from '../base/util/exceptions.ts';
import { emitHostWarning } from '../base/util/host-warning.ts';

const warned = new Set<string>();

/** Warns once for each message and line of code, however many seeds run it. `site` is a stack or its frames. */
export function warnOnce(message: string, site = ''): void {
  const key = `${message}${framesIn(site)[0]}`;
  if (warned.has(key)) return;
  warned.add(key);
  emitHostWarning(`${message}\n${site}`.trimEnd());
}
