import { framesIn } from '../base/util/exceptions.ts';
import { warnOnce as warnOnceOfKind } from '../base/util/warn-once.ts';

/** Warns once for each message and line of code, however many seeds run it. `site` is a stack or its frames. */
export const warnOnce = (message: string, site = ''): void =>
  warnOnceOfKind(`${message}\n${site}`.trimEnd(), undefined, `${message}${framesIn(site)[0]}`);
