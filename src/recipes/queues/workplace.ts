import type { Session } from '../../api/session.ts';
import type { Clock } from '../../seams/clock.ts';
import { ExactlyOnce } from '../exactly-once.ts';
import type { QueueFolders } from './layout.ts';

/** What a session needs to operate on a queue. */
export interface Workplace {
  readonly session: Session;
  readonly folders: QueueFolders;
  readonly clock: Clock;
}

/** A session's transactions on a queue. Each is applied exactly once, even if its reply is lost. */
export const transactions = ({ session, folders, clock }: Workplace): ExactlyOnce =>
  ExactlyOnce.of(session, folders.marks, clock);
