import { OWNER, OwnerKind, ownerKind, ttlOf } from './store/row.ts';

/*
 * A Stat does not show whether a znode is a container or has a TTL. A client can ask our servers by reading this path
 * followed by the znode's (docs/internals/protocol/znodes.md#types). Other servers reply that no such znode exists.
 */
export const MODE_PATH = '/zookeeper/create-mode';

/** The mode and the TTL with which a znode was created. Only its name shows whether it was sequential. */
export interface ZnodeMode {
  readonly mode: 'persistent' | 'ephemeral' | 'container' | 'persistentTtl';
  readonly ttl?: number;
}

/** `words` is the znode's row. */
export function modeOf(words: Int32Array): ZnodeMode {
  switch (ownerKind(words[OWNER], words[OWNER + 1])) {
    case OwnerKind.session:
      return { mode: 'ephemeral' };
    case OwnerKind.container:
      return { mode: 'container' };
    case OwnerKind.ttl:
      return { mode: 'persistentTtl', ttl: ttlOf(words[OWNER], words[OWNER + 1]) };
    default:
      return { mode: 'persistent' };
  }
}
