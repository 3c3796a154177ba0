import { randomUUID } from 'node:crypto';
import { MultiError, type MultiOperation, type Session, ZabError } from '../../index.ts';
import { hasCode } from '../has-code.ts';
import type { Change } from './differences.ts';
import { BATCH_BYTES, batchesOf, isRace, operationsIn, sizeOf, totalSizeOf } from './operations.ts';
import { ancestorsOf } from './subtree.ts';
import { firstAcl, type WorkingAcl } from './working-acls.ts';

/*
 * An import can take many transactions, and only the servers know which permissions, ACL schemes, modes and sizes they
 * accept. So every request is first sent in a form that must fail at its last check, which changes nothing.
 */

/** With a batch, this fills a request of the servers' default size. */
const MAX_ANCESTOR_KIB = 700;

type Creation = Extract<MultiOperation, { type: 'create' }>;

/** Rejects with the error that the servers would give to one of the changes. */
export async function rehearse(
  session: Session,
  changes: readonly Change[],
  working: ReadonlyMap<string, WorkingAcl>,
  onProgress: (count: number) => void,
): Promise<void> {
  for (const change of changes) {
    if (change.type !== 'acl') continue;
    const acl = firstAcl(change.to, working);
    // The version is checked last.
    await session.setAcl(change.path, acl, { version: 0x7fffffff }).catch((error) => {
      if (!hasCode(error, 'BAD_VERSION')) throw error;
    });
  }
  const shortened = changes.map((change) => (change.type === 'sequence' ? { ...change, to: change.from + 1 } : change));
  const created = new Map<string, Creation>();
  let count = 0;
  for (const steps of batchesOf(shortened, working)) {
    const batch = operationsIn(steps);
    for (const operation of batch) if (operation.type === 'create') created.set(operation.path, operation);
    await rehearseBatch(session, batch, created);
    count += batch.length;
    onProgress(count);
  }
}

async function rehearseBatch(
  session: Session,
  batch: readonly MultiOperation[],
  created: Map<string, Creation>,
): Promise<void> {
  const failing: MultiOperation = { type: 'check', path: `/${randomUUID()}` };
  const parents = missingAncestors(batch, created);
  if (totalSizeOf(parents) > MAX_ANCESTOR_KIB * 1024) {
    const problem = `the paths and ACLs of a znode's ${parents.length} new ancestors exceed ${MAX_ANCESTOR_KIB} KiB`;
    throw new ZabError('BAD_ARGUMENTS', `the subtree is too deep: ${problem}. Import its upper levels first`);
  }
  const large = batch.find((operation) => sizeOf(operation) > BATCH_BYTES);
  const added = [...parents, failing];
  const operations = [...parents, ...batch.map((one) => (one === large ? shrunk(one, added) : one)), failing];
  try {
    await session.multi(operations);
  } catch (error) {
    // A server either refuses a request that is too large or closes the connection.
    if (large && hasCode(error, 'BAD_ARGUMENTS', 'CONNECTION_LOSS')) throw tooLarge(large, error as ZabError);
    if (!(error instanceof MultiError)) throw error;
    const at = error.results.findIndex((result) => result !== null);
    if (operations[at] === failing) return;
    // In the real run, an earlier batch has deleted the children, and a znode that has changed is compared again.
    if (error.code !== 'NOT_EMPTY' && !isRace(operations[at], error)) throw error.results[at];
    if (operations[at].type === 'create') created.delete(operations[at].path);
    const rest = operations.slice(at + 1, -1);
    if (rest.length > 0) await rehearseBatch(session, rest, created);
  }
}

/** The znodes that earlier batches would have created and this one needs, without their data. */
function missingAncestors(batch: readonly MultiOperation[], created: ReadonlyMap<string, Creation>): Creation[] {
  const present = new Set<string>();
  const missing: Creation[] = [];
  for (const { type, path } of batch) {
    if (type !== 'create') continue;
    for (const ancestor of ancestorsOf(path).reverse()) {
      const creation = present.has(ancestor) ? undefined : created.get(ancestor);
      if (creation !== undefined) missing.push({ ...creation, data: null });
      present.add(ancestor);
    }
    present.add(path);
  }
  return missing;
}

/** Leaves out as much data as the other operations take, so that the request is as large as the real one. */
function shrunk(operation: MultiOperation, others: readonly MultiOperation[]): MultiOperation {
  if (!('data' in operation) || !(operation.data instanceof Uint8Array)) return operation;
  const framing = 18;
  return { ...operation, data: operation.data.subarray(framing + totalSizeOf(others)) };
}

function tooLarge(operation: MultiOperation, { code }: ZabError): ZabError {
  const what = `the server did not accept the ${sizeOf(operation)} bytes of ${operation.path} (${code})`;
  return new ZabError(code, `${what}, which probably exceed its jute.maxbuffer`, 'not-done', operation.path);
}
