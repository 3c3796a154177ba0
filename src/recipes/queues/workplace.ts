import type { Session } from '../../api/session.ts';
import type { Clock } from '../../seams/clock.ts';
import { ExactlyOnce } from '../exactly-once.ts';
import type { QueueFolders } from './layout.ts';

/** Where a session works on a queue. */
export interface Workplace {
  readonly session: Session;
  readonly folders: QueueFolders;
  readonly clock: Clock;
}

/** The transactions of a session on a queue. Each is applied exactly once, also when its answer is lost. */
export const transactions = ({ session, folders, clock }: Workplace): ExactlyOnce =>
  ExactlyOnce.of(session, folders.marks, clock);
