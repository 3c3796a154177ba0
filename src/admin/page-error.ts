import type { ErrorCode } from '../model/errors.ts';

/** A request of the page that cannot be carried out, for a reason that the page shows. */
export class PageError extends Error {
  constructor(
    readonly status: number,
    message: string,
    /** Why the ensemble rejected a change. */
    readonly code?: ErrorCode,
    /** The current state of the znode, after a version conflict. */
    readonly znode?: unknown,
  ) {
    super(message);
  }
}
