import type Long from 'long';
import type { AuditEntry, AuditLog } from '../../api/audit.ts';
import { Err, Op } from '../../base/model/codes.ts';
import type { Id, LeaderRequest, Request, SyncRequest, Txn, TxnHeader } from '../../base/model/records.ts';
import { formatZxid } from '../../base/model/zxid.ts';
import { Fifo } from '../../base/util/fifo.ts';
import { LongMap } from '../../base/util/long-map.ts';
import { JuteError } from '../../io/wire/jute.ts';
import { decodeRequestBody } from '../../io/wire/requests.ts';
import { listedIn } from '../../tree/closed-paths.ts';
import { isRefusal } from '../../tree/procedure-call.ts';
import type { OpResult, TxnResult } from '../../tree/tree.ts';
import { aclText, auditLine, usersIn, znodeType } from './audit-entry.ts';

/** The fields of an audit entry that describe the operation. */
type AuditedOperation = Pick<AuditEntry, 'operation' | 'znode' | 'znode_type' | 'acl'>;

/**
 * Writes the audit log (docs/operations/security.md#audit-log). It records the changes of this server's sessions and
 * clients when they are applied here.
 */
export class Audit {
  readonly #write: AuditLog;
  /** The user of this process. */
  readonly #server: string;
  /** Writes in flight, by session. */
  readonly #requests = new LongMap<Fifo<Request>>();
  /** The in-process sessions among those in `#requests`. */
  readonly #inProcess = new LongMap<Long>();
  /**
   * The writes of in-process sessions from before the leader was lost. If the replica reconnects to the same leader,
   * these can still be committed.
   */
  readonly #inDoubt = new LongMap<Fifo<Request>>();

  constructor(write: AuditLog, server: string) {
    this.#write = write;
    this.#server = server;
  }

  /** Records an action of the server itself. */
  server(operation: 'serverStart' | 'serverStop', result: AuditEntry['result']): void {
    this.#add({ user: this.#server, operation, result });
  }

  /** Records a snapshot or restore request on the admin port. */
  command(command: NonNullable<AuditEntry['command']>, ids: readonly Id[], result: AuditEntry['result']): void {
    this.#add({ user: usersIn(ids), ip: ids.find(isAddress)?.id, operation: 'multiOperation', command, result });
  }

  /** A session has sent a write to the leader. */
  sent(request: Request, isInProcess = false): void {
    if (request.op === Op.closeSession || request.op === Op.sync) return;
    const { sessionId } = request;
    const queue = this.#requests.get(sessionId) ?? new Fifo<Request>();
    if (queue.length === 0) this.#requests.set(sessionId, queue);
    if (isInProcess) this.#inProcess.set(sessionId, sessionId);
    queue.push(request);
  }

  /** The replica serves again, so no result is expected for the writes that were in flight. */
  clear(): void {
    for (const sessionId of this.#inProcess.values()) {
      const queue = this.#requests.get(sessionId);
      if (queue !== undefined) this.#inDoubt.set(sessionId, queue);
    }
    this.#inProcess.clear();
    this.#requests.clear();
  }

  /** A sync of the session has completed, so its earlier writes are either applied or lost. */
  synced(sessionId: Long): void {
    this.#inDoubt.delete(sessionId);
  }

  /** The table in which this is the next write of its session. */
  #tableOf({ clientId, cxid }: TxnHeader): LongMap<Fifo<Request>> | undefined {
    if (this.#requests.get(clientId)?.peek()?.cxid === cxid) return this.#requests;
    return this.#inDoubt.get(clientId)?.peek()?.cxid === cxid ? this.#inDoubt : undefined;
  }

  /** Whether the result of a transaction is needed here. */
  awaits(header: TxnHeader): boolean {
    return this.#tableOf(header) !== undefined;
  }

  applied({ header, body }: Txn, result: TxnResult | null): void {
    const { clientId } = header;
    if (body.type === Op.closeSession) {
      for (const table of [this.#requests, this.#inProcess, this.#inDoubt]) table.delete(clientId);
      const operation = 'ephemeralZNodeDeletionOnSessionCloseOrExpire';
      const [session, user] = [formatZxid(clientId), this.#server];
      for (const znode of listedIn(body.paths)) this.#add({ session, user, operation, znode, result: 'success' });
      return;
    }
    const table = this.#tableOf(header);
    if (result === null || table === undefined) return;
    if (table === this.#requests) this.#inDoubt.delete(clientId);
    const queue = table.get(clientId)!;
    const request = queue.shift()!;
    if (queue.length === 0) table.delete(clientId);
    this.#completed(request, result);
  }

  #completed(request: Request, { err, path, results }: TxnResult): void {
    // Like a procedure that writes nothing, one that refuses has worked as intended.
    if (err !== Err.ok && isRefusal(results?.[0]?.path ?? null)) return;
    const record = recordOf(request);
    const actor = {
      session: formatZxid(request.sessionId),
      user: usersIn(request.auth),
      ip: request.auth.find(isAddress)?.id,
    };
    const done: AuditedOperation[] =
      err === Err.ok && results !== null ? partsOf(record, results) : operationOf(record, path);
    for (const { operation, ...what } of done)
      this.#add({ ...actor, operation, ...what, result: err === Err.ok ? 'success' : 'failure' });
  }

  #add(entry: AuditEntry): void {
    this.#write(auditLine(entry), entry);
  }
}

const isAddress = ({ scheme }: { readonly scheme: string }): boolean => scheme === 'ip';

/** Null if the request body is malformed, in which case the leader has rejected it. */
function recordOf({ record, op, body }: Request): LeaderRequest | SyncRequest | null {
  if (record !== null || body === null) return record;
  try {
    return decodeRequestBody(op, body);
  } catch (error) {
    if (error instanceof JuteError) return null;
    throw error;
  }
}

/** `path` comes from the result and includes any sequence number. It is null if the request failed. */
function operationOf(record: LeaderRequest | SyncRequest | null, path: string | null): AuditedOperation[] {
  switch (record?.op) {
    case Op.create:
    case Op.create2:
    case Op.createContainer:
    case Op.createTtl:
      return [{ operation: 'create', znode: path ?? record.path, znode_type: znodeType(record.flags) }];
    case Op.delete:
      return [{ operation: 'delete', znode: record.path }];
    case Op.setData:
      return [{ operation: 'setData', znode: record.path }];
    case Op.setAcl:
      return [{ operation: 'setAcl', znode: record.path, acl: aclText(record.acl ?? []) }];
    case Op.multi:
      return [{ operation: 'multiOperation' }];
    case Op.reconfig:
      return [{ operation: 'reconfig', znode: path ?? undefined }];
    default:
      return [];
  }
}

/** One entry for each change of a multi or of a procedure. A procedure's changes are not in its request. */
function partsOf(record: LeaderRequest | SyncRequest | null, results: readonly OpResult[]): AuditedOperation[] {
  const ops = record?.op === Op.multi && record.ops.length === results.length ? record.ops : [];
  return results.flatMap(({ type, path }, i): AuditedOperation[] => {
    const part = ops[i];
    const znode = path ?? part?.path;
    switch (type) {
      case Op.create:
      case Op.create2:
      case Op.createContainer:
      case Op.createTtl:
        return [
          {
            operation: 'create',
            znode,
            znode_type: part !== undefined && 'flags' in part ? znodeType(part.flags) : undefined,
          },
        ];
      case Op.delete:
        return [{ operation: 'delete', znode }];
      case Op.setData:
        return [{ operation: 'setData', znode }];
      default:
        return [];
    }
  });
}
