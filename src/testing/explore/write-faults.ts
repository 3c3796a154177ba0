import type { Simulator } from '../simulator.ts';
import type { Chance } from '../time/chance.ts';
import {
  AFTER_REPLY,
  BEFORE_REPLY,
  DEFAULT_LONGEST,
  drawOne,
  FAULT_KINDS,
  type FaultKind,
  type FaultMix,
  type WholeFault,
  WRITER_KINDS,
} from './faults.ts';

/*
 * This file draws the faults that are due at a write of the application. A fault at a random time misses two things: a
 * scenario that has done its work in a few milliseconds, and the millisecond between a commit and its reply.
 */

/** The most faults that follow the progress of a scenario. The last one is due at about the thousandth write. */
const DOUBLINGS = 10;
/** The share of them that aims at the writer. */
const AT_WRITER = 0.6;
/** How many of them can be of any kind. A scenario with more writes is likely to meet the timed faults too. */
const OF_ANY_KIND = 5;
/**
 * The usual isolation of a writer, as a share of the longest. A call only notices one that outlasts its timeout, but an
 * expiry would delete the ephemeral znodes that the call has leaked. In a fleet this is 11 s.
 */
const ISOLATION = 0.425;

/** What the faults are drawn from. */
export interface WriteFaultMix {
  readonly servers: readonly number[];
  readonly kinds: readonly FaultKind[];
  /** The longest fault, in ms. */
  readonly longest: number;
  /** The longest isolation of a writer, in ms; 0 if no fault may aim at a writer. */
  readonly longestIsolation: number;
}

/** The user's mix. `longestIsolation` applies unless that limits the length of faults itself. */
export function writeMixOf(sim: Simulator, mix: FaultMix, longestIsolation = DEFAULT_LONGEST): WriteFaultMix {
  const sparesClients = mix.clients === 0 && sim.clients.length > 0;
  return {
    servers: sim.servers,
    kinds: (mix.kinds ?? FAULT_KINDS) as readonly FaultKind[],
    longest: mix.longest ?? DEFAULT_LONGEST,
    longestIsolation: sparesClients ? 0 : (mix.longest ?? longestIsolation),
  };
}

/**
 * One fault each time that the number of writes doubles. Nobody knows in advance how much work a scenario has, and this
 * spreads some faults over any amount.
 */
export function drawProgressFaults(chance: Chance, mix: WriteFaultMix, most: number): WholeFault[] {
  return Array.from({ length: Math.min(most, DOUBLINGS) }, (_, i) => {
    const isAimed = i >= OF_ANY_KIND || chance.chance(AT_WRITER);
    const aimed = isAimed ? drawWriterFault(chance, mix, [...WRITER_KINDS, 'isolate']) : undefined;
    const fault = aimed ?? drawOne(chance, mix.servers, 0, mix.kinds, mix.longest);
    return { ...fault, at: 0, write: 2 ** i + chance.below(2 ** i) };
  });
}

/** Either moment of a write, as the `how` of a fault. */
export const drawReplyMoment = (chance: Chance): string => chance.pick([BEFORE_REPLY, BEFORE_REPLY, AFTER_REPLY]);

/** A fault that aims at a writer, without its time; undefined if the mix allows none. */
export function drawWriterFault(
  chance: Chance,
  mix: WriteFaultMix,
  wanted: readonly FaultKind[],
): WholeFault | undefined {
  const { servers, longest, longestIsolation } = mix;
  const kinds = wanted.filter((kind) => mix.kinds.includes(kind));
  if (kinds.length === 0 || longestIsolation === 0) return undefined;
  const fault = drawOne(chance, servers, 0, kinds, longest);
  const how = drawReplyMoment(chance);
  const ms = fault.kind === 'isolate' ? Math.ceil(longestIsolation * (chance.chance(0.8) ? ISOLATION : 1)) : fault.ms;
  return { ...fault, how, ms };
}
