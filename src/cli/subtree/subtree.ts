import { MARKER_PREFIX } from '../../base/model/recipe-names.ts';
import type { Acl, Long, Stat } from '../../index.ts';
import { inner, outer, parentOf } from '../../tree/paths.ts';

export const MODES = ['persistent', 'ephemeral', 'container', 'persistentTtl'] as const;

/** How a znode was created. */
export interface Mode {
  readonly mode: (typeof MODES)[number];
  readonly ttl?: number;
}

/** What can be recreated of a znode. */
export interface Znode extends Mode {
  readonly path: string;
  readonly data: Uint8Array | null;
  /** Undefined if it does not matter: a new znode is open, and an existing one keeps its ACL. */
  readonly acl?: readonly Acl[];
  /** The number that its next sequential child gets. Set only if it has such children. */
  readonly nextSequence?: number;
  /** The attempts that the version of a queue's element counts. */
  readonly attempts?: number;
}

/** A znode in a tree. */
export interface StoredZnode extends Znode {
  readonly stat: Stat;
}

/** Whether a znode is the marker of a session's writes, which has no meaning for anyone else. */
export const isMarker = ({ path, mode }: Znode): boolean => mode === 'ephemeral' && MARKER.test(path);

const MARKER = new RegExp(`/${MARKER_PREFIX}-?[\\da-f]+-[^/]+$`);

export interface Subtree {
  readonly path: string;
  /** The last transaction of the tree that it was read from. */
  readonly zxid?: Long;
  /** The map or the queue above `path` that has deadlines, ids or failures of these znodes. */
  readonly partOf?: string;
  /** Parents precede their children, and the elements of an ordering key are in the order of their arrival. */
  readonly znodes: readonly Znode[];
}

/** The subtree that the servers maintain: quotas and the membership. */
export const SYSTEM_PATH = '/zookeeper';

/** An ACL entry that permits nothing. It marks a temporary ACL, which the next import replaces if this one stops. */
export const UNFINISHED_MARK: Acl = { perms: 0, scheme: 'digest', id: 'zab-ensemble-import:unfinished' };

/** The server might hide the part after the colon. */
export const isUnfinished = ({ acl = [] }: Znode): boolean =>
  acl.some(({ scheme, id }) => scheme === 'digest' && id.split(':')[0] === UNFINISHED_MARK.id.split(':')[0]);

export const isWithin = (path: string, root: string): boolean =>
  root === '/' || path === root || path.startsWith(`${root}/`);

export const parentPath = (path: string): string => outer(parentOf(path));

export const childPath = (parent: string, name: string): string => `${inner(parent)}/${name}`;

/** The ancestors of a path, from its parent up to the root. */
export function ancestorsOf(path: string): string[] {
  const ancestors: string[] = [];
  for (let at = path; at !== '/'; at = parentPath(at)) ancestors.push(parentPath(at));
  return ancestors;
}

export const sortedByPath = <T extends { readonly path: string }>(list: T[]): T[] =>
  list.sort((a, b) => (a.path < b.path ? -1 : 1));

export const byPath = <Z extends Znode>(znodes: readonly Z[]): Map<string, Z> =>
  new Map(znodes.map((znode) => [znode.path, znode]));

export const textOf = (data: Uint8Array | null): string => Buffer.from(data ?? []).toString();

/** The number that the next sequential child gets. It counts creations, while `cversion` counts deletions too. */
export const sequenceCounter = ({ cversion, numChildren }: Stat): number => ((cversion + numChildren) >>> 0) / 2;

/** A container that was given data or an ACL stays, but a copy that is created with them would be deleted. */
export const modeOfCopy = ({ mode, data, stat }: StoredZnode): Mode['mode'] =>
  mode === 'container' && (stat.aversion !== 0 || (stat.version !== 0 && data !== null)) ? 'persistent' : mode;

/** The znodes of `subtree`, with `path` as their root. */
export function movedTo(path: string, subtree: Subtree): Subtree {
  if (path === subtree.path) return subtree;
  const skipped = subtree.path === '/' ? 1 : subtree.path.length + 1;
  const moved = (old: string): string => (old === subtree.path ? path : childPath(path, old.slice(skipped)));
  return { ...subtree, path, znodes: subtree.znodes.map((znode) => ({ ...znode, path: moved(znode.path) })) };
}

export const withoutAcls = (subtree: Subtree): Subtree => ({
  ...subtree,
  znodes: subtree.znodes.map((znode) => ({ ...znode, acl: undefined })),
});

/** A number of things, such as `1 znode` or `2 znodes`. */
export const counted = (count: number, noun = 'znode'): string => `${count} ${noun}${count === 1 ? '' : 's'}`;
