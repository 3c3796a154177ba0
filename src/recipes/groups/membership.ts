import type { DataInput } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { systemClock } from '../../seams/system-clock.ts';
import { badArgument, checkedTarget, show } from '../../session/arguments.ts';
import type { KeptSession } from '../kept-session.ts';
import { inFolder, uniqueId } from '../own-znode.ts';
import type { WaitOptions } from '../waits.ts';
import { KeptZnode, type RegistrationOptions } from './kept-znode.ts';
import { type GroupLayout, memberLayoutOf } from './member-layouts.ts';

export interface MembershipOptions extends RegistrationOptions {
  /** What the other members see beside the id. The layout `kazoo` has no room for it. @default '' */
  readonly data?: DataInput;
  /** @default 'curator' */
  readonly layout?: GroupLayout;
}

/**
 * Makes this process a member of a group for as long as it lives, or until `close()`. `path` is the
 * group's folder, which is made if it is missing. In the layout `curator` the id must be the member's
 * own: the newest member of an id takes the place of an earlier one.
 */
export class Membership extends KeptZnode {
  readonly id: string;

  constructor(
    source: Session | KeptSession,
    path: string,
    id: string,
    { data, layout, clock = systemClock() }: MembershipOptions = {},
  ) {
    const { nameOf, isIdData, hasContainers } = memberLayoutOf(layout);
    if (typeof id !== 'string') throw badArgument(`the id must be a string, not ${show(id)}`);
    if (isIdData && data !== undefined) throw badArgument('a member in the layout kazoo has an id and no other data');
    const name = nameOf(id, 'unique');
    if (name.includes('/')) throw badArgument(`the id must not have a / in it: ${show(id)}`);
    checkedTarget(inFolder(path, name));
    const pathIn = (session: Session): string => inFolder(path, nameOf(id, uniqueId(session, clock.wall())));
    super(source, pathIn, isIdData ? id : (data ?? ''), clock, { path, hasContainers });
    this.id = id;
  }

  /**
   * Gives the member other data: in the layout `kazoo` another id. Resolves when the ensemble has it.
   * Rejects when the ensemble refuses it: then the member keeps what it has.
   */
  update(data: DataInput, options?: WaitOptions): Promise<void> {
    return this.write(data ?? '', options);
  }
}
