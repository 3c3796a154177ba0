import type { Session } from '../../api/session.ts';
import type { WatchEvent } from '../../api/watches.ts';
import { ZabError } from '../../model/errors.ts';
import type { Clock } from '../../seams/clock.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { inFolder } from '../own-znode.ts';
import { abortable, connected, onState, steadily } from '../waits.ts';

/** Reads in flight at a time. More would delay the other calls of the session, or exceed its limit. */
const MAX_READS = 256;

/** Gets what a folder has. */
export interface FolderReader {
  /** Names of the children that were told before and not taken back. */
  known(): Iterable<string>;
  /** A child as it is; null when it is not there. */
  child(name: string, znode: ZnodeData | null): void;
  /** A child may not be read. */
  refused(name: string, error: unknown): void;
  /** Whether all children have been told. False while the folder is read again, because events may have been missed. */
  whole(isWhole: boolean): void;
}

/**
 * Follows the children of a folder and their data in one session. One watch covers them all: each
 * change is one event and at most one read, however many children there are.
 */
export class FolderView {
  readonly #session: Session;
  readonly #folder: string;
  readonly #clock: Clock;
  readonly #reader: FolderReader;
  /** Reads under way, by name. `again`: the child has changed since the read was sent. */
  readonly #reads = new Map<string, { again: boolean }>();
  /** Children that will be read when fewer reads are in flight. */
  readonly #waiting = new Set<string>();
  /** Takes names out of `#waiting`. A new iterator for each would step over all deleted entries. */
  #queue = this.#waiting.values();
  #inFlight = 0;
  /** Children of the last list that have not been told yet. */
  #untold = new Set<string>();
  #fail: (error: unknown) => void = () => {};

  constructor(session: Session, folder: string, clock: Clock, reader: FolderReader) {
    this.#clock = clock;
    this.#session = session;
    this.#folder = folder;
    this.#reader = reader;
  }

  /** Goes on until the session ends, the folder may not be read or `signal` is aborted. */
  async follow(signal: AbortSignal): Promise<never> {
    const session = this.#session;
    const stop = session.watch(this.#folder, this.#heard, { recursive: true });
    try {
      return await abortable<never>(signal, (_, reject) => {
        this.#fail = reject;
        this.#list();
        return onState(session, () => void connected(session, signal).catch(reject));
      });
    } finally {
      stop();
      // Answers that are still to come are ignored.
      this.#reads.clear();
      this.#waiting.clear();
      this.#untold = new Set();
    }
  }

  readonly #heard = ({ type, path }: WatchEvent): void => {
    if (type === 'overflow') return this.#list();
    const folder = inFolder(this.#folder, '');
    const name = path.slice(folder.length);
    if (!path.startsWith(folder) || name === '' || name.includes('/')) return;
    if (type !== 'deleted') return this.#read(name);
    // The answer to a read that is under way may still show it.
    this.#reads.delete(name);
    this.#waiting.delete(name);
    this.#tell(name, null);
  };

  #list(): void {
    const untold = new Set<string>();
    this.#untold = untold;
    this.#reader.whole(false);
    this.#ask(() => this.#session.getChildren(this.#folder)).then((answer) => {
      // Since then another list was asked for.
      if (untold !== this.#untold) return;
      // In the order of the reader's list, to which each is then appended.
      for (const name of [...(answer?.children ?? []), ...this.#reader.known()].sort()) untold.add(name);
      if (untold.size === 0) this.#reader.whole(true);
      for (const name of untold) this.#read(name);
    }, this.#fail);
  }

  #read(name: string): void {
    const running = this.#reads.get(name);
    if (running === undefined) this.#waiting.add(name);
    else running.again = true;
    this.#readOn();
  }

  #readOn(): void {
    while (this.#inFlight < MAX_READS && this.#waiting.size > 0) {
      const next = this.#queue.next();
      if (next.done) this.#queue = this.#waiting.values();
      else this.#send(next.value).then(() => this.#clock.defer(this.#release));
    }
  }

  /** Only at the end of the turn: in process all reads are answered at once, and would hold up the event loop. */
  readonly #release = (): void => {
    this.#inFlight--;
    this.#readOn();
  };

  #send(name: string): Promise<void> {
    this.#waiting.delete(name);
    this.#inFlight++;
    const read = { again: false };
    this.#reads.set(name, read);
    const isOutdated = (): boolean => this.#reads.get(name) !== read;
    return this.#ask(() => this.#session.getData(inFolder(this.#folder, name))).then(
      (znode) => {
        if (isOutdated()) return;
        this.#reads.delete(name);
        this.#tell(name, znode);
        if (read.again) this.#read(name);
      },
      (error: unknown) => {
        if (isOutdated()) return;
        this.#reads.delete(name);
        if (!(error instanceof ZabError) || error.code !== 'NO_AUTH') return this.#fail(error);
        this.#reader.refused(name, error);
        this.#told(name);
      },
    );
  }

  #tell(name: string, znode: ZnodeData | null): void {
    this.#reader.child(name, znode);
    this.#told(name);
  }

  #told(name: string): void {
    if (this.#untold.delete(name) && this.#untold.size === 0) this.#reader.whole(true);
  }

  /** Null for what does not exist. */
  async #ask<T>(call: () => Promise<T>): Promise<T | null> {
    try {
      return await steadily(this.#session, undefined, call);
    } catch (error) {
      if (error instanceof ZabError && error.code === 'NO_NODE') return null;
      throw error;
    }
  }
}
