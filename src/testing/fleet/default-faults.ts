import { DEFAULT_SESSION_TICKS } from '../../server/options/settings.ts';
import { BEFORE_REPLY, drawFaults, type Fault, type FaultMix, HOLDER, type WholeFault } from '../explore/faults.ts';
import {
  drawProgressFaults,
  drawReplyMoment,
  drawWriterFault,
  type WriteFaultMix,
  writeMixOf,
} from '../explore/write-faults.ts';
import type { Simulator } from '../simulator.ts';
import type { Chance } from '../time/chance.ts';

/*
 * Every election restarts the timeouts of all sessions, so none expires among evenly spread faults, and a restart hides
 * what a lost reply has left behind. A run therefore has four phases in random order: a long pause, a long partition, a
 * deployment with most of the short faults, and the faults that aim at writers.
 */

/** The main fault of each phase but that of the writers. */
const PHASES: readonly (readonly Fault['kind'][])[] = [['pause'], ['isolate', 'partition'], ['deploy']];
/** How often a long fault can also hit its holder at a write, as the short ones hit their writers. */
const AT_WRITE = 0.75;
/** The share of the short faults that can happen in any phase. */
const STRAY = 0.25;
/** The time for an election before a session's timeout, and for another process to take over after it, in ms. */
const TAKEOVER = 4000;
/** The time in a phase besides its long fault, most of it for finding a holder, in ms. */
const MARGIN = 4000;

/** How often the writers' phase is the last, so that a final check sees its effects. */
const WRITERS_LAST = 0.5;
/** How many writers are crashed or paused at the start of that phase. */
const INTERRUPTIONS = 3;
/**
 * How often all wall clocks jump forward when a reply is lost, and by how many ms. The retry then comes after an outage
 * that is longer than a run could hold.
 */
const LONG_OUTAGE = { share: 0.5, ms: 120_000 };

/** What an application can notice, each about as often as it matters. */
const KINDS: readonly Fault['kind'][] = [
  ...(['deploy', 'crash', 'crash', 'crash', 'pause', 'pause', 'isolate', 'partition'] as const),
  ...(['powerLoss', 'crashAll', 'machineLoss', 'lostDisk', 'scaleOut', 'scaleIn'] as const),
  ...(['oneWay', 'reset', 'loss', 'slowLink', 'slowDisk', 'clockJump', 'clockDrift'] as const),
];

/** The length of a fault that outlasts `node.session`, in ms. The leader rounds an expiry up to a tick. */
function outlasting(sim: Simulator): number {
  const {
    minSessionTimeout = 0,
    maxSessionTimeout = Number.POSITIVE_INFINITY,
    sessionTimeout,
  } = sim.fleet!.instances[0]?.setup.shared ?? {};
  const timeout = Math.min(Math.max(DEFAULT_SESSION_TICKS * sim.tickTime, minSessionTimeout), maxSessionTimeout);
  return (sessionTimeout ?? timeout) + sim.tickTime + TAKEOVER;
}

/** The default duration of a fleet's faults, in ms. */
export const fleetDuration = (sim: Simulator): number => (PHASES.length + 1) * (outlasting(sim) + MARGIN);

/** Draws the faults of a fleet. With `mix.longest` they are spread evenly, like those of static members. */
export function drawFleetFaults(chance: Chance, sim: Simulator, duration: number, mix: FaultMix = {}): WholeFault[] {
  const { kinds = KINDS, density = 1 } = mix;
  const short = drawFaults(chance, sim.servers, duration, { ...mix, kinds, density }, sim.clients.length);
  const writeMix = writeMixOf(sim, { ...mix, kinds }, outlasting(sim));
  const early = drawProgressFaults(chance.fork('progress'), writeMix, short.length);
  if (mix.longest !== undefined || density === 0) return [...early, ...short];
  // In a shortened run the writers share the deployment's phase, which leaves the long faults their time.
  const count = PHASES.length + (duration < fleetDuration(sim) ? 0 : 1);
  const length = Math.floor(duration / count);
  const slots = Array.from({ length: count }, (_, i) => i * length);
  const starts = chance.chance(WRITERS_LAST)
    ? [...chance.shuffle(slots.slice(0, -1)), slots.at(-1)!]
    : chance.shuffle(slots);
  // The locks of instances that a deployment has lost are not free until well into the next phase.
  if (starts[0] === starts[2] + length) [starts[0], starts[2]] = [starts[2], starts[0]];
  const moments = chance.fork('moments');
  const main = PHASES.flatMap((phase, i) => {
    const allowed = phase.filter((kind) => kinds.includes(kind));
    if (allowed.length === 0) return [];
    const [fault] = drawFaults(chance, sim.servers, 10_000, { kinds: allowed, density: 1 });
    const at = starts[i] + chance.between(0, Math.min(MARGIN / 4, length));
    if (phase.includes('deploy')) return { ...fault, at };
    const how = moments.chance(AT_WRITE) ? `${HOLDER} ${drawReplyMoment(moments)}` : HOLDER;
    return { ...fault, at, ms: outlasting(sim), how };
  });
  const gathered = short.map((fault) =>
    chance.chance(STRAY) ? fault : { ...fault, at: starts[PHASES.length - 1] + Math.floor(fault.at / count) },
  );
  const atWriters = drawWritersPhase(chance, writeMix, starts.at(-1)!);
  return [...early, ...main, ...gathered, ...atWriters].sort((a, b) => a.at - b.at);
}

/** Some brief interruptions, and then two isolations, which follow each other. */
function drawWritersPhase(chance: Chance, mix: WriteFaultMix, start: number): WholeFault[] {
  const brief = { ...mix, longest: MARGIN / 4 };
  const faults = [
    ...Array.from({ length: INTERRUPTIONS }, () => drawWriterFault(chance, brief, ['crash', 'crash', 'pause'])),
    ...Array.from({ length: 2 }, () => drawWriterFault(chance, mix, ['isolate'])),
  ];
  let write = 0;
  const due = faults.flatMap((fault) => (fault ? { ...fault, at: start, write: (write += chance.between(1, 3)) } : []));
  const lost = due.find(({ kind, how }) => kind === 'isolate' && how === BEFORE_REPLY);
  if (lost === undefined || !mix.kinds.includes('clockJump') || !chance.chance(LONG_OUTAGE.share)) return due;
  const jump = { ...lost, kind: 'clockJump', ms: 0, amount: LONG_OUTAGE.ms, how: '' } as const;
  return [...due, ...mix.servers.map((id) => ({ ...jump, servers: [id] }))];
}
