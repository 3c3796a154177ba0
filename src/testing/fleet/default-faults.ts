import { drawFaults, type Fault, type FaultMix, type WholeFault } from '../explore/faults.ts';
import type { Simulation } from '../simulation.ts';
import type { Chance } from '../time/chance.ts';

/** Long enough for a session to expire during a fault, and for its process to return, in ms. */
export const FLEET_DURATION = 60_000;
/** The timeout of `node.session`, in ticks. */
const SESSION_TICKS = 10;

/** What an application can notice, each about as often as it matters. */
const KINDS: readonly Fault['kind'][] = [
  ...(['deploy', 'deploy', 'crash', 'crash', 'pause', 'pause', 'pause', 'isolate', 'isolate', 'partition'] as const),
  ...(['powerLoss', 'crashAll', 'machineLoss', 'lostDisk', 'scaleOut', 'scaleIn'] as const),
  ...(['oneWay', 'reset', 'loss', 'slowLink', 'slowDisk', 'clockJump', 'clockDrift'] as const),
];
const OUTLASTING: readonly Fault['kind'][] = ['pause', 'isolate', 'partition'];

/** Draws the faults of a fleet. Unless `mix.longest` is set, half of the pauses and partitions outlast a session. */
export function drawFleetFaults(chance: Chance, sim: Simulation, duration: number, mix: FaultMix = {}): WholeFault[] {
  const { kinds = KINDS, density = 1.5 } = mix;
  const timeout = SESSION_TICKS * sim.tickTime;
  return drawFaults(chance, sim.servers, duration, { ...mix, kinds, density }, sim.clients.length).map((fault) =>
    mix.longest === undefined && OUTLASTING.includes(fault.kind) && chance.chance(0.5)
      ? { ...fault, ms: chance.between(Math.ceil(1.25 * timeout), 2 * timeout) }
      : fault,
  );
}
