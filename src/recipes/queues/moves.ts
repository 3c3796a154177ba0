import { inFolder } from '../own-znode.ts';
import { steadily } from '../waits.ts';
import { makeDirectory } from './generation.ts';
import { type Entry, entryPrefix, explained, isMissing } from './layout.ts';
import { transactions, type Workplace } from './workplace.ts';

/**
 * Moves the element at `from` to `entries`, after the others of its priority, in one transaction. Resolves to false if
 * it does not exist.
 */
export async function enqueue(
  place: Workplace,
  from: string,
  { priority, attempts }: Pick<Entry, 'priority' | 'attempts'>,
  signal: AbortSignal,
): Promise<boolean> {
  const { session, folders } = place;
  const to = inFolder(folders.entries, entryPrefix(priority, attempts));
  for (;;) {
    try {
      const { data } = await steadily(session, signal, () => session.getData(from, { signal }));
      await transactions(place).multi(
        [
          { type: 'delete', path: from },
          { type: 'create', path: to, data, mode: 'persistentSequential' },
        ],
        signal,
      );
      return true;
    } catch (error) {
      if (isMissing(error, from)) return false;
      if (!isMissing(error)) throw explained(error, to);
      await makeDirectory(place, folders.entries, signal);
    }
  }
}
