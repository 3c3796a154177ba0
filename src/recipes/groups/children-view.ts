import type { Session } from '../../api/session.ts';
import { connected, onState } from '../../client/kept/session-state.ts';
import { abortable } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { hasCode } from '../runtime/retry.ts';
import { ChildTracker, type ReadReply } from '../runtime/watches/child-tracker.ts';
import { split } from '../runtime/znodes/own-znode.ts';
import { namesIn } from '../runtime/znodes/reads.ts';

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
  isComplete(): boolean;
}

/**
 * Tracks a znode's children and their data in one session. A single watch covers them all, so each change costs one
 * event and at most one read, regardless of the number of children.
 */
export class ChildrenView extends ChildTracker {
  readonly #reader: ChildrenReader;

  constructor(session: Session, parent: string, clock: Clock, reader: ChildrenReader) {
    super(session, parent, clock);
    this.#reader = reader;
  }

  /** Runs until the session ends, reading the parent is denied, or `signal` is aborted. */
  follow(signal: AbortSignal): Promise<never> {
    return abortable<never>(signal, (_, reject) => {
      this.failed = reject;
      this.watch();
      this.scan();
      return onState(this.session, () => void connected(this.session, signal).catch(reject));
    }).finally(() => this.stop());
  }

  protected override scan(): void {
    this.#reader.complete(false);
    super.scan();
  }

  protected override async read(path: string, isScan: boolean): Promise<ReadReply> {
    if (path !== this.root) return super.read(path, isScan);
    // The names are sorted like the reader's list, so that each is simply appended.
    return { children: (await namesIn(this.session, path)).toSorted() };
  }

  protected childrenOf(): Iterable<string> {
    return this.#reader.known();
  }

  protected override found(path: string, znode: ZnodeData): void {
    this.#reader.child(split(path)[1], znode);
  }

  protected missing(path: string): void {
    this.#reader.child(split(path)[1], null);
    // The scan might have been waiting only for this child.
    this.settled();
  }

  protected refused(path: string, error: unknown): void {
    if (path === this.root || !hasCode(error, 'NO_AUTH')) throw error;
    this.#reader.refused(split(path)[1], error);
  }

  protected override settled(): void {
    if (!this.#reader.isComplete() && !this.isScanning) this.#reader.complete(true);
  }
}
