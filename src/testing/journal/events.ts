import { ACTIVITY_OBSERVER, type ActivityClock } from '../../client/session/activity.ts';
import type { Kernel } from '../time/kernel.ts';
import type { Machine } from '../time/machine.ts';
import type { ApplicationListener } from './listener.ts';

/** Writes a line to the trace that also belongs in the application's report. */
export function tell(kernel: Kernel, ...[machine, kind, text]: Parameters<ApplicationListener['told']>): void {
  kernel.note(machine, text);
  kernel.listener?.told(machine, kind, text);
}

export function observeRecipes(machine: Machine): void {
  (machine.clock as ActivityClock)[ACTIVITY_OBSERVER] = (activity) => machine.kernel.listener?.began(machine, activity);
}
