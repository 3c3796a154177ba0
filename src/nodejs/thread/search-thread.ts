import { copyOfZxid } from '../../base/model/zxid.ts';
import type { FoundEnsemble, SearchTarget } from '../../server/node/joining/member-search.ts';
import type { ThreadStart } from './replica-thread.ts';
import { runInThread, type ThreadCaller } from './temporary-thread.ts';

/** Discovers the members in a temporary thread, because `thread.module` can export the transport or its credentials. */
export async function searchInThread(
  start: ThreadStart,
  search: SearchTarget,
  caller: ThreadCaller,
): Promise<FoundEnsemble> {
  let ensembleId: string | undefined;
  let found!: FoundEnsemble;
  await runInThread('member search', { ...start, search }, caller, (message) => {
    if (message.kind === 'identified') ensembleId = message.ensembleId;
    else if (message.kind === 'config')
      found = { version: copyOfZxid(message.version), servers: message.servers, ensembleId };
  });
  return found;
}
