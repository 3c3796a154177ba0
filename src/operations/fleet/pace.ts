import type { Address } from '../../server/membership/instance-address.ts';

/* How often an instance queries the others (docs/internals/protocol/discovery.md#polling). Times are in ms. */

/**
 * The periods of the instance that is agreeing on its proposal, of the one that will propose, and of the other roles.
 */
const PERIODS = { proposing: 50, candidate: 250, lost: 500, leader: 5000, member: 20_000 };
/** An instance queries one ordinary address per this time on average, until the period reaches that of a member. */
const PER_ADDRESS = 500;
/** Replaces `PER_ADDRESS` for the proposer. Each query costs both sides a TLS handshake of a few ms. */
const PER_ADDRESS_OF_PROPOSER = 10;

/** An instance that is not the proposer queries it less often in a larger fleet, because all the others do so too. */
const PER_FOUNDER = 50;

/** `lost` is an instance that does not serve as a member. */
export type PollRole = keyof typeof PERIODS;

/**
 * When an instance queries the addresses that it has never queried. Only the proposer needs them all, and if every
 * founder asked every other, the start would be quadratic.
 * - `now`: all at once;
 * - `gradually`: a few at a time, until a response shows that another instance will propose;
 * - `later`: on the ordinary schedule;
 * - `new`: at once, except those that have been left for later.
 */
export type FirstQueries = 'now' | 'gradually' | 'later' | 'new';

export interface Pace {
  readonly first: FirstQueries;
  /** The period of `discover`. */
  readonly discovery: number;
  /** The period of an ordinary address. */
  readonly ordinary: number;
  /** The period of an address that something waits for. */
  readonly urgent: number;
  /** The addresses of the instances that this one waits for. */
  readonly awaited: readonly Address[];
  /** The addresses that are not queried on the ordinary schedule. */
  readonly exempt: readonly Address[];
  /** The addresses in the configuration. Empty without an ensemble. */
  readonly members: readonly Address[];
  /** Whether addresses that drop packets are urgent too, so that the end of an outage is noticed at once. */
  readonly isLost: boolean;
  /** Whether this instance waits for a response from every address. */
  readonly needsAll: boolean;
}

export function paceOf(
  role: PollRole,
  addressCount: number,
  choices: Pick<Pace, 'first' | 'awaited' | 'exempt' | 'members'>,
): Pace {
  const period = PERIODS[role];
  const needsAll = role === 'proposing' || role === 'candidate';
  const perAddress = needsAll ? PER_ADDRESS_OF_PROPOSER : PER_ADDRESS;
  return {
    discovery: Math.max(period, PERIODS.lost),
    ordinary: Math.min(Math.max(period, perAddress * addressCount), PERIODS.member),
    urgent: Math.max(Math.min(period, PERIODS.lost), choices.first === 'later' ? PER_FOUNDER * addressCount : 0),
    ...choices,
    isLost: role === 'lost',
    needsAll,
  };
}
