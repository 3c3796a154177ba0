import { Op } from '../../base/model/codes.ts';
import { MARKER_PREFIX } from '../../base/model/recipe-names.ts';
import type { TxnBody } from '../../base/model/records.ts';
import { octetsToBytes, octetsToText } from '../../base/util/bytes.ts';
import { MapLayout } from '../../recipes/map/layout.ts';
import { entryOf, parentsOf as queueParentsOf } from '../../recipes/queues/layout.ts';
import { payloadOf } from '../../recipes/queues/ordering-keys.ts';
import { split } from '../../recipes/runtime/znodes/own-znode.ts';
import { outer, parentOf, parentsOf } from '../../tree/paths.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import { brief } from './excerpt.ts';

export interface Write {
  readonly path: string;
  readonly subject: string;
  readonly text: string;
}

/** The changes of a transaction that was applied to `tree`, without the bookkeeping of maps and queues. */
export function writesOf(body: TxnBody, tree: ZnodeTree): Write[] {
  const steps = body.type === Op.multi ? body.txns : [body];
  // A transaction proves that a znode is absent by creating and deleting it.
  const isProof = (first?: TxnBody, second?: TxnBody): boolean =>
    first !== undefined && 'ephemeral' in first && second?.type === Op.delete && first.path === second.path;
  return steps.flatMap((step, i) =>
    isProof(step, steps[i + 1]) || isProof(steps[i - 1], step) ? [] : (writeOf(step, tree) ?? []),
  );
}

function writeOf(step: TxnBody, tree: ZnodeTree): Write | undefined {
  if (step.type === Op.reconfig || step.type === Op.createContainer) return undefined;
  if (!('data' in step || step.type === Op.delete)) return undefined;
  const { path } = step;
  if (path.includes(`/${MARKER_PREFIX}`)) return undefined;
  const data = 'data' in step ? (step.data ? brief(octetsToText(step.data)) : '""') : undefined;
  const isIn = (parent: string): boolean => `${path}/`.startsWith(`${parent}/`);
  const write = (subject: string, name: string): Write => ({
    path,
    subject,
    text: data === undefined ? `deletes ${name}` : `sets ${name} to ${data}`,
  });
  for (const parent of parentsOf(path)) {
    if (isIn(new MapLayout(parent).internal)) return undefined;
    const queue = queueParentsOf(parent);
    if (!Object.values(queue).some(isIn) || !tree.exists(queue.marks)) continue;
    if (!('ephemeral' in step && [queue.entries, queue.delayed].includes(parentOf(path)))) return undefined;
    const { orderingKey, data: value } = payloadOf(entryOf(split(path)[1]), step.data && octetsToBytes(step.data));
    if (orderingKey === undefined) return { path, subject: data!, text: `puts job ${data} into ${parent}` };
    const subject = brief(Buffer.from(value).toString());
    return { path, subject, text: `puts job ${subject} of key "${brief(orderingKey)}" into ${parent}` };
  }
  const map = new MapLayout(outer(parentOf(path)));
  const key = tree.exists(map.internal) ? map.entryAt(path) : undefined;
  if (key !== undefined) return write(key, `key "${brief(key)}" of ${map.path}`);
  return 'ephemeral' in step
    ? { path, subject: path, text: `creates ${path}${step.data ? ` with ${data}` : ''}` }
    : write(path, path);
}
