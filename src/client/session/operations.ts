import type {
  CallOptions,
  CreateMode,
  CreateOptions,
  DataInput,
  MultiOperation,
  ReadOperation,
  VersionOptions,
} from '../../api/operations.ts';
import { CreateFlag, isSequential, Op } from '../../base/model/codes.ts';
import type {
  Acl,
  CreateRequest,
  DeleteRequest,
  LeaderRequest,
  MultiOp,
  SetAclRequest,
  SetDataRequest,
  SyncRequest,
} from '../../base/model/records.ts';
import { type Octets, octetsFromBytes, octetsFromText, unsliced } from '../../base/util/bytes.ts';
import { show } from '../../base/validation/values.ts';
import { requestBody } from '../../io/wire/requests.ts';
import { OPEN_ACL } from '../../tree/acl.ts';
import { MAX_TTL } from '../../tree/store/row.ts';
import { badArgument, checkedList, checkedString, checkedTarget, tooLarge } from './arguments.ts';
import { checkOptions } from './call-options.ts';
import { OPERATIONS, USAGES } from './usages.ts';

/*
 * Converts the arguments of the public API to requests. Values that no server would accept are rejected here with
 * BAD_ARGUMENTS. The leader checks ZooKeeper's other rules, so that every client gets the same errors. Strings are
 * unsliced, because the tree and the committed-log cache retain them.
 */

const FLAGS: Readonly<Record<CreateMode, number>> = {
  persistent: CreateFlag.persistent,
  ephemeral: CreateFlag.ephemeral,
  persistentSequential: CreateFlag.persistentSequential,
  ephemeralSequential: CreateFlag.ephemeralSequential,
  container: CreateFlag.container,
  persistentTtl: CreateFlag.persistentTtl,
  persistentSequentialTtl: CreateFlag.persistentSequentialTtl,
};

function checkedVersion(options: VersionOptions | undefined, path: string): number {
  const version = options?.version;
  if (version === undefined) return -1;
  if ((version | 0) !== version) throw badArgument(`the version must be a 32-bit integer, not ${show(version)}`, path);
  return version;
}

function checkedData(data: DataInput | undefined, path: string): Octets | null {
  if (typeof data === 'string') return octetsFromText(data);
  if (data === null || data === undefined) return null;
  if (data instanceof Uint8Array) return octetsFromBytes(data);
  throw badArgument(`data must be a Uint8Array, a string or null, not ${typeof data}`, path);
}

/** Returns a validated copy, so that later changes by the caller have no effect. `about` prefixes error messages. */
export function checkedAcl(acl: readonly Acl[], path: string | undefined, about = ''): readonly Acl[] {
  if (acl === OPEN_ACL) return acl;
  if (!Array.isArray(acl)) throw badArgument(`${about}the ACL must be a list`, path);
  // `map` would skip the holes of a sparse list.
  return Array.from(acl, (entry: Acl) => {
    if (typeof entry !== 'object' || entry === null) throw badArgument(`${about}an ACL entry must be an object`, path);
    const { perms, scheme, id } = entry;
    if ((perms | 0) !== perms || typeof scheme !== 'string' || typeof id !== 'string') {
      throw badArgument(`${about}an ACL entry must have an integer perms, a string scheme and a string id`, path);
    }
    return { perms, scheme: unsliced(scheme), id: unsliced(id) };
  });
}

/**
 * `plainOp` is the opcode of a plain create: `create2` for a single request, whose result then has a Stat, and `create`
 * in a multi. Both produce the same transaction (docs/internals/protocol/client-port.md#multi,
 * docs/internals/protocol/versions.md).
 */
export function createRequest(
  path: string,
  data: DataInput | undefined,
  options: CreateOptions | undefined,
  plainOp: typeof Op.create | typeof Op.create2,
  defaultAcl: readonly Acl[],
): CreateRequest {
  const mode = options?.mode ?? 'persistent';
  const flags = FLAGS[mode];
  if (flags === undefined)
    throw badArgument(`the mode must be one of ${Object.keys(FLAGS).join(', ')}, not ${show(mode)}`, path);
  checkedTarget(path, isSequential(flags) ? '0' : '');
  const isTtl = flags === CreateFlag.persistentTtl || flags === CreateFlag.persistentSequentialTtl;
  const ttl = options?.ttl;
  if (isTtl && !(ttl !== undefined && Number.isInteger(ttl) && ttl >= 1 && ttl <= MAX_TTL)) {
    throw badArgument(`mode ${mode} requires a ttl of 1 to ${MAX_TTL} ms, not ${ttl}`, path);
  }
  if (!isTtl && ttl !== undefined) throw badArgument(`a ttl is only valid with a TTL mode, not with ${mode}`, path);
  return {
    op: isTtl ? Op.createTtl : flags === CreateFlag.container ? Op.createContainer : plainOp,
    path: unsliced(path),
    data: checkedData(data, path),
    acl: options?.acl === undefined ? defaultAcl : checkedAcl(options.acl, path),
    flags,
    ttl: ttl ?? 0,
  };
}

export function deleteRequest(path: string, options: VersionOptions | undefined): DeleteRequest {
  return { op: Op.delete, path: unsliced(checkedTarget(path)), version: checkedVersion(options, path) };
}

export function setDataRequest(path: string, data: DataInput, options: VersionOptions | undefined): SetDataRequest {
  return {
    op: Op.setData,
    path: unsliced(checkedTarget(path)),
    data: checkedData(data, path),
    version: checkedVersion(options, path),
  };
}

export function setAclRequest(path: string, acl: readonly Acl[], options: VersionOptions | undefined): SetAclRequest {
  checkOptions(USAGES.setAcl, options, path);
  return {
    op: Op.setAcl,
    path: unsliced(checkedTarget(path)),
    acl: checkedAcl(acl, path),
    version: checkedVersion(options, path),
  };
}

export function multiOps(
  operations: readonly MultiOperation[],
  options: CallOptions | undefined,
  defaultAcl: readonly Acl[],
): readonly MultiOp[] {
  checkOptions(USAGES.multi, options);
  return checkedList('multi', operations).map((operation) => multiOp(operation, defaultAcl));
}

function multiOp(operation: MultiOperation, defaultAcl: readonly Acl[]): MultiOp {
  const { type, path } = operation;
  const usage = OPERATIONS.get(type);
  if (usage === undefined) throw badArgument(`unknown operation ${show(type)} in a multi`);
  checkOptions(usage, operation, path);
  switch (type) {
    case 'create':
      return createRequest(path, operation.data, operation, Op.create, defaultAcl);
    case 'delete':
      return deleteRequest(path, operation);
    case 'setData':
      return setDataRequest(path, operation.data, operation);
    case 'check':
      return { op: Op.check, path: unsliced(checkedTarget(path)), version: checkedVersion(operation, path) };
  }
}

export const readOperations = (operations: readonly ReadOperation[]): ReadOperation[] =>
  checkedList('multiRead', operations).map((operation) => {
    if (operation.type !== 'getData' && operation.type !== 'getChildren')
      throw badArgument(`unknown operation ${show(operation.type)} in a multiRead`);
    return checkOptions(USAGES.readInMulti, operation);
  });

export function syncRequest(path: string, options: CallOptions | undefined): SyncRequest {
  checkOptions(USAGES.sync, options, path);
  return { op: Op.sync, path: checkedString(path) };
}

/**
 * An upper bound on the size of a request apart from path, data and ACL, in bytes: its header (or that of an operation
 * in a multi) and length fields.
 */
const OVERHEAD = 64;

export function sizeBound(record: LeaderRequest): number {
  switch (record.op) {
    case Op.multi:
      return record.ops.reduce((sum, op) => sum + sizeBound(op), OVERHEAD);
    case Op.setData:
      return OVERHEAD + 3 * record.path.length + (record.data?.length ?? 0);
    case Op.create:
    case Op.create2:
    case Op.createContainer:
    case Op.createTtl:
      return OVERHEAD + 3 * record.path.length + (record.data?.length ?? 0) + aclBound(record.acl);
    case Op.setAcl:
      return OVERHEAD + 3 * record.path.length + aclBound(record.acl);
    case Op.delete:
    case Op.check:
      return OVERHEAD + 3 * record.path.length;
    case Op.reconfig:
      return OVERHEAD + 3 * (record.newMembers?.length ?? 0);
    default:
      return OVERHEAD;
  }
}

function aclBound(acl: readonly Acl[] | null): number {
  if (acl === null || acl === OPEN_ACL) return OVERHEAD;
  return acl.reduce((sum, { scheme, id }) => sum + 16 + 3 * (scheme.length + id.length), 0);
}

/**
 * Rejects a request larger than jute.maxbuffer, because it would break every connection that carries it. The exact size
 * is computed only if the upper bound exceeds the limit.
 */
export function checkSize(record: LeaderRequest, path: string, maxBytes: number): void {
  if (sizeBound(record) <= maxBytes) return;
  const { length } = requestBody(record);
  if (length > maxBytes) throw tooLarge(length, maxBytes, path);
}
