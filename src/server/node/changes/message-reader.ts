import type Long from 'long';
import { Op } from '../../../base/model/codes.ts';
import { TOPIC_MESSAGE } from '../../../base/model/recipe-names.ts';
import type { Txn } from '../../../base/model/records.ts';
import { compareZxid, counterOf, epochOf, zxidEquals } from '../../../base/model/zxid.ts';
import { type Write, writesOf } from '../../../client/session/znode-changes.ts';
import { decodeTxn } from '../../../io/wire/txn.ts';
import type { ReplicaControl } from '../../replica/hooks.ts';
import { type LogBatch, type LogQuery, txnsIn } from '../../replica/log-batches.ts';
import type { StreamPacer } from './pacer.ts';

/** The least size of a batch, in bytes. It has the messages of all topics. */
const LEAST_BYTES = 64 * 1024;

const CARRIERS = { has: (path: string): boolean => path.endsWith(TOPIC_MESSAGE) };

/** The writes of a transaction that carry messages, by their path. Undefined if there are none. */
export function messageWrites({ body }: Txn): Map<string, Write[]> | undefined {
  const writes = body.type === Op.multi ? writesOf(body, [], CARRIERS) : undefined;
  return writes?.length ? Map.groupBy(writes, ({ path }) => path) : undefined;
}

/** A {@link LogBatch} with its transactions. */
export interface DecodedBatch extends Omit<LogBatch, 'bytes'> {
  /** Where it begins. Nothing before that concerns the query. */
  readonly after: Long;
  readonly txns: Iterable<Txn>;
}

/** Like `readBatch`. Once `isOver` returns true, `done` need not be called. */
export type ReadLog = (
  query: LogQuery,
  done: (error: Error | null, batch?: DecodedBatch) => void,
  isOver: () => boolean,
) => void;

interface Request {
  readonly query: LogQuery;
  readonly done: Parameters<ReadLog>[1];
  readonly isOver: () => boolean;
  /** The log has no message for it up to here. */
  after: Long;
}

/**
 * Reads the log for the subscriptions of a node, one batch at a time, and serves all that are inside that batch. After a
 * deployment thousands resume together, and a scan of the log for each would take minutes.
 */
export class MessageReader {
  readonly #replica: Pick<ReplicaControl, 'tree' | 'readBatch'>;
  readonly #pacer: StreamPacer;
  /** The oldest comes first. */
  readonly #requests = new Set<Request>();
  #isRunning = false;

  constructor(replica: Pick<ReplicaControl, 'tree' | 'readBatch'>, pacer: StreamPacer) {
    this.#replica = replica;
    this.#pacer = pacer;
  }

  readonly read: ReadLog = (query, done, isOver) => {
    this.#requests.add({ query, done, isOver, after: query.after });
    if (!this.#isRunning) void this.#run();
  };

  /** It alternates between the request that is furthest behind, which collects the others, and the oldest one. */
  async #run(): Promise<void> {
    this.#isRunning = true;
    for (let turn = 0; this.#requests.size > 0; turn++) {
      await this.#pacer.admit(LEAST_BYTES);
      const all = this.#requests.values();
      const { after, query } =
        turn % 2 === 0 ? all.reduce((a, b) => (compareZxid(b.after, a.after) < 0 ? b : a)) : all.next().value!;
      // The filter of a batch finds this path anywhere in a multi.
      const terms = { path: TOPIC_MESSAGE, after, maxBytes: Math.max(LEAST_BYTES, query.maxBytes) };
      const [error, batch] = await new Promise<[Error | null, LogBatch?]>((resolve) =>
        this.#replica.readBatch({ ...terms, upTo: this.#replica.tree.lastZxid }, (...response) => resolve(response)),
      );
      if (batch !== undefined) this.#serve(after, batch);
      for (const request of this.#requests) {
        const hasFailed = batch === undefined && zxidEquals(request.after, after);
        if (hasFailed || request.isOver()) this.#answer(request, error);
      }
    }
    this.#isRunning = false;
  }

  #serve(start: Long, batch: LogBatch): void {
    const byPath = new Map<string, Txn[]>();
    for (const txn of txnsIn(batch).map(decodeTxn))
      for (const path of messageWrites(txn)?.keys() ?? []) byPath.getOrInsert(path, []).push(txn);
    for (const request of this.#requests) {
      const { after, query } = request;
      if (!zxidEquals(after, start) && !isInside(after, start, batch.last)) continue;
      const last = compareZxid(batch.last, query.upTo) < 0 ? batch.last : query.upTo;
      const isWanted = ({ header }: Txn): boolean =>
        compareZxid(header.zxid, after) > 0 && compareZxid(header.zxid, last) <= 0;
      const txns = byPath.get(query.path)?.filter(isWanted) ?? [];
      if (txns.length === 0 && !zxidEquals(last, query.upTo)) request.after = last;
      else this.#answer(request, null, { after, txns, last, skipped: 0 });
    }
  }

  #answer(request: Request, error: Error | null, batch?: DecodedBatch): void {
    this.#requests.delete(request);
    request.done(error, batch);
  }
}

/** Whether a zxid is that of an entry before the last of a batch. All entries of a batch have the same epoch. */
const isInside = (zxid: Long, start: Long, last: Long): boolean =>
  compareZxid(zxid, start) > 0 && compareZxid(zxid, last) < 0 && epochOf(zxid) === epochOf(last) && counterOf(zxid) > 0;
