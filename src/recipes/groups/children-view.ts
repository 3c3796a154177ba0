import type { Session } from '../../api/session.ts';
import type { WatchEvent } from '../../api/watches.ts';
import { abortable } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { namesIn } from '../locks/contenders.ts';
import { hasCode, retried } from '../runtime/retry.ts';
import { connected, onState } from '../runtime/waits.ts';
import { ReadWindow } from '../runtime/watches/read-window.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';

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
  readonly #reader: ChildrenReader;
  /** By name. */
  readonly #outdated: ReadWindow<ZnodeData>;
  /** Children of the last list that have not been reported yet. */
  #unreported = new Set<string>();
  #fail: (error: unknown) => void = () => {};

  constructor(session: Session, parent: string, clock: Clock, reader: ChildrenReader) {
    this.#session = session;
    this.#parent = parent;
    this.#reader = reader;
    this.#outdated = new ReadWindow(clock, {
      read: (name) => retried(session, this.#outdated.signal, () => session.getData(childPath(parent, name))),
      found: (name, znode) => this.#notify(name, znode),
      refused: (name, error) => this.#refused(name, error),
      failed: (error) => this.#fail(error),
    });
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
      this.#outdated.close();
      this.#unreported = new Set();
    }
  }

  readonly #onEvent = ({ type, path }: WatchEvent): void => {
    if (type === 'overflow') return this.#list();
    const parent = childPath(this.#parent, '');
    const name = path.slice(parent.length);
    if (!path.startsWith(parent) || name === '' || name.includes('/')) return;
    if (type !== 'deleted') return this.#outdated.add(name);
    this.#outdated.delete(name);
    this.#notify(name, null);
  };

  #list(): void {
    const unreported = new Set<string>();
    this.#unreported = unreported;
    this.#reader.complete(false);
    namesIn(this.#session, this.#parent).then((names) => {
      // Superseded by a later list.
      if (unreported !== this.#unreported) return;
      // Sorted like the reader's list, so that each is simply appended.
      for (const name of [...names, ...this.#reader.known()].sort()) unreported.add(name);
      if (unreported.size === 0) this.#reader.complete(true);
      for (const name of unreported) this.#outdated.add(name);
    }, this.#fail);
  }

  #refused(name: string, error: unknown): void {
    if (hasCode(error, 'NO_NODE')) return this.#notify(name, null);
    if (!hasCode(error, 'NO_AUTH')) throw error;
    this.#reader.refused(name, error);
    this.#markReported(name);
  }

  #notify(name: string, znode: ZnodeData | null): void {
    this.#reader.child(name, znode);
    this.#markReported(name);
  }

  #markReported(name: string): void {
    if (this.#unreported.delete(name) && this.#unreported.size === 0) this.#reader.complete(true);
  }
}
