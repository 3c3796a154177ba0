import type { Session } from '../../api/session.ts';
import type { Works } from '../../client/session/late-work.ts';
import type { Clock } from '../../seams/clock.ts';
import type { WriteOptions } from '../runtime/fence.ts';
import type { MarkerLocation } from '../runtime/writer/markers.ts';
import type { QueueParents } from './layout.ts';

/** What a session needs to operate on a queue. */
export interface QueueContext {
  readonly session: Session;
  readonly parents: QueueParents;
  readonly clock: Clock;
  /** The fence of the call, if it has one. */
  readonly fence?: WriteOptions['fence'];
  /** The work that the call belongs to. */
  readonly works?: Works | undefined;
}

export const markersOf = ({ parents, clock }: Omit<QueueContext, 'session'>): MarkerLocation => ({
  parent: parents.marks,
  data: '',
  clock,
});
