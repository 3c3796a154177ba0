import type { Address } from './status.ts';

/* How often a copy queries the others (docs/internals/protocol/discovery.md#polling). Times are in ms. */

/** The periods of the copy that is agreeing on its proposal, of the one that will propose, and of the other roles. */
const PERIODS = { proposing: 50, candidate: 250, lost: 500, leader: 5000, member: 20_000 };
/** A copy queries one ordinary address per this time on average, so that the traffic grows linearly with the fleet. */
const PER_ADDRESS = 500;
/** The same for the proposer. Each query costs both sides a TLS handshake of a few ms. */
const PER_ADDRESS_OF_PROPOSER = 10;

/** `lost` is a copy that does not serve as a member. */
export type PollRole = keyof typeof PERIODS;

export interface Pace {
  /** The period of `discover`. */
  readonly discovery: number;
  /** The period of an ordinary address. */
  readonly ordinary: number;
  /** The period of an address that something waits for. */
  readonly urgent: number;
  /** The addresses of the copies that this one waits for. */
  readonly awaited: readonly Address[];
  /** Whether addresses that drop packets are urgent too, so that the end of an outage is noticed at once. */
  readonly isLost: boolean;
}

export function paceOf(role: PollRole, addressCount: number, awaited: readonly Address[]): Pace {
  const period = PERIODS[role];
  const perAddress = role === 'proposing' || role === 'candidate' ? PER_ADDRESS_OF_PROPOSER : PER_ADDRESS;
  return {
    discovery: Math.max(period, PERIODS.lost),
    ordinary: Math.min(Math.max(period, perAddress * addressCount), PERIODS.member),
    urgent: Math.min(period, PERIODS.lost),
    awaited,
    isLost: role === 'lost',
  };
}
