import { randomUUID } from 'node:crypto';
import { type MultiOperation, OPEN_ACL, type ZabError } from '../../index.ts';
import { refund } from '../../recipes/queues/attempt-count.ts';
import { createAndDelete } from '../../recipes/runtime/znodes/own-znode.ts';
import type { Change } from './differences.ts';
import { roleOf } from './recipe-units.ts';
import { childPath } from './subtree.ts';
import { firstAcl, type WorkingAcl } from './working-acls.ts';

/** The limits of one transaction. Servers accept about 1 MiB by default. */
const BATCH_OPERATIONS = 1000;
export const BATCH_BYTES: number = 256 * 1024;

/** Operations that must share a transaction. */
export interface Step {
  /** Empty for a step of a sequence counter. */
  readonly changes: Change[];
  readonly operations: MultiOperation[];
  readonly startsTransaction?: boolean;
}

/** The transactions that make the changes, except those of ACLs, which cannot be part of a multi. */
export function* batchesOf(changes: readonly Change[], working: ReadonlyMap<string, WorkingAcl>): Generator<Step[]> {
  let batch: Step[] = [];
  let [count, bytes] = [0, 0];
  for (const step of stepsOf(changes, working)) {
    const { operations, startsTransaction } = step;
    if (operations.length === 0) continue;
    const size = totalSizeOf(operations);
    // A step that exceeds the limits is alone in its batch.
    const isFull = count + operations.length > BATCH_OPERATIONS || bytes + size > BATCH_BYTES;
    if ((isFull || startsTransaction) && batch.length > 0) {
      yield batch;
      [batch, count, bytes] = [[], 0, 0];
    }
    batch.push(step);
    count += operations.length;
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}

function* stepsOf(changes: readonly Change[], working: ReadonlyMap<string, WorkingAcl>): Generator<Step> {
  let step: Step = { changes: [], operations: [] };
  for (const change of changes) {
    if (change.transaction !== 'same') {
      yield step;
      step = { changes: [], operations: [], startsTransaction: change.transaction === 'later' };
    }
    step.changes.push(change);
    if (change.type === 'sequence') yield* advanceSequence(change.path, change.to - change.from);
    else step.operations.push(...operationsOf(change, working));
  }
  yield step;
}

/** The operations of a change of data or existence. Each write of a queue's element counts as an attempt. */
export function operationsOf(change: Change, working: ReadonlyMap<string, WorkingAcl>): MultiOperation[] {
  const { type, path } = change;
  if (type === 'delete') return [{ type, path, version: change.from.stat.version }];
  if (type === 'data') {
    const write: MultiOperation = { type: 'setData', path, data: change.to.data, version: change.from.stat.version };
    return roleOf(change.to)?.kind === 'element' ? [write, ...refund(path)] : [write];
  }
  if (type !== 'create') return [];
  const { data, mode, ttl, attempts = 0 } = change.to;
  return Array.from({ length: attempts + 1 }, (_, version): MultiOperation => {
    const written = { path, data: version === attempts ? data : null };
    return version > 0
      ? { type: 'setData', ...written }
      : { type, ...written, acl: firstAcl(change.to, working), mode, ttl };
  });
}

/** Only the creation of a child advances the counter. No client ever reads this one, because a step is atomic. */
function* advanceSequence(parent: string, steps: number): Generator<Step> {
  const path = childPath(parent, `import-${randomUUID().slice(0, 8)}`);
  for (let step = 0; step < steps; step++) yield { changes: [], operations: createAndDelete(path) };
}

export const operationsIn = (batch: readonly Step[]): MultiOperation[] => batch.flatMap(({ operations }) => operations);

/** Whether the servers' answer means that a client has changed the operation's znode since it was compared. */
export const isRace = ({ type }: MultiOperation, { code }: ZabError): boolean =>
  type === 'create' ? code === 'NODE_EXISTS' : code === 'NO_NODE' || code === 'BAD_VERSION';

export const totalSizeOf = (operations: readonly MultiOperation[]): number =>
  operations.reduce((sum, operation) => sum + sizeOf(operation), 0);

/** The bytes that an operation takes in a multi request, with room for a TTL. */
export function sizeOf(operation: MultiOperation): number {
  let size = 17 + Buffer.byteLength(operation.path);
  if ('data' in operation) size += 4 + (operation.data?.length ?? 0);
  if (operation.type !== 'create') return size;
  for (const { scheme, id } of operation.acl ?? OPEN_ACL) size += 12 + Buffer.byteLength(scheme + id);
  return size + 12;
}
