import type { Clock } from '../seams/clock.ts';
import type { Drain } from './drain.ts';

/** The key under which a session exposes its non-public state to the recipes. */
export const INTERNALS: unique symbol = Symbol.for('zab-ensemble.session-internals');

export interface SessionInternals {
  readonly clock: Clock;
  /** Aborted when `close()` is called, which is before any other client can see its effect. */
  readonly closing: AbortSignal;
  /** Whether calls wait while the session is suspended (`transparentFailover`). */
  readonly retainsCalls?: boolean;
  /** Ends the recipes on this session when its node shuts down. A network session has none. */
  readonly drain?: Drain;
  /** The default clock of recipes, if it is not the system clock. */
  readonly recipeClock?: Clock;
  /** When the session was last suspended, by `clock.now()`. */
  suspendedAt(): number;
  /** Why calls cannot be served now; undefined if no reason is known. */
  unavailableReason(): unknown;
}

/** Empty for a session that this library did not create. */
export const internalsOf = (session: object): Partial<SessionInternals> =>
  (session as { readonly [INTERNALS]?: Partial<SessionInternals> })[INTERNALS] ?? {};
