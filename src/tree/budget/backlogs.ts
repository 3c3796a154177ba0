import { ELEMENT_NAME, QUEUE } from '../../base/model/recipe-names.ts';
import { PARENT, type ZnodeTable } from '../store/znode-table.ts';

/*
 * A consumer keeps a view of every element of its queue. A backlog grows while no consumer runs, so the budget cannot
 * measure that in time, and plans with these figures instead. test/system/memory/capacity.isolated.test.ts checks them.
 */

/** The heap that a view needs for an element, and for one with an ordering key of its own, in bytes. */
const ELEMENT_BYTES = 300;
const KEYED_BYTES = 500;

/** A larger tree is estimated from this many znodes. */
const SAMPLES = 1024;
/** Its multiples spread evenly, whatever the period with which znodes of different kinds were created. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;

const PARENTS = [QUEUE.entries, QUEUE.delayed].map((name) => `/${name}`);

export const viewBytesOf = (hasKey: boolean): number => (hasKey ? KEYED_BYTES : ELEMENT_BYTES);

/** The `elements` that wait in all queues, and the `bytes` of heap that a view of each queue needs. */
export type Backlogs = Readonly<Record<'elements' | 'bytes', number>>;

export function backlogsOf(table: ZnodeTable): Backlogs {
  const slots = table.end - 1;
  const samples = Math.min(slots, SAMPLES);
  let [elements, bytes] = [0, 0];
  for (let i = 0; i < samples; i++) {
    const slot = 1 + Math.floor(((i + ((i * GOLDEN_RATIO) % 1)) * slots) / samples);
    const parent = table.isUsed(slot) ? table.get(slot, PARENT) : 0;
    const directory = parent === 0 ? '' : table.path(parent);
    if (!PARENTS.some((name) => directory.endsWith(name))) continue;
    const keyPrefix = ELEMENT_NAME.exec(table.path(slot).slice(directory.length + 1))?.[1];
    if (keyPrefix === undefined) continue;
    elements += slots / samples;
    bytes += (viewBytesOf(keyPrefix !== '') * slots) / samples;
  }
  return { elements, bytes };
}
