import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { checkOptions } from '../../client/session/call-options.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { LiveList } from './live-list.ts';
import { type MemberLayout, memberLayoutOf } from './member-layouts.ts';
import { Membership, type MembershipOptions } from './membership.ts';

/** A member of a group. */
export interface Member {
  readonly id: string;
  /** Its znode: `znode.text()` is its data, and `znode.stat` has its join time and session. */
  readonly znode: ZnodeData;
}

/** Options of {@link Group}. */
export interface GroupOptions extends Omit<MembershipOptions, 'data'> {}

/**
 * A live, in-memory list of a group's members. `path` is the group's parent znode. A process can watch a group without
 * being a member, or use {@link Membership} to be a member without watching.
 */
export class Group extends LiveList<Member> {
  readonly #source: Session | KeptSession;
  readonly #options: GroupOptions;
  readonly #layout: MemberLayout;

  constructor(source: Session | KeptSession, path: string, options: GroupOptions = {}) {
    const layout = memberLayoutOf(options.layout);
    checkOptions({ call: 'Group', takes: ['layout', 'clock'] }, options, path);
    super(source, path, options.clock);
    this.#source = source;
    this.#options = { layout: options.layout, clock: options.clock };
    this.#layout = layout;
  }

  /** The members as last read, sorted by id. Throws NOT_LOADED until the first read, which `ready` awaits. */
  get members(): readonly Member[] {
    return this.items;
  }

  /** Joins the group until the returned membership is closed. Closing the group does not end the membership. */
  join(id: string, data?: MembershipOptions['data']): Membership {
    return new Membership(this.#source, this.folder, id, { ...this.#options, data });
  }

  protected read(name: string, znode: ZnodeData): Member | undefined {
    const id = this.#layout.idOf(name, znode);
    return id === undefined ? undefined : { id, znode: znode.unpooled() };
  }
}
