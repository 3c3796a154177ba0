import type { PortView } from '../port/port-view.ts';
import type { Caller } from './caller.ts';

/*
 * The reports that name znodes, without the paths that the ACLs hide from a caller. Where the
 * client port answers the four-letter word of a report, anybody can have all of it.
 */

export function visibleEphemerals(report: PortView, caller: Caller): ReturnType<PortView['ephemerals']> {
  if (caller.mayAsk('dump')) return report.ephemerals();
  return report
    .ephemerals()
    .map(([owner, paths]) => [owner, paths.filter((path) => caller.maySee(path))] as const)
    .filter(([, paths]) => paths.length > 0);
}

export const visibleWatches = (
  report: PortView,
  caller: Caller,
  word: 'wchc' | 'wchp',
): ReturnType<PortView['watches']> =>
  caller.mayAsk(word) ? report.watches() : report.watches().filter(([path]) => caller.maySee(path));
