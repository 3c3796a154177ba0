import type { EnsembleNode, EnsembleNodeOptions } from '../../../src/index.ts';
import { createEnsembleNode } from '../../../src/index.ts';

/** What a release has written, as it showed it itself: `expected.json` beside its `data`. */
export interface Expected {
  readonly lastZxid: string;
  /** Id of a session that was open. */
  readonly session: string;
  readonly tree: Readonly<Record<string, ExpectedZnode>>;
}

interface ExpectedZnode {
  /** In base64; null for none. */
  readonly data: string | null;
  readonly stat: Readonly<Record<string, string>>;
  readonly acl: readonly unknown[];
}

/** A znode whose data a server takes from its options. */
export const FROM_OPTIONS = '/zookeeper/config';

/** A server on its own with such a directory. */
export const serverWith = (options: Partial<EnsembleNodeOptions>): EnsembleNode =>
  createEnsembleNode({
    id: 1,
    standalone: true,
    servers: [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }],
    ...options,
  });

/** Everything that a server shows of its tree but for {@link FROM_OPTIONS}. */
export function treeOf({ tree }: EnsembleNode): Expected['tree'] {
  const nodes: Record<string, ExpectedZnode> = {};
  for (const [path, { data, stat }] of tree.walk('/')) {
    if (path === FROM_OPTIONS) continue;
    const fields = Object.entries(stat).map(([name, value]) => [name, String(value)]);
    const acl = (tree.getAcl(path)?.acl ?? []).map(({ perms, scheme, id }) => ({ perms, scheme, id }));
    nodes[path] = {
      data: data === null ? null : Buffer.from(data).toString('base64'),
      stat: Object.fromEntries(fields),
      acl,
    };
  }
  return nodes;
}
