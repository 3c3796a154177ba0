import type { MultiOperation } from '../../api/operations.ts';
import type { Contents } from './contents.ts';
import type { MapLayout } from './layout.ts';

/** The data of an entry, and that of its expiry znode if it has one. */
export interface Put {
  readonly data: Uint8Array | string;
  readonly expiry: string | undefined;
}

interface MapState {
  readonly layout: MapLayout;
  readonly contents: Contents<unknown>;
}

/** Adds the operations that store a key. They fail if the map is wrong about which of its znodes exist. */
export function addPut(to: MultiOperation[], map: MapState, key: string, { data, expiry }: Put, version = -1): void {
  const path = map.layout.entryOf(key);
  to.push(map.contents.revisions.has(key) ? { type: 'setData', path, data, version } : { type: 'create', path, data });
  addExpiry(to, map, key, expiry);
}

/** Adds the operation that writes the expiry znode of a key or, without `data`, deletes it if it exists. */
export function addExpiry(to: MultiOperation[], { layout, contents }: MapState, key: string, data?: string): void {
  const exists = contents.expiries.has(key);
  if (data === undefined && !exists) return;
  const path = layout.expiryOf(key);
  if (data === undefined) to.push({ type: 'delete', path });
  else to.push(exists ? { type: 'setData', path, data, version: -1 } : { type: 'create', path, data });
}
