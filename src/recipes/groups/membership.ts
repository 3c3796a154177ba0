import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { DataInput } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { show } from '../../base/validation/values.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { badArgument, checkedTarget } from '../../client/session/arguments.ts';
import { checkOptions } from '../../client/session/call-options.ts';
import { markWrites } from '../../client/session/repeatable.ts';
import { checkedLength } from '../runtime/options.ts';
import { childPath, uniqueId } from '../runtime/znodes/own-znode.ts';
import { KeptZnode, type RegistrationOptions } from './kept-znode.ts';
import { type GroupLayout, memberLayoutOf } from './member-layouts.ts';

/** Options of {@link Membership}. */
export interface MembershipOptions extends RegistrationOptions {
  /** Data that the other members can read. Not supported in the layout `kazoo`. @default '' */
  readonly data?: DataInput | undefined;
  /** @default 'curator' */
  readonly layout?: GroupLayout | undefined;
}

/**
 * Makes this process a member of a group until it exits or calls `close()`. `path` is the group's parent znode, and is
 * created if it is missing. In the layout `curator` ids must be unique: a newer member replaces an older one with the
 * same id.
 */
export class Membership extends KeptZnode {
  readonly id: string;

  constructor(source: Session | KeptSession, path: string, id: string, options: MembershipOptions = {}) {
    const { data, layout, clock = clockOf(source) } = options;
    checkOptions({ call: 'Membership', takes: ['data', 'layout', 'clock'] }, options, path);
    const { nameOf, isIdData, hasContainers } = memberLayoutOf(layout);
    if (typeof id !== 'string') throw badArgument(`the id must be a string, not ${show(id)}`);
    if (isIdData && data !== undefined) throw badArgument('option data is not supported in the layout kazoo');
    const name = nameOf(checkedLength('an id', id), 'unique');
    if (name.includes('/')) throw badArgument(`the id must not contain a slash: ${show(id)}`);
    checkedTarget(childPath(checkedLength('a path', path), name));
    const pathIn = (session: Session): string => childPath(path, nameOf(id, uniqueId(session, clock.wall())));
    super(source, pathIn, isIdData ? id : (data ?? ''), clock, { path, hasContainers });
    this.id = id;
  }

  /**
   * Replaces the member's data, or in the layout `kazoo` its id. Resolves when the change is committed. If the ensemble
   * rejects it, the call rejects and the member keeps its old data.
   */
  update(data: DataInput, options?: WaitOptions): Promise<void> {
    return this.write(data ?? '', options);
  }
}
markWrites(Membership.prototype, 'update');
