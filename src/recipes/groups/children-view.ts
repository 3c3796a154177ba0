import type { Session } from '../../api/session.ts';
import type { WatchEvent } from '../../api/watches.ts';
import { abortable } from '../../async/waits.ts';
import { ZabError } from '../../model/errors.ts';
import type { Clock } from '../../seams/clock.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { childPath } from '../own-znode.ts';
import { connected, onState, retryOnConnectionLoss } from '../waits.ts';

/** The maximum number of reads in flight. More would delay the session's other calls, or exceed its limit. */
const MAX_READS = 256;

/** Receives the children of a znode. */
export interface ChildrenReader {
  /** The names of the children that were reported and not removed since. */
  known(): Iterable<string>;
  /** The current state of a child; null if it does not exist. */
  child(name: string, znode: ZnodeData | null): void;
  /** Reading a child was not permitted. */
  refused(name: string, error: unknown): void;
  /**
   * Whether all children have been reported. False while they are being reread because events might have been missed.
   */
  complete(isComplete: boolean): void;
}

/**
 * Tracks a znode's children and their data in one session. A single watch covers them all, so each change costs one
 * event and at most one read, regardless of the number of children.
 */
export class ChildrenView {
  readonly #session: Session;
  readonly #parent: string;
  readonly #clock: Clock;
  readonly #reader: ChildrenReader;
  /** Reads in flight, by name. `again` means that the child changed after the read was sent. */
  readonly #reads = new Map<string, { again: boolean }>();
  /** Children that will be read when fewer reads are in flight. */
  readonly #waiting = new Set<string>();
  /** Dequeues from `#waiting`. A new iterator each time would have to skip all deleted entries. */
  #queue = this.#waiting.values();
  #inFlight = 0;
  /** Children of the last list that have not been reported yet. */
  #unreported = new Set<string>();
  #fail: (error: unknown) => void = () => {};

  constructor(session: Session, parent: string, clock: Clock, reader: ChildrenReader) {
    this.#clock = clock;
    this.#session = session;
    this.#parent = parent;
    this.#reader = reader;
  }

  /** Runs until the session ends, reading the parent is denied, or `signal` is aborted. */
  async follow(signal: AbortSignal): Promise<never> {
    const session = this.#session;
    const stop = session.watch(this.#parent, this.#onEvent, { recursive: true });
    try {
      return await abortable<never>(signal, (_, reject) => {
        this.#fail = reject;
        this.#list();
        return onState(session, () => void connected(session, signal).catch(reject));
      });
    } finally {
      stop();
      // Ignore outstanding replies.
      this.#reads.clear();
      this.#waiting.clear();
      this.#unreported = new Set();
    }
  }

  readonly #onEvent = ({ type, path }: WatchEvent): void => {
    if (type === 'overflow') return this.#list();
    const parent = childPath(this.#parent, '');
    const name = path.slice(parent.length);
    if (!path.startsWith(parent) || name === '' || name.includes('/')) return;
    if (type !== 'deleted') return this.#read(name);
    // The reply to a read in flight might still include it.
    this.#reads.delete(name);
    this.#waiting.delete(name);
    this.#notify(name, null);
  };

  #list(): void {
    const unreported = new Set<string>();
    this.#unreported = unreported;
    this.#reader.complete(false);
    this.#request(() => this.#session.getChildren(this.#parent)).then((answer) => {
      // Superseded by a later list.
      if (unreported !== this.#unreported) return;
      // Sorted like the reader's list, so that each is simply appended.
      for (const name of [...(answer?.children ?? []), ...this.#reader.known()].sort()) unreported.add(name);
      if (unreported.size === 0) this.#reader.complete(true);
      for (const name of unreported) this.#read(name);
    }, this.#fail);
  }

  #read(name: string): void {
    const running = this.#reads.get(name);
    if (running === undefined) this.#waiting.add(name);
    else running.again = true;
    this.#fillWindow();
  }

  #fillWindow(): void {
    while (this.#inFlight < MAX_READS && this.#waiting.size > 0) {
      const next = this.#queue.next();
      if (next.done) this.#queue = this.#waiting.values();
      else this.#send(next.value).then(() => this.#clock.defer(this.#release));
    }
  }

  /** Deferred to the end of the turn: in-process reads complete immediately and would block the event loop. */
  readonly #release = (): void => {
    this.#inFlight--;
    this.#fillWindow();
  };

  #send(name: string): Promise<void> {
    this.#waiting.delete(name);
    this.#inFlight++;
    const read = { again: false };
    this.#reads.set(name, read);
    const isOutdated = (): boolean => this.#reads.get(name) !== read;
    return this.#request(() => this.#session.getData(childPath(this.#parent, name))).then(
      (znode) => {
        if (isOutdated()) return;
        this.#reads.delete(name);
        this.#notify(name, znode);
        if (read.again) this.#read(name);
      },
      (error: unknown) => {
        if (isOutdated()) return;
        this.#reads.delete(name);
        if (!(error instanceof ZabError) || error.code !== 'NO_AUTH') return this.#fail(error);
        this.#reader.refused(name, error);
        this.#markReported(name);
      },
    );
  }

  #notify(name: string, znode: ZnodeData | null): void {
    this.#reader.child(name, znode);
    this.#markReported(name);
  }

  #markReported(name: string): void {
    if (this.#unreported.delete(name) && this.#unreported.size === 0) this.#reader.complete(true);
  }

  /** Resolves to null if the znode does not exist. */
  async #request<T>(call: () => Promise<T>): Promise<T | null> {
    try {
      return await retryOnConnectionLoss(this.#session, undefined, call);
    } catch (error) {
      if (error instanceof ZabError && error.code === 'NO_NODE') return null;
      throw error;
    }
  }
}
