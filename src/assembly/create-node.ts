import type { EnsembleNode } from '../api/node.ts';
import type { PortableNodeOptions } from '../api/node-options.ts';
import { checkedOptions, warnerOf } from '../client/session/option-rules.ts';
import { NODE_RULES, warnIfSecretHasNoPort } from '../server/options/tables.ts';
import { assembleNode } from './assemble.ts';

/**
 * Creates a replica whose transport, storage, clock and random numbers the caller supplies: for runtimes other than
 * Node.js, and for tests. It does nothing until `start()` is called. Throws a ZabError with code BAD_OPTIONS for an
 * invalid option.
 */
// biome-ignore lint/suspicious/noExplicitAny: only `any` converts to and from every set of procedures
export function createNode<Procedures = any>(options: PortableNodeOptions): EnsembleNode<Procedures> {
  const warn = warnerOf(options);
  const checked = checkedOptions(options, NODE_RULES, warn);
  warnIfSecretHasNoPort(checked, warn);
  return assembleNode(checked, { form: 'member' }).node;
}
