import type { Session } from '../../api/session.ts';
import { connected, onState } from '../../client/kept/session-state.ts';
import { abortable } from '../../io/async/waits.ts';

/**
 * Rejects when the session has ended or its node has stopped. A wait that sends no requests would not notice a stop,
 * and its alarm would keep the process alive.
 */
export function failWhenStopped(session: Session, signal: AbortSignal): Promise<never> {
  return abortable<never>(signal, (_, reject) => {
    const check = (): void => void connected(session, signal).catch(reject);
    check();
    return onState(session, check);
  });
}
