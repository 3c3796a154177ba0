import type { Session } from '../../api/session.ts';
import type { Clock } from '../../seams/clock.ts';

/** The key under which a simulated clock learns what the recipes of its process give to the application. */
export const ACTIVITY_OBSERVER: unique symbol = Symbol('zab-ensemble.activity-observer');

interface Holding {
  readonly session: Session;
  /** The ephemeral znode. */
  readonly path: string;
  readonly signal: AbortSignal;
  readonly lost: AbortSignal;
}

export type Activity =
  | (Holding & { readonly kind: 'hold'; readonly token: { toString(): string } })
  | (Holding & { readonly kind: 'delivery'; readonly value: unknown })
  | { readonly kind: 'run'; readonly path: string; readonly due: Date };

/** For a run, it returns a function to call at its end. */
export type ActivityObserver = (activity: Activity) => (() => void) | undefined;

export interface ActivityClock extends Clock {
  [ACTIVITY_OBSERVER]?: ActivityObserver;
}

/** Undefined outside a simulation. */
export const observerOf = (clock: ActivityClock): ActivityObserver | undefined => clock[ACTIVITY_OBSERVER];
