import type { Session } from '../../api/session.ts';
import { type Outcome, TlsError, ZabError } from '../../base/model/errors.ts';
import type { MemoryAccount } from '../../base/util/memory-account.ts';
import { type Abortable, listenToAbort, unlistenToAbort } from '../../io/async/abort.ts';
import { Timer } from '../../io/async/timer.ts';
import { abortError } from '../session/calls.ts';
import { fail } from '../session/settling.ts';
import { type ConnectOptions, resolveConnectOptions } from './options.ts';
import { RemoteSession } from './remote-session.ts';

/**
 * Opens or resumes a network session with the given sockets, clock and random numbers. `connect` in nodejs/connect.ts
 * documents `servers` and the errors. The outcome of a CONNECTION_LOSS is `not-done` if no server was reached.
 */
export function connectSession(servers: string, options: ConnectOptions, account?: MemoryAccount): Promise<Session> {
  return new Promise((resolve, reject) => {
    const resolved = resolveConnectOptions(servers, options);
    const { signal } = options;
    if (signal?.aborted) throw abortError(signal, undefined, 'not-done');
    const openTimer = new Timer(resolved.clock);
    const settled = (): void => {
      openTimer.clear();
      unlistenToAbort(signal, abort);
    };
    const session = new RemoteSession({ ...resolved, account }, (error) => {
      settled();
      if (error === null) resolve(session);
      else fail(resolve, reject, error);
    });
    const outcome = (): Outcome => (session.hasSentHandshake ? 'unknown' : 'not-done');
    const abandon = (error: ZabError): void => {
      settled();
      session.abandon();
      fail(resolve, reject, error);
    };
    const abort: Abortable = { aborted: () => abandon(abortError(signal!, undefined, outcome())) };
    listenToAbort(signal, abort);
    if (resolved.openTimeout !== Number.POSITIVE_INFINITY) {
      openTimer.set(resolved.openTimeout, () => {
        const reason = session.failureReasons === '' ? 'no server responded' : session.failureReasons;
        const rest = session.hasSentHandshake ? '; if a server created the session, it will expire' : '';
        const problem = `no session within ${resolved.openTimeout} ms (${reason})${rest}`;
        const { fault } = session;
        abandon(
          fault
            ? new TlsError(fault, problem, outcome())
            : new ZabError('CONNECTION_LOSS', `CONNECTION_LOSS: ${problem}`, outcome()),
        );
      });
    }
    session.start();
  });
}
