import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { countTraffic } from '../../base/util/traffic.ts';
import { internalsOf } from '../../client/session/internals.ts';

/** The memory of an item of a list besides its data, in bytes. */
const ITEM_BYTES = 850;
/** While a list loads, the memory is checked after this many bytes. */
const CHECK_BYTES = 256 * 1024;

/** A list does not fit into the memory of the process. */
export class ListTooLargeError extends ZabError {
  constructor(path: string) {
    const why = 'the list does not fit into the memory of this process. Give it more memory, or split the list';
    super('QUOTA_EXCEEDED', `QUOTA_EXCEEDED ${path}: ${why}`, 'not-done', path);
  }
}

/**
 * Returns the function that counts an item during the first load of a list, and throws before the process runs out of
 * memory. The budget cannot plan for a list that nobody has read yet, and measures what a loaded one takes.
 */
export function loadGuard(session: Session, path: string): (dataBytes: number) => void {
  const { account } = internalsOf(session);
  let [objects, checked] = [0, 0];
  return (dataBytes) => {
    objects += ITEM_BYTES + dataBytes;
    if (objects < checked + CHECK_BYTES || !account?.memory || !account.isLarge({ data: 0, objects })) return;
    countTraffic(objects - checked);
    checked = objects;
    if (account.isExhaustedAfterCollection()) throw new ListTooLargeError(path);
  };
}
