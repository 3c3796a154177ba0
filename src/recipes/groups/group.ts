import type { Session } from '../../api/session.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import type { KeptSession } from '../kept-session.ts';
import { LiveList } from './live-list.ts';
import { type MemberLayout, memberLayoutOf } from './member-layouts.ts';
import { Membership, type MembershipOptions } from './membership.ts';

/** A member of a group, as its znode tells. */
export interface Member {
  readonly id: string;
  /** Its data, such as `znode.text()`, and in `znode.stat` when it joined and in which session. */
  readonly znode: ZnodeData;
}

export interface GroupOptions extends Omit<MembershipOptions, 'data'> {}

/**
 * The members of a group, kept current in memory. `path` is the group's folder. A process can follow a
 * group without being a member, and with {@link Membership} be a member without following it.
 */
export class Group extends LiveList<Member> {
  readonly #source: Session | KeptSession;
  readonly #options: GroupOptions;
  readonly #layout: MemberLayout;

  constructor(source: Session | KeptSession, path: string, options: GroupOptions = {}) {
    const layout = memberLayoutOf(options.layout);
    super(source, path, options.clock);
    this.#source = source;
    this.#options = { layout: options.layout, clock: options.clock };
    this.#layout = layout;
  }

  /** The members as they were read last, by their ids. */
  get members(): readonly Member[] {
    return this.items;
  }

  /** Makes this process a member, until the result is closed. Closing the group does not end it. */
  join(id: string, data?: MembershipOptions['data']): Membership {
    return new Membership(this.#source, this.folder, id, { ...this.#options, data });
  }

  protected read(name: string, znode: ZnodeData): Member | undefined {
    const id = this.#layout.idOf(name, znode);
    return id === undefined ? undefined : { id, znode };
  }
}
