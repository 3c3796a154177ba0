import type { Holder } from '../journal/listener.ts';
import type { Chance } from '../time/chance.ts';
import type { Kernel } from '../time/kernel.ts';
import { replyMomentOf, type WholeFault } from './faults.ts';

/** How often a fault looks for its target, in ms. */
export const AIM_PERIOD = 5;
/** How long a fault waits for the preferred kind of holder, for any, and for the next run of a schedule, in ms. */
const PATIENCE = { preferred: 3000, any: 4000, run: 15_000 };

/** Chooses the target of a fault that should interrupt work. */
export interface Aim {
  /** A machine to hit now, undefined to wait, or null if nothing is held. */
  target(): number | null | undefined;
  /** Whether a machine that makes a write now should be hit at that write. */
  accepts(writer: number): boolean;
}

/**
 * Most holds are brief, so a random fault would rarely hit one, and work is most exposed in its middle, between its
 * reads and its writes. `isApplication` tells the application's machines from those of the test.
 */
export function aim(
  kernel: Kernel,
  chance: Chance,
  { kind: fault, how }: WholeFault,
  isApplication: (machine: number) => boolean,
): Aim {
  const prefersWrite = replyMomentOf(how) !== undefined;
  // Only a pause keeps a holder from seeing its signal, but a partition is enough to repeat a job.
  const usual = fault === 'pause' ? 'lock' : 'job';
  const preferred = chance.chance(0.75) ? usual : chance.pick<Holder['kind']>(['lock', 'job', 'term']);
  const least = chance.between(20, 70) / 100;
  const prefersRun = chance.chance(0.25);
  const began = kernel.now;
  const hasWaited = (ms: number): boolean => kernel.now - began >= ms;
  const all = (): Holder[] => kernel.listener?.holders() ?? [];
  const awaitsRun = (): boolean =>
    !hasWaited(PATIENCE.run) && all().some(({ kind }) => kind === 'schedule' || kind === 'run');
  const isWanted = ({ kind }: Holder): boolean =>
    prefersRun && awaitsRun() ? kind === 'run' : kind === preferred || hasWaited(PATIENCE.preferred);
  return {
    target() {
      // A lasting hold will still be there if no write comes.
      const canWait = ({ isLasting }: Holder): boolean => prefersWrite && isLasting && !hasWaited(PATIENCE.preferred);
      const holders = all().filter((holder) => holder.progress >= least && isWanted(holder) && !canWait(holder));
      if (holders.length > 0) return chance.pick(holders).machine;
      return !hasWaited(PATIENCE.any) || awaitsRun() ? undefined : null;
    },
    accepts(writer) {
      // An application can also hold something without a recipe. A partition finds more at a random time, though.
      if (all().length === 0) return fault === 'pause' && hasWaited(PATIENCE.preferred) && isApplication(writer);
      return all().some((holder) => holder.machine === writer && (holder.isLasting || isWanted(holder)));
    },
  };
}
