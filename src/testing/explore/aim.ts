import { type Holder, LISTENERS } from '../journal/events.ts';
import type { Chance } from '../time/chance.ts';
import type { Kernel } from '../time/kernel.ts';
import type { FaultKind } from './faults.ts';

/** How often a fault looks for its target, in ms. */
export const AIM_PERIOD = 5;
/** How long a fault waits for the preferred kind of holder, for any, and for the next run of a schedule, in ms. */
const PATIENCE = { preferred: 3000, any: 4000, run: 15_000 };

/**
 * Chooses the moment and the target of a fault that should interrupt work. Most holds are brief, so a random fault
 * would rarely hit one, and work is most exposed in its middle, between its reads and its writes. The returned function
 * gives a machine, undefined to wait, or null if nothing is held.
 */
export function aim(kernel: Kernel, chance: Chance, fault: FaultKind): () => number | null | undefined {
  // Only a pause keeps a holder from seeing its signal, but a partition is enough to repeat a job.
  const usual = fault === 'pause' ? 'lock' : 'job';
  const preferred = chance.chance(0.75) ? usual : chance.pick<Holder['kind']>(['lock', 'job', 'term']);
  const least = chance.between(20, 70) / 100;
  const prefersRun = chance.chance(0.25);
  const began = kernel.now;
  return () => {
    const waited = kernel.now - began;
    const all = LISTENERS.get(kernel)?.holders() ?? [];
    const awaitsRun = waited < PATIENCE.run && all.some(({ kind }) => kind === 'schedule' || kind === 'run');
    const isWanted = ({ kind }: Holder): boolean =>
      awaitsRun && prefersRun ? kind === 'run' : kind === preferred || waited >= PATIENCE.preferred;
    const holders = all.filter((holder) => holder.progress >= least && isWanted(holder));
    if (holders.length > 0) return chance.pick(holders).machine;
    return awaitsRun || waited < PATIENCE.any ? undefined : null;
  };
}
