import type { EnsembleNode } from '../api/node.ts';
import type { PortableNodeOptions } from '../api/node-options.ts';
import { resolveOptions } from '../replica/options.ts';
import { Replica } from '../replica/replica.ts';
import { checkedOptions, warnerOf } from '../session/option-rules.ts';
import { LocalNode } from './ensemble-node.ts';
import { NODE_RULES } from './option-tables.ts';
import type { Service } from './service.ts';

/**
 * Creates a replica from given parts, for hosts other than Node and for tests. It does nothing
 * before `start`. Throws a ZabError with code BAD_OPTIONS if an option is not valid.
 */
export function createNode(options: PortableNodeOptions): EnsembleNode {
  return createServedNode(checkedOptions(options, NODE_RULES, warnerOf(options)), []);
}

/** The same for options that were checked against their table, with services that run beside the replica. */
export function createServedNode(options: PortableNodeOptions, services: readonly Service[]): EnsembleNode {
  const resolved = resolveOptions(options);
  return new LocalNode(resolved, (hooks) => new Replica(resolved, hooks), services);
}
