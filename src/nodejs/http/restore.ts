import type { AuditEntry } from '../../api/audit.ts';
import { isStorageError, ZabError } from '../../base/model/errors.ts';
import { formatZxid } from '../../base/model/zxid.ts';
import { monotonicNow } from '../../base/util/host-timers.ts';
import { NOT_SERVING } from '../../operations/admin/commands.ts';
import { ownersOfAll } from '../../operations/admin/policy.ts';
import { readSnapshot, SnapshotTooLargeError } from '../../operations/admin/restore-command.ts';
import { parseBackupName } from '../../operations/archive/store/backup-names.ts';
import { originIn } from '../../operations/archive/store/label.ts';
import type { ServiceHost } from '../../server/node/service.ts';
import type { ResolvedAdmin } from '../../server/options/http.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import { hostMemory } from '../host-memory.ts';
import { commandResponse } from './command-response.ts';
import type { HttpExchange, Route } from './router.ts';
import { bodyOf, type HttpResponse } from './server.ts';

const OFF = 'The restore command is disabled: enable it with admin.restore.enabled (option admin.restore)';

export function restoreRoute({ restore, restoreInterval }: ResolvedAdmin): Route {
  const command = new RestoreCommand(restoreInterval);
  return {
    paths: ['restore', 'rest'],
    method: 'POST',
    policy: ownersOfAll,
    disabled: restore ? undefined : { status: 503, error: OFF },
    refused: (exchange) => audit(exchange, 'failure'),
    answer: (exchange) => command.answer(exchange),
  };
}

const audit = ({ host, caller }: HttpExchange, result: AuditEntry['result']): void =>
  host.audit?.command('restore', caller.ids, result);

/**
 * The command that replaces the state of the ensemble with the snapshot in the request body. Its status codes are those
 * of ZooKeeper 3.9, and 422 for a backup of another origin. Nothing changes until the whole snapshot has been read and
 * validated.
 */
class RestoreCommand {
  readonly #interval: number;
  #isBusy = false;
  #nextAt = Number.NEGATIVE_INFINITY;

  constructor(interval: number) {
    this.#interval = interval;
  }

  async answer(exchange: HttpExchange): Promise<HttpResponse> {
    const refused = this.#refusal(exchange.host);
    if (refused !== undefined) {
      audit(exchange, 'failure');
      return refused;
    }
    this.#isBusy = true;
    try {
      return await this.#restore(exchange);
    } finally {
      this.#isBusy = false;
    }
  }

  #refusal({ node, report }: ServiceHost): HttpResponse | undefined {
    if (report.mode === null) return failed(503, NOT_SERVING);
    if (node.role !== 'leading') {
      return failed(
        409,
        `Server ${node.leaderId} is the leader. Send the snapshot there, once: it replaces the state of every server`,
      );
    }
    if (this.#isBusy) return failed(429, 'Another restore is in progress');
    const wait = Math.ceil((this.#nextAt - monotonicNow()) / 1000);
    if (wait <= 0) return undefined;
    const error = `The last restore was less than ${this.#interval} ms ago (admin.rateLimiterIntervalInMS)`;
    return { ...failed(429, error), headers: { 'Retry-After': `${wait}` } };
  }

  async #restore(exchange: HttpExchange): Promise<HttpResponse> {
    const { request, host, caller } = exchange;
    const { logger, node, report } = host;
    const fields = { server: node.id, client: caller.address };
    try {
      const limit = availableHeap();
      if (Number(request.headers['content-length'] ?? 0) > limit)
        throw new SnapshotTooLargeError(`it exceeds the ${limit} bytes of available memory`);
      const state = await readSnapshot(bodyOf(request), report.digest() !== null, limit);
      // The ACLs might have changed during the upload.
      const denied = ownersOfAll(caller, host);
      if (denied !== undefined) {
        audit(exchange, 'failure');
        return failed(denied.status, denied.error);
      }
      const foreign = foreignBackup(state.tree, exchange);
      if (foreign !== undefined) {
        audit(exchange, 'failure');
        return failed(422, foreign);
      }
      // From here on, the connection is idle until the ensemble has committed the state.
      request.socket.setTimeout(0);
      if (state.isExact === false)
        logger(
          'warn',
          'restore: the snapshot is fuzzy (its tree changed while it was written) and might contain partial transactions',
          fields,
        );
      // Written first, so that a restore with an unknown outcome is audited too.
      audit(exchange, 'invoked');
      const zxid = await host.restore(state);
      audit(exchange, 'success');
      this.#nextAt = monotonicNow() + this.#interval;
      logger(
        'warn',
        `restore: a snapshot with ${state.tree.nodeCount} znodes replaced the state of the ensemble at ${formatZxid(zxid)}`,
        fields,
      );
      return commandResponse({ last_zxid: zxid, command: 'restore', error: null });
    } catch (error) {
      const { message } = error as Error;
      const isUnknown = error instanceof ZabError && error.outcome === 'unknown';
      logger('warn', `restore: ${message}`, fields);
      if (!isUnknown) audit(exchange, 'failure');
      if (error instanceof SnapshotTooLargeError)
        return failed(413, `The snapshot is too large: ${message}. Nothing was changed`);
      if (!(error instanceof ZabError) || isStorageError(error))
        return failed(500, `The snapshot cannot be used: ${message}. Nothing was changed`);
      return failed(isUnknown || error.code === 'BAD_ARGUMENTS' ? 500 : 503, message);
    }
  }
}

/** Why a backup is not for this ensemble, unless it is forced. The parameter `file` can name one that has no label. */
function foreignBackup(tree: ZnodeTree, { url: { searchParams }, host }: HttpExchange): string | undefined {
  const origin = originIn(tree) ?? parseBackupName(searchParams.get('file') ?? '')?.origin;
  if (origin?.fleet === host.fleet?.name || searchParams.get('force') === 'true') return undefined;
  const source = origin === undefined ? 'names no fleet' : `is of the fleet ${origin.fleet}`;
  const target = host.fleet === undefined ? 'not a fleet' : `the fleet ${host.fleet.name}`;
  return `The backup ${source}, but this ensemble is ${target}. Nothing was changed. To restore it anyway, pass --force (over HTTP, ?force=true)`;
}

/** The maximum snapshot size, in bytes. Paths and data take as much heap space as file space. */
function availableHeap(): number {
  const memory = hostMemory();
  return Math.max(0, Math.min(memory.heapLimit, memory.limit) - memory.read().heap);
}

const failed = (status: number, error: string): HttpResponse => commandResponse({ command: 'restore', error }, status);
