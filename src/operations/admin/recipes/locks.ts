import { formatZxid } from '../../../base/model/zxid.ts';
import { inQueueOrder, kindOf } from '../../../recipes/locks/contenders.ts';
import { compare, type EntryKind, entryOf } from '../../../recipes/locks/entries.ts';
import { LATCH, LAYOUTS } from '../../../recipes/locks/layouts.ts';
import { isPermit } from '../../../recipes/locks/permit-pool.ts';
import { signerOf } from '../../../recipes/locks/signature.ts';
import { childPath } from '../../../recipes/runtime/znodes/own-znode.ts';
import type { ZnodeData } from '../../../tree/znode-data.ts';
import { byAge, dated } from './ages.ts';
import type { Reader } from './reader.ts';
import type { ContenderView, LockView, Some } from './views.ts';

const { curator, kazoo } = LAYOUTS;

/** The suffix of kazoo's writers is that of its plain lock. */
const KINDS: readonly EntryKind[] = [curator.lock, curator.read, curator.write, kazoo.read, kazoo.write, LATCH];
const MAX_LABEL = 200;

/** What a child of this name contends for, if anything. */
export function contentionOf(name: string): Pick<LockView, 'kind'> | undefined {
  if (isPermit(name)) return { kind: 'semaphore' };
  const kind = kindOf(name, KINDS);
  return kind && { kind: kind === LATCH ? 'election' : 'lock' };
}

function sideOf(name: string): ContenderView['side'] {
  const kind = kindOf(name, KINDS);
  return kind === curator.read || kind === kazoo.read ? 'read' : kind === curator.write ? 'write' : null;
}

/** The first `count` contenders below `parent`, in their order. */
export async function contendersAt(parent: string, count: number, reader: Reader): Promise<Some<ContenderView>> {
  const { total, items } = await reader.least(parent, count, (name) => kindOf(name, KINDS) && entryOf(name), compare);
  const znodes = await reader.each(items, ({ name }) => [name, reader.data(childPath(parent, name))] as const);
  const visible = znodes.flatMap(([name, znode]) => (znode === undefined ? [] : [[name, znode] as const]));
  // Behind a contender that the caller cannot read, the next one would seem to hold.
  const hidden = znodes.findIndex(([, znode]) => znode === undefined);
  const views = inQueueOrder(visible, KINDS).map(({ name, znode, holds }, i) =>
    viewOf(parent, name, znode, holds && (hidden === -1 || i < hidden)),
  );
  return { total, items: views };
}

async function permitsAt(parent: string, count: number, reader: Reader): Promise<Some<ContenderView>> {
  const { total, items } = await reader.least(
    parent,
    count,
    (name, ctime) => (isPermit(name) ? dated(name, ctime) : undefined),
    byAge,
  );
  const views = await reader.each(items, ({ name }) => {
    const znode = reader.data(childPath(parent, name));
    return znode === undefined ? [] : viewOf(parent, name, znode, true);
  });
  return { total, items: views.flat() };
}

const viewOf = (parent: string, name: string, znode: ZnodeData, holds: boolean): ContenderView => ({
  path: childPath(parent, name),
  holds,
  side: sideOf(name),
  process: signerOf(name) ?? null,
  label: znode.text().slice(0, MAX_LABEL),
  session: formatZxid(znode.stat.ephemeralOwner),
  requested: znode.stat.ctime,
});

export async function lockAt(kind: LockView['kind'], path: string, count: number, reader: Reader): Promise<LockView> {
  if (kind !== 'semaphore') return { kind, path, contenders: await contendersAt(path, count, reader) };
  const holders = await permitsAt(childPath(path, 'leases'), count, reader);
  const waiters = await contendersAt(childPath(path, 'locks'), count, reader);
  const items = [...holders.items, ...waiters.items.map((waiter) => ({ ...waiter, holds: false }))];
  return { kind, path, contenders: { total: holders.total + waiters.total, items: items.slice(0, count) } };
}
