import type { PortView } from '../../server/client-port/port-view.ts';
import type { Caller } from './caller.ts';

/*
 * Filters the reports that name znodes, removing the paths that ACLs hide from a caller. If the four-letter word for a
 * report is enabled, anyone can get the whole report, so nothing is filtered.
 */

export function visibleEphemerals(report: PortView, caller: Caller): ReturnType<PortView['ephemerals']> {
  if (caller.canUseWord('dump')) return report.ephemerals();
  return report
    .ephemerals()
    .map(([owner, paths]) => [owner, paths.filter((path) => caller.canSee(path))] as const)
    .filter(([, paths]) => paths.length > 0);
}

export const visibleWatches = (
  report: PortView,
  caller: Caller,
  word: 'wchc' | 'wchp',
): ReturnType<PortView['watches']> =>
  caller.canUseWord(word) ? report.watches() : report.watches().filter(([path]) => caller.canSee(path));
