import type Long from 'long';
import type { Stepwise } from '../../server/client-port/long-reports.ts';
import type { PortView, WatchedPath } from '../../server/client-port/port-view.ts';
import type { Caller } from './caller.ts';

/*
 * Filters the reports that name znodes, removing the paths that ACLs hide from a caller. If the four-letter word for a
 * report is enabled, anyone can get the whole report, so nothing is filtered.
 */

export function* visibleEphemerals(report: PortView, caller: Caller): Stepwise<[owner: Long, paths: string[]][]> {
  const seesAll = caller.canUseWord('dump');
  const owners: [Long, string[]][] = [];
  for (const [owner, paths] of report.ephemerals()) {
    const visible: string[] = [];
    for (const path of paths) {
      if (seesAll || caller.canSee(path)) visible.push(path);
      yield;
    }
    if (visible.length > 0) owners.push([owner, visible]);
  }
  return owners;
}

export function* visibleWatches(report: PortView, caller: Caller, word: 'wchc' | 'wchp'): Stepwise<WatchedPath[]> {
  const seesAll = caller.canUseWord(word);
  const visible: WatchedPath[] = [];
  for (const watched of report.watches()) {
    if (seesAll || caller.canSee(watched[0])) visible.push(watched);
    yield;
  }
  return visible;
}
