import type { ServerSpec } from '../../api/members.ts';
import type { CreateOptions, DataInput, MultiOperation } from '../../api/operations.ts';
import type { WatchEvent } from '../../api/watches.ts';
import type { Acl } from '../../base/model/records.ts';
import { copyOfZxid } from '../../base/model/zxid.ts';

/*
 * Copies of values that cross the public API, so that neither side sees later changes by the other.
 * Invalid input passes unchanged: the call that uses it reports the error.
 */

/** A Buffer's `slice()` would share its memory. */
export const copyOfData = <T extends DataInput | undefined>(data: T): T | Uint8Array =>
  data instanceof Uint8Array ? new Uint8Array(data) : data;

export const copyOfEvent = ({ type, path, zxid }: WatchEvent): WatchEvent => ({ type, path, zxid: copyOfZxid(zxid) });

export const copyOfServers = (servers: readonly ServerSpec[]): ServerSpec[] =>
  servers.map((server) => (server?.client ? { ...server, client: { ...server.client } } : { ...server }));

/** For an operation that is sent later, or more than once. */
export function copyOfOperation(operation: MultiOperation): MultiOperation {
  if (typeof operation !== 'object' || operation === null) return operation;
  const { type, path, data, version, mode, ttl, acl } = operation as MultiOperation & AnyOperation;
  const copy = {
    ...operation,
    type,
    path,
    data: copyOfData(data),
    ...(version !== undefined && { version }),
    mode,
    ttl,
    acl: Array.isArray(acl) ? acl.map(copyOfEntry) : acl,
  };
  return copy as MultiOperation;
}

/** The fields of all operation types. They are read by name, because they might be inherited. */
interface AnyOperation extends CreateOptions {
  readonly data?: DataInput;
  readonly version?: number;
}

const copyOfEntry = (entry: Acl): Acl => entry && { perms: entry.perms, scheme: entry.scheme, id: entry.id };
