import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';

/**
 * The znode layout, for compatibility with Curator's `GroupMember`, kazoo's `Party` or kazoo's `ShallowParty`. All
 * members of a path must use the same layout.
 */
export type GroupLayout = 'curator' | 'kazoo' | 'kazoo-shallow';

/** How a member's znode is named. */
export interface MemberLayout {
  /** `unique` is a string that no other member uses. */
  nameOf(id: string, unique: string): string;
  /** Undefined for an unrelated znode. */
  idOf(name: string, znode: ZnodeData): string | undefined;
  /** Whether the id is stored as the znode's data, which rules out other data. */
  readonly isIdData: boolean;
  /** Whether a missing parent is created as a container. kazoo's members fail if their parent is removed. */
  readonly hasContainers: boolean;
}

const PARTY = '__party__';

const LAYOUTS: Readonly<Record<GroupLayout, MemberLayout>> = {
  curator: { nameOf: (id) => id, idOf: (name) => name, isIdData: false, hasContainers: true },
  kazoo: {
    nameOf: (_id, unique) => `${unique}${PARTY}`,
    idOf: (name, znode) => (name.includes(PARTY) ? znode.text() : undefined),
    isIdData: true,
    hasContainers: false,
  },
  'kazoo-shallow': {
    // The id starts after the first hyphen.
    nameOf: (id, unique) => `${unique.replaceAll('-', '_')}-${id}`,
    idOf: (name) => name.slice(name.indexOf('-') + 1),
    isIdData: false,
    hasContainers: false,
  },
};

/** Throws BAD_ARGUMENTS for an unknown layout. */
export function memberLayoutOf(layout: GroupLayout = 'curator'): MemberLayout {
  if (Object.hasOwn(LAYOUTS, layout)) return LAYOUTS[layout];
  throw badArgument(`the layout must be one of ${Object.keys(LAYOUTS).join(', ')}, not ${show(layout)}`);
}
