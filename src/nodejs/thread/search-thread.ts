import { copyOfZxid } from '../../base/model/zxid.ts';
import { abortError } from '../../client/session/calls.ts';
import { type Abortable, listenToAbort, unlistenToAbort } from '../../io/async/abort.ts';
import type { FoundEnsemble, SearchDependencies, SearchTarget } from '../../server/node/joining/member-search.ts';
import { deserializeFields, type ErrorRecord, errorOf } from '../../server/thread/error-record.ts';
import { startThread, type ThreadStart } from './replica-thread.ts';

/**
 * Discovers the members in a temporary thread. `thread.module` can export the transport or its credentials, and must
 * not be loaded in the application's thread.
 */
export function searchInThread(
  start: ThreadStart,
  search: SearchTarget,
  { logger, signal }: Pick<SearchDependencies, 'logger' | 'signal'>,
): Promise<FoundEnsemble> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) throw abortError(signal, undefined, 'not-done');
    const link = startThread('member search', { ...start, search });
    const finish = (settle: () => void): void => {
      unlistenToAbort(signal, abort);
      link.close(settle);
    };
    const fail = (error: Error): void => finish(() => reject(error));
    const abort: Abortable = { aborted: () => fail(abortError(signal as AbortSignal, undefined, 'not-done')) };
    listenToAbort(signal, abort);
    let ensembleId: string | undefined;
    link.listen((message) => {
      if (message.kind === 'log') logger(message.level, message.text, deserializeFields(message.fields));
      else if (message.kind === 'identified') ensembleId = message.ensembleId;
      else if (message.kind === 'config') {
        finish(() => resolve({ version: copyOfZxid(message.version), servers: message.servers, ensembleId }));
      } else if (message.kind === 'ended') fail(errorOf(message.error as ErrorRecord));
    }, fail);
  });
}
