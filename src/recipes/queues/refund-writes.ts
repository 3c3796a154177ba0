import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { messageOf } from '../../base/util/exceptions.ts';
import { isTooLarge } from '../../client/session/arguments.ts';
import { MultiError } from '../../client/session/results.ts';
import { hasCode, sentOnce } from '../runtime/retry.ts';
import { runtimeOf } from '../runtime/runtime.ts';
import { warn } from '../runtime/warnings.ts';
import { refund } from './attempt-count.ts';
import type { Claim } from './claim.ts';

/*
 * Takes back the attempts that a shutdown interrupts. The session is about to close, so they are sent at once and
 * together, ahead of the cleanup of their jobs. A writer would need further round trips for its marker.
 */

/** The most refunds in one transaction. */
const MAX_BATCH = 200;

class Refunds {
  /** The batch that has not been sent yet. */
  open: { readonly claims: Claim[]; readonly sent: Promise<void> } | undefined;
}

/** Never rejects. */
export function refundAttempt(claim: Claim): Promise<void> {
  const { session } = claim.context;
  const refunds = runtimeOf(session).one(Refunds);
  if (refunds.open === undefined || refunds.open.claims.length === MAX_BATCH) {
    const claims: Claim[] = [];
    const sent = Promise.resolve().then(() => {
      refunds.open = undefined;
      return send(session, claims);
    });
    refunds.open = { claims, sent };
  }
  refunds.open.claims.push(claim);
  return refunds.open.sent;
}

async function send(session: Session, claims: readonly Claim[]): Promise<void> {
  const operations = claims.flatMap(({ path, takenPath }): MultiOperation[] => [
    { type: 'check', path: takenPath },
    ...refund(path),
  ]);
  try {
    await sentOnce(session, undefined, () => session.multi(operations));
  } catch (error) {
    if (claims.length > 1 && (error instanceof MultiError || isTooLarge(error)))
      await Promise.all(claims.map((claim) => send(session, [claim])));
    else if (!hasCode(error, 'NO_NODE'))
      warn(
        session,
        'refund',
        `the shutdown might cost its interrupted jobs an attempt, such as ${claims[0].path}: ${messageOf(error)}`,
      );
  }
}
