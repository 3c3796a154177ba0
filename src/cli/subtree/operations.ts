import { randomUUID } from 'node:crypto';
import { type MultiOperation, OPEN_ACL } from '../../index.ts';
import type { Change } from './plan.ts';
import { childPath } from './subtree.ts';
import { firstAcl, type WorkingAcl } from './working-acls.ts';

/** The limits of one transaction. Servers accept about 1 MiB by default. */
const BATCH_OPERATIONS = 1000;
export const BATCH_BYTES: number = 256 * 1024;

/** The operations that make the changes, except those of ACLs, which cannot be part of a multi. */
export function* operationsOf(
  changes: readonly Change[],
  working: ReadonlyMap<string, WorkingAcl>,
): Generator<MultiOperation> {
  for (const change of changes) {
    const { type, path } = change;
    if (type === 'create') {
      const { data, mode, ttl } = change.to;
      yield { type, path, data, acl: firstAcl(change.to, working), mode, ttl };
    } else if (type === 'data')
      yield { type: 'setData', path, data: change.to.data, version: change.from.stat.version };
    else if (type === 'delete') yield { type, path, version: change.from.stat.version };
    else if (type === 'sequence') yield* advanceSequence(path, change.to - change.from);
  }
}

/** Only the creation of a child advances the counter. No client ever reads this one, because a batch is atomic. */
function* advanceSequence(parent: string, steps: number): Generator<MultiOperation> {
  const path = childPath(parent, `import-${randomUUID().slice(0, 8)}`);
  for (let step = 0; step < steps; step++) {
    yield { type: 'create', path, data: null, acl: OPEN_ACL };
    yield { type: 'delete', path };
  }
}

/** Groups operations into transactions. A large operation is alone in its batch. */
export function* batchesOf(operations: Iterable<MultiOperation>): Generator<MultiOperation[]> {
  let batch: MultiOperation[] = [];
  let bytes = 0;
  for (const operation of operations) {
    const size = sizeOf(operation);
    const isFull = batch.length >= BATCH_OPERATIONS || bytes + size > BATCH_BYTES;
    const completesPair = operation.type === 'delete' && batch.at(-1)?.path === operation.path;
    if (isFull && batch.length > 0 && !completesPair) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(operation);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}

/** The bytes that an operation takes in a multi request, with room for a TTL. */
export function sizeOf(operation: MultiOperation): number {
  let size = 17 + Buffer.byteLength(operation.path);
  if ('data' in operation) size += 4 + (operation.data?.length ?? 0);
  if (operation.type !== 'create') return size;
  for (const { scheme, id } of operation.acl ?? []) size += 12 + Buffer.byteLength(scheme + id);
  return size + 12;
}
