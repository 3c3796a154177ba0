import type { MultiOperation, MultiResult } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { refusal } from '../runtime/errors.ts';
import { runtimeOf } from '../runtime/runtime.ts';
import type { SendOptions } from '../runtime/writer/at-most-once.ts';
import { OPERATION_BYTES, operationsOf, type Plan } from '../runtime/writer/plan.ts';
import type { Round } from '../runtime/writer/round.ts';
import { type CallTerms, WriteCall } from '../runtime/writer/write-call.ts';
import { Writer } from '../runtime/writer/writer.ts';
import { split } from '../runtime/znodes/own-znode.ts';

/*
 * The tickets of different wait queues share transactions through one writer of the session. They have no marker, which
 * other clients would take for a contender, and need none: a ticket is found by its name after a lost reply.
 *
 * Two tickets of one queue must not be created together, because their czxids are fencing tokens.
 */

interface TicketWrite extends CallTerms, Pick<SendOptions, 'sending'> {
  readonly operations: readonly MultiOperation[];
}

type Call = WriteCall<TicketWrite>;

class TicketWriter extends Writer<Call> {
  constructor(session: Session) {
    super(() => ({ path: '/', clock: clockOf(session), mixesKeys: true, source: () => session, plan }));
  }
}

/** Like `atMostOnce`, in a shared transaction. The last operation concerns the session's only ticket in its queue. */
export function writeTicket(
  session: Session,
  operations: readonly MultiOperation[],
  { signal, sending }: SendOptions,
): Promise<readonly MultiResult[]> {
  const writer = runtimeOf(session).one(TicketWriter);
  const last = operations.at(-1)!;
  const [path] = split(last.path);
  const bytes = operations.length * (OPERATION_BYTES + last.path.length) + (('data' in last && last.data?.length) || 0);
  const write = { key: path, isBlind: true, isBackground: true, bytes, operations, sending };
  return writer.submit(new WriteCall(write, { clock: writer.planner.clock, path }, signal && { signal }));
}

function plan({ calls }: Round<Call>): Plan<Call> {
  return {
    calls,
    operations: operationsOf(calls.map(({ write }) => write)),
    // A cancelled call has already looked for its ticket, so a later resend would leave an orphan.
    verify: () => {
      if (calls.some(({ isOver }) => isOver)) throw refusal('ABORTED', 'a call of the transaction was cancelled');
      for (const { write } of calls) write.sending?.();
    },
    applied: (results) => {
      let end = 0;
      for (const call of calls) call.answer = { value: results.slice(end, (end += call.write.operations.length)) };
    },
  };
}
