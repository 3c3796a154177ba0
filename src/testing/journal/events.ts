import type Long from 'long';
import { ACTIVITY_OBSERVER, type Activity, type ActivityClock } from '../../recipes/activity.ts';
import type { Kernel } from '../time/kernel.ts';
import type { Machine } from '../time/machine.ts';

/** What concerns the application and is invisible to a probe. A listener must not change the run. */
export interface ApplicationListener {
  told(machine: number, kind: 'note' | 'fault' | 'process', text: string): void;
  began(machine: Machine, activity: Activity): void;
  connected(client: number, sessionId: Long): void;
  /** The application has an invariant with this name. */
  ownsRule(rule: string): void;
  /** For each lock, election or queue that is in use, the machines that hold it or one of its elements. */
  holders(): number[][];
}

export const LISTENERS = new WeakMap<Kernel, ApplicationListener>();

/** Writes a line to the trace that also belongs in the application's report. */
export function tell(kernel: Kernel, ...[machine, kind, text]: Parameters<ApplicationListener['told']>): void {
  kernel.note(machine, text);
  LISTENERS.get(kernel)?.told(machine, kind, text);
}

export function observeRecipes(machine: Machine): void {
  (machine.clock as ActivityClock)[ACTIVITY_OBSERVER] = (activity) =>
    LISTENERS.get(machine.kernel)?.began(machine, activity);
}
