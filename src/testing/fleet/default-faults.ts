import { DEFAULT_SESSION_TICKS } from '../../server/node/sessions/sessions.ts';
import { drawFaults, type Fault, type FaultMix, HOLDER, type WholeFault } from '../explore/faults.ts';
import type { Simulation } from '../simulation.ts';
import type { Chance } from '../time/chance.ts';
import { FLEETS } from './fleet.ts';

/*
 * Every election restarts the timeouts of all sessions, so none expires among evenly spread faults. A run therefore has
 * three phases in random order: a long pause, a long partition, and a deployment with most of the short faults.
 */

const PHASES: readonly (readonly Fault['kind'][])[] = [['pause'], ['isolate', 'partition'], ['deploy']];
/** The share of the short faults that can happen in any phase. */
const STRAY = 0.25;
/** The time for an election before a session's timeout, and for another process to take over after it, in ms. */
const TAKEOVER = 4000;
/** The time in a phase besides its long fault, most of it for finding a holder, in ms. */
const MARGIN = 4000;

/** What an application can notice, each about as often as it matters. */
const KINDS: readonly Fault['kind'][] = [
  ...(['deploy', 'crash', 'crash', 'crash', 'pause', 'pause', 'isolate', 'partition'] as const),
  ...(['powerLoss', 'crashAll', 'machineLoss', 'lostDisk', 'scaleOut', 'scaleIn'] as const),
  ...(['oneWay', 'reset', 'loss', 'slowLink', 'slowDisk', 'clockJump', 'clockDrift'] as const),
];

/** The length of a fault that outlasts `node.session`, in ms. The leader rounds an expiry up to a tick. */
function outlasting(sim: Simulation): number {
  const { minSessionTimeout = 0, maxSessionTimeout = Number.POSITIVE_INFINITY } =
    FLEETS.get(sim)!.instances[0]?.setup.shared ?? {};
  const timeout = Math.min(Math.max(DEFAULT_SESSION_TICKS * sim.tickTime, minSessionTimeout), maxSessionTimeout);
  return timeout + sim.tickTime + TAKEOVER;
}

/** The default duration of a fleet's faults, in ms. */
export const fleetDuration = (sim: Simulation): number => PHASES.length * (outlasting(sim) + MARGIN);

/** Draws the faults of a fleet. With `mix.longest` they are spread evenly, like those of static members. */
export function drawFleetFaults(chance: Chance, sim: Simulation, duration: number, mix: FaultMix = {}): WholeFault[] {
  const { kinds = KINDS, density = 1 } = mix;
  const short = drawFaults(chance, sim.servers, duration, { ...mix, kinds, density }, sim.clients.length);
  if (mix.longest !== undefined || density === 0) return short;
  const length = Math.floor(duration / PHASES.length);
  const starts = chance.shuffle(PHASES.map((_, i) => i * length));
  const main = PHASES.flatMap((phase, i) => {
    const allowed = phase.filter((kind) => kinds.includes(kind));
    if (allowed.length === 0) return [];
    const [fault] = drawFaults(chance, sim.servers, 10_000, { kinds: allowed, density: 1 });
    const at = starts[i] + chance.between(0, Math.min(MARGIN / 4, length));
    if (phase.includes('deploy')) return { ...fault, at };
    return { ...fault, at, ms: outlasting(sim), how: HOLDER };
  });
  const gathered = short.map((fault) =>
    chance.chance(STRAY) ? fault : { ...fault, at: starts.at(-1)! + Math.floor(fault.at / PHASES.length) },
  );
  return [...main, ...gathered].sort((a, b) => a.at - b.at);
}
