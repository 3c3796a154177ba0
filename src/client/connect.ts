import type { Session } from '../api/session.ts';
import { type Outcome, TlsError, ZabError } from '../model/errors.ts';
import { type Abortable, forgetAbort, listenToAbort } from '../session/abort.ts';
import { checkOptions } from '../session/arguments.ts';
import { abortError } from '../session/calls.ts';
import { fail } from '../session/settling.ts';
import { type ConnectOptions, resolveConnectOptions } from './options.ts';
import { RemoteSession } from './remote-session.ts';
import { Timer } from './timer.ts';

/**
 * Opens or resumes a network session with the given sockets, clock and random numbers. `connect` in host/connect.ts
 * documents `servers` and the errors. The outcome of a CONNECTION_LOSS is `not-done` if no server was reached.
 */
export function connectSession(servers: string, options: ConnectOptions): Promise<Session> {
  return new Promise((resolve, reject) => {
    checkOptions('connect', options);
    const resolved = resolveConnectOptions(servers, options);
    const { signal } = options;
    if (signal?.aborted) throw abortError(signal, undefined, 'not-done');
    const patience = new Timer(resolved.clock);
    const settled = (): void => {
      patience.clear();
      forgetAbort(signal, abort);
    };
    const session = new RemoteSession(resolved, (error) => {
      settled();
      if (error === null) resolve(session);
      else fail(resolve, reject, error);
    });
    const outcome = (): Outcome => (session.hasAsked ? 'unknown' : 'not-done');
    const giveUp = (error: ZabError): void => {
      settled();
      session.abandon();
      fail(resolve, reject, error);
    };
    const abort: Abortable = { aborted: () => giveUp(abortError(signal!, undefined, outcome())) };
    listenToAbort(signal, abort);
    if (resolved.openTimeout !== Number.POSITIVE_INFINITY) {
      patience.set(resolved.openTimeout, () => {
        const trouble = session.trouble === '' ? 'no server responded' : session.trouble;
        const rest = session.hasAsked ? '; if a server created the session, it will expire' : '';
        const problem = `no session within ${resolved.openTimeout} ms (${trouble})${rest}`;
        const { fault } = session;
        giveUp(
          fault
            ? new TlsError(fault, problem, outcome())
            : new ZabError('CONNECTION_LOSS', `CONNECTION_LOSS: ${problem}`, outcome()),
        );
      });
    }
    session.start();
  });
}
