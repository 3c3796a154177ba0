import type { ErrorCode } from '../../base/model/errors.ts';
import type { ServiceHost } from '../../server/node/service.ts';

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

/** Until a server serves for the first time, its tree is an empty placeholder, whatever its files contain. */
export const hasTree = ({ node, report }: ServiceHost): boolean => report.mode !== null || node.epoch > 0;

export function checkHasTree(host: ServiceHost): void {
  if (!hasTree(host))
    throw new PageError(503, 'This server has had no quorum since it started, so its znodes and sessions are unknown.');
}
