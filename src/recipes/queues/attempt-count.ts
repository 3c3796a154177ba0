import type { MultiOperation } from '../../api/operations.ts';
import type { Stat } from '../../base/model/records.ts';
import { childPath, createAndDelete } from '../runtime/znodes/own-znode.ts';

/*
 * A worker counts an attempt by writing the element's data again, which increments its version. A version cannot go
 * back. So an attempt that never starts, or that a shutdown interrupts, is *refunded* by creating and deleting a child,
 * which adds 2 to the cversion.
 */

/** The refunds since the element was put or last moved. */
export const refundsIn = ({ cversion }: Stat): number => cversion >> 1;

/** The attempts since the element was put or last moved. Its name has the earlier ones. */
export const attemptsIn = (stat: Stat): number => Math.max(0, stat.version - refundsIn(stat));

export const refund = (element: string): MultiOperation[] => createAndDelete(childPath(element, 'refund'));
