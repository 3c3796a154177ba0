import type { Session } from '../../api/session.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Fence } from '../runtime/fence.ts';
import { ExactlyOnce } from '../runtime/writer/exactly-once.ts';
import type { QueueParents } from './layout.ts';

/** What a session needs to operate on a queue. */
export interface QueueContext {
  readonly session: Session;
  readonly parents: QueueParents;
  readonly clock: Clock;
  /** The fence of the call, if it has one. */
  readonly fence?: Fence;
  /** The path of an element that the same transaction completes before its puts. */
  readonly leaving?: string;
}

/** A session's transactions on a queue. Each is applied exactly once, even if its reply is lost. */
export const transactions = ({ session, parents, clock, fence }: QueueContext): ExactlyOnce =>
  ExactlyOnce.of(session, parents.marks, clock).under({ fences: fence && [fence] });
