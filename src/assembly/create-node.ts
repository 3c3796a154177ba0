import type { EnsembleNode } from '../api/node.ts';
import type { PortableNodeOptions } from '../api/node-options.ts';
import { planPortableNode } from '../server/options/plan.ts';
import { assembleNode } from './assemble.ts';

/**
 * Creates a replica whose transport, storage, clock and random numbers the caller supplies. It does nothing until
 * `start()` is called. Throws a ZabError with code BAD_OPTIONS for an invalid option.
 */
// biome-ignore lint/suspicious/noExplicitAny: only `any` converts to and from every set of procedures
export function createNode<Procedures = any>(options: PortableNodeOptions): EnsembleNode<Procedures> {
  return assembleNode(planPortableNode(options), {}).node;
}
