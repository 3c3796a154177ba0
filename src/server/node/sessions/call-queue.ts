import { Err } from '../../../base/model/codes.ts';
import { ZabError } from '../../../base/model/errors.ts';
import type { Txn, TxnBody } from '../../../base/model/records.ts';
import { Fifo } from '../../../base/util/fifo.ts';
import { type Call, CallKind, type CallKindCode } from '../../../client/session/calls.ts';
import { procedureResult } from '../../../client/session/procedures.ts';
import { type ExplainQuota, multiError, multiResults, rejectionError } from '../../../client/session/results.ts';
import type { TxnResult } from '../../../tree/tree.ts';
import { ZnodeData } from '../../../tree/znode-data.ts';

/**
 * The pending calls of one session. They are settled in the order in which they were made.
 *
 * A session's writes reach the leader over one ordered channel, so when a write's transaction is applied, every call
 * before it in the queue can be settled.
 *
 * That includes an earlier sync. The write was committed after the sync was requested, so this replica has applied
 * everything that was committed by then, and a quorum has confirmed the leader since. The reads after the sync run
 * before the write is visible in the tree.
 */
export class CallQueue {
  readonly #calls = new Fifo<Call>();
  readonly #onRemove: (call: Call) => void;
  readonly #explain: ExplainQuota | undefined;

  /** `left` is called for every call that leaves the queue. */
  constructor(left: (call: Call) => void, explain?: ExplainQuota) {
    this.#explain = explain;
    this.#onRemove = left;
  }

  get length(): number {
    return this.#calls.length;
  }

  [Symbol.iterator](): Iterator<Call> {
    return this.#calls[Symbol.iterator]();
  }

  push(call: Call): void {
    this.#calls.push(call);
  }

  /**
   * Settles the calls before the write with this cxid, which is about to be applied. Does nothing if that is not the
   * first write in the queue, see {@link settleWrite}.
   */
  settleBefore(cxid: number): void {
    const calls = this.#calls;
    let index = 0;
    while (index < calls.length && !calls.at(index).isWrite) index++;
    if (index === calls.length || calls.at(index).cxid !== cxid) return;
    for (; index > 0; index--) this.#shift().runLocal();
  }

  /**
   * Settles the first write and the reads that waited for it, and returns the write. Returns null if the cxid does not
   * match: the call was abandoned when the replica lost its quorum, or another handle of the session sent the request.
   */
  settleWrite({ header, body }: Txn, result: TxnResult): Call | null {
    const first = this.#calls.peek();
    if (first === undefined || !first.isWrite || first.cxid !== header.cxid) return null;
    const call = this.#shift();
    settleWithResult(call, body, result, this.#explain);
    this.#runReady();
    return call;
  }

  /** Settles a completed sync, or marks it as done if earlier calls are still pending. */
  settleSync(cxid: number): void {
    for (let index = 0; index < this.#calls.length; index++) {
      const call = this.#calls.at(index);
      if (call.kind !== CallKind.sync || call.cxid !== cxid) continue;
      call.done = true;
      break;
    }
    this.#runReady();
  }

  /** Resolves all calls of a kind without waiting for their responses. */
  succeed(kind: CallKindCode): void {
    for (const call of this.#calls) if (call.kind === kind) call.succeed(undefined);
  }

  /** Fails all calls and empties the queue. */
  failAll(errorOf: (call: Call) => Error): void {
    while (this.#calls.length !== 0) {
      const call = this.#shift();
      call.fail(errorOf(call));
    }
  }

  /** Fails all calls up to the last write. A close does not count, because it can be repeated. */
  failWrites(errorOf: (call: Call) => Error): void {
    for (
      let count = [...this.#calls].findLastIndex((call) => call.isWrite && call.kind !== CallKind.close) + 1;
      count > 0;
      count--
    ) {
      const call = this.#shift();
      call.fail(errorOf(call));
    }
  }

  /** Whether a write with this number is in the queue. */
  hasWrite(cxid: number): boolean {
    return [...this.#calls].some((call) => call.isWrite && call.cxid === cxid);
  }

  /** Empties the queue and returns its calls without settling them. */
  takeAll(): Call[] {
    const calls = [...this.#calls];
    this.#calls.clear();
    return calls;
  }

  /** Settles the calls at the front that no longer need to wait. */
  #runReady(): void {
    for (;;) {
      const call = this.#calls.peek();
      if (call === undefined || !(call.kind === CallKind.read || call.done)) return;
      this.#shift().runLocal();
    }
  }

  #shift(): Call {
    const call = this.#calls.shift()!;
    this.#onRemove(call);
    return call;
  }
}

function settleWithResult(call: Call, body: TxnBody, result: TxnResult, explain?: ExplainQuota): void {
  if (call.kind === CallKind.procedure && result.results !== null) {
    const value = procedureResult(call.path, result.zxid, result.results, explain);
    return value instanceof ZabError ? call.fail(value) : call.succeed(value);
  }
  if (result.err !== Err.ok) {
    const { ops } = call;
    const isMulti = ops !== null && result.results !== null;
    return call.fail(
      isMulti
        ? multiError(result.results, ops, '', explain)
        : rejectionError(result.err, call.path, call.kind === CallKind.create, '', explain),
    );
  }
  switch (call.kind) {
    case CallKind.create:
      return call.succeed({ path: result.path!, stat: result.stat! });
    case CallKind.setData:
    case CallKind.setAcl:
      return call.succeed(result.stat!);
    case CallKind.reconfig:
      return call.succeed(ZnodeData.of('data' in body ? body.data : null, result.stat!));
    case CallKind.multi:
      return call.succeed(multiResults(result.results!));
    default:
      return call.succeed(undefined);
  }
}
