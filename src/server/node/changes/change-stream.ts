import type Long from 'long';
import type { ZnodeChange } from '../../../api/changes.ts';
import type { EnsembleNode } from '../../../api/node.ts';
import { Op } from '../../../base/model/codes.ts';
import { ZabError } from '../../../base/model/errors.ts';
import type { Txn } from '../../../base/model/records.ts';
import { compareZxid, formatZxid, ZXID_NONE, zxidEquals } from '../../../base/model/zxid.ts';
import { THRESHOLDS } from '../../../base/util/thresholds.ts';
import { stoppedError } from '../../../client/session/calls.ts';
import { foundIn, writesOf } from '../../../client/session/znode-changes.ts';
import { type Abortable, listenToAbort, unlistenToAbort } from '../../../io/async/abort.ts';
import { isComplete } from '../../../tree/closed-paths.ts';
import { ExactSnapshot } from '../../../tree/exact-snapshot.ts';
import { PathFilter } from '../../../tree/path-filter.ts';
import { restorePoint } from '../../../tree/tree-diff.ts';
import type { ResolvedOptions } from '../../options/resolve.ts';
import type { ReplicaControl } from '../../replica/hooks.ts';
import type { StreamFormat } from './formats.ts';
import { LiveBuffer, type SelectedWrites, selectionOf } from './live-buffer.ts';
import type { DecodedBatch, ReadLog } from './message-reader.ts';
import type { StreamPacer } from './pacer.ts';
import type { Position } from './position.ts';

/** The wait before a failed sync or read is repeated, in ms. */
const RETRY_DELAY = 100;
/** The work of examining a transaction or a znode, besides its data, in bytes. */
const ITEM_WORK = 400;
/** What a buffer takes for a transaction that it shares with others, in bytes. */
const SLOT_BYTES = 16;

/** The parts of a node that its streams use. */
export interface StreamHost {
  readonly node: Pick<EnsembleNode, 'serving' | 'ensembleId' | 'sync'>;
  readonly replica: Pick<ReplicaControl, 'tree' | 'readBatch'>;
  readonly options: Pick<ResolvedOptions, 'id' | 'clock' | 'logger' | 'maxRequestBytes' | 'account'>;
  /** Set once the node has stopped. */
  ended(): { readonly cause: Error | null } | null;
}

/** What a stream does next: it delivers an element, waits, or continues. */
type Step<Element> = Element | Promise<Element | undefined> | undefined;

/** The streams of a node that get the replica's events. */
export interface StreamRegistry {
  readonly pacer: StreamPacer;
  readonly read: ReadLog;
  /** The number of all streams, and that of their distinct buffers. */
  count(): { readonly streams: number; readonly buffers: number };
  add(stream: ChangeStream<unknown>): void;
  delete(stream: ChangeStream<unknown>): void;
}

interface StreamOptions<Element> {
  readonly format: StreamFormat<Element>;
  /** It is read only once the node serves. */
  readonly since: Position | null;
  readonly copyIfLost: boolean;
  readonly signals: readonly (AbortSignal | undefined)[];
}

/**
 * A change stream. The consumer drives it: each element is produced on request, from the {@link LiveBuffer} if that
 * begins at the cursor, and from the log otherwise. So it holds at most one buffer and one batch.
 */
export class ChangeStream<Element> implements AsyncIterableIterator<Element, undefined>, Abortable {
  readonly #host: StreamHost;
  readonly #registry: StreamRegistry;
  readonly #path: string;
  readonly #options: StreamOptions<Element>;
  readonly #filter: PathFilter;
  readonly #live: LiveBuffer;
  readonly #elements = this.#run();
  /** Everything up to this zxid has been delivered or skipped. */
  #cursor: Long = ZXID_NONE;
  /** The rest of a batch from the log. */
  #replay: Iterator<Step<Element>, void> | null = null;
  #hasDiverged = false;
  #isClosed = false;
  /** Ends the current wait. */
  wake: () => void = () => {};

  /** The stream is in `registry` from the first `next` to its end. */
  constructor(host: StreamHost, registry: StreamRegistry, path: string, options: StreamOptions<Element>) {
    this.#host = host;
    this.#registry = registry;
    this.#path = path;
    this.#options = options;
    this.#filter = new PathFilter(path, true);
    this.#live = new LiveBuffer(this.#filter, (bytes, count) => {
      // The buffers get equal parts of one half of the share, and the batches of the other.
      const { streams, buffers } = registry.count();
      return host.options.account.fits('changes', 2 * (bytes * buffers + count * SLOT_BYTES * streams));
    });
  }

  // ---- the consumer ----

  next(): Promise<IteratorResult<Element, undefined>> {
    return this.#elements.next();
  }

  /** Also ends a `next` that is waiting. */
  return(): Promise<IteratorResult<Element, undefined>> {
    this.aborted();
    return this.#elements.return(undefined);
  }

  aborted(): void {
    this.#isClosed = true;
    this.#registry.delete(this);
    this.wake();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  // ---- the replica ----

  applied(txn: Txn, closed: readonly string[]): void {
    if (this.#live.add(txn, closed)) this.wake();
  }

  /** Replaces `applied` for a stream that gets only the transactions which concern it. */
  selected(selection: SelectedWrites): void {
    this.skipTo(selection.previous);
    this.#live.push(selection);
    this.wake();
  }

  /** No transaction that the stream has not been given concerns it, up to `zxid`. */
  skipTo(zxid: Long): void {
    const isAtBuffer = zxidEquals(this.#cursor, this.#live.from);
    this.#live.skipTo(zxid);
    if (isAtBuffer) this.#cursor = this.#live.from;
  }

  resume(): void {
    const { lastZxid } = this.#host.replica.tree;
    if (!zxidEquals(this.#live.to, lastZxid)) this.#live.restart(lastZxid);
    this.wake();
  }

  diverged(): void {
    this.#hasDiverged = true;
  }

  // ---- elements ----

  get #isOver(): boolean {
    return this.#isClosed || this.#host.ended() !== null;
  }

  async *#run(): AsyncGenerator<Element, undefined> {
    const { signals, since, format } = this.#options;
    if (signals.some((signal) => signal?.aborted)) return;
    for (const signal of signals) listenToAbort(signal, this);
    this.#registry.add(this);
    try {
      for (let step: Step<Element> = this.#begin(since); !this.#isOver;) {
        try {
          const element = step instanceof Promise ? await step : step;
          if (element !== undefined && !this.#isOver) yield element;
          step = this.#isOver ? undefined : this.#step();
        } catch (error) {
          step = this.#recover(error);
        }
      }
      const cause = this.#host.ended()?.cause;
      if (cause && !this.#isClosed) throw stoppedError('not-done', cause, format.path);
    } finally {
      this.#registry.delete(this);
      for (const signal of signals) unlistenToAbort(signal, this);
    }
  }

  #step(): Step<Element> {
    if (this.#hasDiverged) throw this.#lost("this server's history had diverged from the ensemble's");
    const replayed = this.#replay?.next();
    if (replayed?.done === false) return replayed.value;
    this.#replay = null;
    if (!zxidEquals(this.#cursor, this.#live.from)) return this.#read(this.#live.from);
    const selection = this.#live.take();
    this.#cursor = this.#live.from;
    return selection === undefined ? this.#wait() : this.#elementOf(selection);
  }

  /** Starts again with a copy, if the error and the options allow that. */
  #recover(error: unknown): Step<Element> {
    if (!this.#options.copyIfLost || !(error instanceof ZabError) || error.code !== 'EXPIRED_HISTORY') throw error;
    const { logger, id } = this.#host.options;
    logger('info', `a change stream continues with a copy: ${error.message}`, { server: id });
    this.#replay = null;
    return this.#begin(null);
  }

  *#elementsIn({ after, txns, last, skipped }: DecodedBatch): Generator<Step<Element>, void> {
    this.#cursor = after;
    for (const txn of txns) {
      const selection = this.#select(txn);
      this.#cursor = txn.header.zxid;
      yield selection.writes.length > 0 ? this.#elementOf(selection) : this.#registry.pacer.admit(workOf(txn));
    }
    this.#cursor = last;
    if (skipped >= THRESHOLDS.changeProgressTxns) yield this.#options.format.state?.(last, false, []);
  }

  #select({ header, body }: Txn): SelectedWrites {
    if (body.type !== Op.closeSession) return selectionOf(header, this.#cursor, writesOf(body, [], this.#filter));
    if (isComplete(body.paths, this.#host.options.maxRequestBytes))
      return selectionOf(header, this.#cursor, writesOf(body, body.paths, this.#filter));
    throw this.#lost(`the log does not list all ephemeral znodes that ${formatZxid(header.zxid)} deleted`);
  }

  #elementOf(selection: SelectedWrites): Step<Element> {
    const element = (): Element => this.#options.format.transaction(selection);
    return this.#registry.pacer.admit(selection.bytes)?.then(element) ?? element();
  }

  // ---- the start ----

  /** Sets the cursor and starts the live buffer. Without `since`, it resolves with a copy. */
  async #begin(since: Position | null): Promise<Element | undefined> {
    const { node, replica } = this.#host;
    const isAhead = (): boolean => since !== null && compareZxid(since.zxid, replica.tree.lastZxid) > 0;
    // Sync once if `since` is ahead of this replica, because the position can come from another member.
    for (let isSynced = false; !this.#isOver && (!node.serving || (isAhead() && !isSynced));) {
      if (node.serving) isSynced = await this.#sync();
      else await this.#wait();
    }
    if (this.#isOver) return;
    this.#hasDiverged = false;
    this.#cursor = since?.zxid ?? replica.tree.lastZxid;
    this.#live.restart(replica.tree.lastZxid);
    if (since === null) return this.#copy();
    if (since.ensembleId !== undefined && node.ensembleId !== undefined && since.ensembleId !== node.ensembleId)
      throw this.#lost(`the position belongs to ensemble ${since.ensembleId}, not to ${node.ensembleId}`);
    if (isAhead()) throw this.#lost(`the history of this ensemble ends at ${formatZxid(replica.tree.lastZxid)}`);
  }

  async #sync(): Promise<boolean> {
    let isSynced: boolean | undefined;
    const settled = (value: boolean) => (): void => {
      isSynced = value;
      this.wake();
    };
    this.#host.node.sync().then(settled(true), settled(false));
    while (isSynced === undefined && !this.#isOver) await this.#wait();
    if (!isSynced) await this.#pause();
    return isSynced === true;
  }

  async #copy(): Promise<Element | undefined> {
    const snapshot = new ExactSnapshot(this.#host.replica.tree, this.#path);
    const changes: ZnodeChange[] = [];
    try {
      for (let [record] = snapshot.next(); record !== undefined; [record] = snapshot.next()) {
        if (this.#filter.has(record.path)) changes.push(foundIn(record));
        const turn = this.#registry.pacer.admit(ITEM_WORK + (record.data?.length ?? 0));
        if (turn !== undefined) await turn;
        if (this.#isOver) return;
      }
    } finally {
      snapshot.close();
    }
    return this.#options.format.state?.(snapshot.zxid, true, changes);
  }

  // ---- the log ----

  /**
   * Tries to get the next batch after the cursor. A read can fail because it overlaps a purge or a synchronisation, so
   * only a second failure shows that the transactions are gone.
   */
  async #read(upTo: Long, hasFailed = false): Promise<undefined> {
    const { node, replica } = this.#host;
    if (this.#isOver) return;
    if (!node.serving) return this.#wait();
    const restored = restorePoint(replica.tree.table);
    if (compareZxid(this.#cursor, restored) < 0)
      throw this.#lost(`the state was replaced by a restore at ${formatZxid(restored)}`);
    if (compareZxid(this.#cursor, upTo) > 0)
      throw this.#lost(`the history of this ensemble ends at ${formatZxid(upTo)}`);
    if (this.#options.format.isQuietAfter?.(this.#cursor, replica.tree)) return void (this.#cursor = upTo);
    let response: [error: Error | null, batch?: DecodedBatch] | undefined;
    const maxBytes = this.#host.options.account.limit('changes') / (2 * Math.max(1, this.#registry.count().streams));
    const done = (...given: NonNullable<typeof response>): void => {
      response = given;
      this.wake();
    };
    this.#registry.read({ path: this.#path, after: this.#cursor, upTo, maxBytes }, done, () => this.#isOver);
    while (response === undefined && !this.#isOver) await this.#wait();
    const [error = null, batch] = response ?? [];
    if (batch !== undefined) {
      this.#replay = this.#elementsIn(batch);
      return;
    }
    const isFinal = error !== null && !isShortage(error);
    if (isFinal && hasFailed) throw this.#lost(`the log of this server does not have them: ${error.message}`, error);
    await this.#pause();
    return isFinal ? this.#read(upTo, true) : undefined;
  }

  #lost(reason: string, cause?: Error): ZabError {
    const { path, noun, advice } = this.#options.format;
    const what = `the ${noun} of ${path} after ${formatZxid(this.#cursor)} are not available, because ${reason}`;
    const message = `EXPIRED_HISTORY: ${what}${this.#options.copyIfLost ? '' : `. ${advice}`}`;
    return new ZabError('EXPIRED_HISTORY', message, 'not-done', path, cause && { cause });
  }

  // ---- waits ----

  #wait(): Promise<undefined> {
    return new Promise((resolve) => {
      this.wake = () => resolve(undefined);
    });
  }

  async #pause(): Promise<void> {
    const { clock } = this.#host.options;
    let isDue = false;
    const timer = clock.setTimer(RETRY_DELAY, () => {
      isDue = true;
      this.wake();
    });
    while (!isDue && !this.#isOver) await this.#wait();
    clock.clearTimer(timer);
  }
}

const workOf = ({ body }: Txn): number => ITEM_WORK * (body.type === Op.multi ? body.txns.length : 1);

/** Whether a read has failed for lack of file descriptors. */
const isShortage = (error: Error): boolean => ['EMFILE', 'ENFILE'].includes((error as ZabError).code);
