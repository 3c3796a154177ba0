import type { IncomingMessage } from 'node:http';
import { getHeapStatistics } from 'node:v8';
import { ZabError } from '../model/errors.ts';
import { formatZxid } from '../model/zxid.ts';
import type { ServiceHost } from '../node/service.ts';
import type { AdminOptions } from '../seams/http.ts';
import { wholeOption } from '../session/options.ts';
import { monotonicNow } from '../util/host-timers.ts';
import { NOT_SERVING } from './commands.ts';
import { type Json, jsonText } from './json.ts';
import { addressOf, bodyOf, type HttpAnswer, notAllowed } from './node-http.ts';
import { readSnapshot, TooLarge } from './restore-command.ts';
import { refusal } from './snapshot-command.ts';

const OFF = 'The command restore is switched off: admin.restore.enabled (option admin.restore) switches it on';

/**
 * The command that replaces the state of the ensemble by the snapshot in the request. Its statuses
 * are those of ZooKeeper 3.9. Nothing changes before the whole snapshot was read and is sound.
 */
export class RestoreCommand {
  readonly #isOn: boolean;
  readonly #interval: number;
  #isBusy = false;
  #nextAt = Number.NEGATIVE_INFINITY;

  /** Throws BAD_OPTIONS. */
  constructor({ restore = false, restoreInterval = 300_000 }: AdminOptions) {
    this.#isOn = restore;
    this.#interval = wholeOption('admin.restoreInterval', restoreInterval, 0);
  }

  async answer(request: IncomingMessage, host: ServiceHost): Promise<HttpAnswer> {
    if (request.method !== 'POST') return notAllowed(['POST']);
    const refused = this.#refusal(request, host);
    if (refused !== undefined) return refused;
    this.#isBusy = true;
    try {
      return await this.#restore(request, host);
    } finally {
      this.#isBusy = false;
    }
  }

  #refusal({ headers, socket }: IncomingMessage, host: ServiceHost): HttpAnswer | undefined {
    const { node, report } = host;
    if (!this.#isOn) return failed(503, OFF);
    if (report.mode === null) return failed(503, NOT_SERVING);
    const denied = refusal(headers.authorization, addressOf(socket), host);
    if (denied !== undefined) return failed(denied.status, denied.error);
    if (node.role !== 'leading') {
      return failed(409, `Server ${node.leaderId} leads. Send the snapshot there, once: it replaces the state of every server`);
    }
    if (this.#isBusy) return failed(429, 'Another restore is under way');
    const wait = Math.ceil((this.#nextAt - monotonicNow()) / 1000);
    if (wait <= 0) return undefined;
    const error = `The last restore was made less than ${this.#interval} ms ago (admin.rateLimiterIntervalInMS)`;
    return { ...failed(429, error), headers: { 'Retry-After': `${wait}` } };
  }

  async #restore(request: IncomingMessage, host: ServiceHost): Promise<HttpAnswer> {
    const { logger, node, report } = host;
    const fields = { server: node.id, client: addressOf(request.socket) };
    try {
      const limit = roomFor();
      if (Number(request.headers['content-length'] ?? 0) > limit) throw new TooLarge(`there is memory for ${limit} bytes`);
      const state = await readSnapshot(bodyOf(request), report.digest() !== null, limit);
      // From here on the connection is silent until the ensemble has the state.
      request.socket.setTimeout(0);
      if (state.isExact === false)
        logger('warn', 'restore: the snapshot was made while its tree changed, and may have parts of some changes', fields);
      const zxid = await host.restore(state);
      this.#nextAt = monotonicNow() + this.#interval;
      logger(
        'warn',
        `restore: a snapshot with ${state.tree.nodeCount} znodes is the state of the ensemble, as ${formatZxid(zxid)}`,
        fields,
      );
      return answered(200, { last_zxid: zxid, command: 'restore', error: null });
    } catch (error) {
      const { message } = error as Error;
      logger('warn', `restore: ${message}`, fields);
      if (error instanceof TooLarge) return failed(413, `The snapshot is too large: ${message}. Nothing was changed`);
      if (!(error instanceof ZabError)) return failed(500, `The snapshot cannot be used: ${message}. Nothing was changed`);
      return failed(error.outcome === 'unknown' || error.code === 'BAD_ARGUMENTS' ? 500 : 503, message);
    }
  }
}

/** How large a snapshot may be, bytes. Paths and data take as much of the heap as of the file. */
function roomFor(): number {
  const { heap_size_limit: most, used_heap_size: used } = getHeapStatistics();
  return Math.max(0, most - used);
}

const answered = (status: number, fields: Readonly<Record<string, Json>>): HttpAnswer => ({
  status,
  type: 'application/json',
  body: jsonText(fields),
});

const failed = (status: number, error: string): HttpAnswer => answered(status, { command: 'restore', error });
