import type { Id, Request } from '../../base/model/records.ts';
import type { ReadRequest } from '../../io/wire/client-requests.ts';

/**
 * What the reply to a request waits for: its transaction (`write`), the leader's confirmation
 * (`sync`), or only the replies before it (`read`, and `fixed` for an error that is known already).
 */
export const PendingKind = { write: 0, sync: 1, read: 2, fixed: 3 } as const;

const NO_PARTS: readonly number[] = [];

/** A client request that has no reply yet. */
export class PendingRequest {
  /** The leader has confirmed the sync, but earlier requests are still pending. */
  done = false;
  /** The operations of a multi's parts, if the reply depends on them. */
  parts: readonly number[] = NO_PARTS;
  /** When the request arrived, in monotonic ms. */
  since = 0;
  /** The expected cost of a read: see `ReadService.weightOf`. */
  weight = 0;

  constructor(
    readonly kind: number,
    readonly xid: number,
    /** The operation; for `fixed` the error. */
    readonly op: number,
    /** The approximate memory size of the request. */
    readonly bytes: number,
    readonly record: ReadRequest | null,
    /** The identities that the client had when it sent the request. */
    readonly auth: readonly Id[],
    /** A sync as the leader got it. */
    readonly request: Request | null,
  ) {}
}
