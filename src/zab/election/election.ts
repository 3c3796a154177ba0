import type { ElectionMessage } from '../messages.ts';
import type { Vote } from './vote.ts';

/** The result of an election: the vote that has a quorum, and its round (0 if the algorithm has no rounds). */
export interface Decision {
  readonly vote: Vote;
  readonly round: number;
  /** There is no leader yet: this server must first fetch the history of the server in `vote`. */
  readonly isFetch?: boolean;
}

/**
 * One election, created when a server starts looking for a leader and dropped when it ends. Each method is a step: it
 * writes to the outbox and returns the decision once there is one.
 */
export interface ElectionRun {
  start(): Decision | undefined;
  message(from: number, message: ElectionMessage): Decision | undefined;
  linkChanged(peer: number, up: boolean): Decision | undefined;
  tick(): Decision | undefined;
  /** Must be called once per probe period. Sends the voters a sign of life, unless the election polls them anyway. */
  probe(): Decision | undefined;
  /** When `tick` must be called next, monotonic ms. */
  readonly deadline: number;
  /** This server's current vote, which it sends in response to other looking servers. */
  readonly proposal: Vote;
  readonly round: number;
}
