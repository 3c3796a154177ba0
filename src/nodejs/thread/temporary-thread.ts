import { abortError } from '../../client/session/calls.ts';
import { type Abortable, listenToAbort, unlistenToAbort } from '../../io/async/abort.ts';
import type { SearchDependencies } from '../../server/node/joining/member-search.ts';
import { deserializeFields, errorOf } from '../../server/thread/error-record.ts';
import type { ToApplication } from '../../server/thread/link.ts';
import { startThread, type ThreadStart } from './replica-thread.ts';

export type ThreadCaller = Pick<SearchDependencies, 'logger' | 'signal'>;

/**
 * Runs a thread for one task that needs the exports of `thread.module`, which must not be loaded in the application's
 * thread. Resolves when the task has ended, and passes the messages before that to `received`.
 */
export function runInThread(
  name: string,
  start: ThreadStart,
  { logger, signal }: ThreadCaller,
  received?: (message: ToApplication) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) throw abortError(signal, undefined, 'not-done');
    const link = startThread(name, start);
    const finish = (error: Error | null): void => {
      unlistenToAbort(signal, abort);
      link.close(() => (error === null ? resolve() : reject(error)));
    };
    const abort: Abortable = { aborted: () => finish(abortError(signal as AbortSignal, undefined, 'not-done')) };
    listenToAbort(signal, abort);
    link.listen((message) => {
      if (message.kind === 'log') logger(message.level, message.text, deserializeFields(message.fields));
      else if (message.kind === 'ended') finish(message.error && errorOf(message.error));
      else received?.(message);
    }, finish);
  });
}
