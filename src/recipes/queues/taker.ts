import { ZabError } from '../../model/errors.ts';
import type { DataInput, MultiResult } from '../../session/api.ts';
import { copyOfData } from '../../session/copies.ts';
import type { Hold } from '../locks/hold.ts';
import { makeFolder } from '../locks/line.ts';
import { endOf, isOver, steadily } from '../waits.ts';
import { Claim, transactions, type Workplace } from './claim.ts';
import { ElementDelivery } from './delivery.ts';
import type { Entry } from './layout.ts';

export interface TakerParts<T> {
  /** What `taken` shows of this consumer. */
  readonly label: DataInput;
  /** Throws MARSHALLING_ERROR for data that cannot be read. */
  readonly decode: (data: Uint8Array | null, path: string) => T;
  /** An element was set aside because it cannot be read. */
  readonly unreadable: (error: ZabError) => void;
}

/** Why there is no delivery: another client has the element, or the codec cannot read it. */
export type Refusal = 'taken' | 'unreadable';

export async function takeElement<T>(place: Workplace, entry: Entry, parts: TakerParts<T>): Promise<ElementDelivery<T> | Refusal> {
  const { session, folders } = place;
  const claim = new Claim(place, entry);
  const { path, takenPath } = claim;
  const reading = steadily(session, undefined, () => session.getData(path));
  reading.catch(() => {});
  let isOurs = false;
  try {
    const results = await transactions(place).multi([
      // One that is done meanwhile must not be taken again.
      { type: 'check', path },
      { type: 'create', path: takenPath, data: parts.label, mode: 'ephemeral' },
    ]);
    isOurs = true;
    const token = await tokenOf(claim, results?.[1]);
    const { data } = await reading;
    return deliver(claim, data, token, parts);
  } catch (error) {
    // Whatever was taken in a session that has ended is back in the queue.
    if (isOver(session)) throw endOf(session);
    if (isOurs) claim.giveBack().catch(() => {});
    if (isOurs || !(error instanceof ZabError) || (error.code !== 'NO_NODE' && error.code !== 'NODE_EXISTS')) throw error;
    if (error.code === 'NODE_EXISTS' || error.path !== takenPath) return 'taken';
    await makeFolder(session, folders.taken);
    return takeElement(place, entry, parts);
  }
}

/** The transaction that has created the znode in `taken`. Servers before 3.8.2 do not tell it. */
async function tokenOf({ session, takenPath }: Claim, result: MultiResult | undefined): Promise<Hold['token']> {
  if (result?.type === 'create' && result.stat !== null) return result.stat.czxid;
  const stat = await steadily(session, undefined, () => session.exists(takenPath));
  if (stat === null) throw new ZabError('NO_NODE', `NO_NODE: ${takenPath} was deleted`, 'not-done', takenPath);
  return stat.czxid;
}

function deliver<T>(
  claim: Claim,
  data: Uint8Array | null,
  token: Hold['token'],
  { decode, unreadable }: TakerParts<T>,
): ElementDelivery<T> | Refusal {
  try {
    // The value may be these very bytes, and the delivery may have to store them again.
    return new ElementDelivery(claim, copyOfData(data), decode(data, claim.path), token);
  } catch (error) {
    const reason = error as ZabError;
    claim.setAside(data).then(() => unreadable(reason), unreadable);
    return 'unreadable';
  }
}
