import type { WaitOptions } from '../../api/kept-session.ts';
import type { EnsembleNode } from '../../api/node.ts';
import type { TreeReader } from '../../api/tree.ts';
import type { WatchEvent } from '../../api/watches.ts';
import { isCutOff, onContact } from '../../client/kept/session-state.ts';
import { internalsOf } from '../../client/session/internals.ts';
import type { Feed } from '../../client/session/watches.ts';
import { onAbort } from '../../io/async/abort.ts';
import { Waiters } from '../../io/async/waiters.ts';
import type { Clock } from '../../seams/clock.ts';
import { withWaitOptions } from '../runtime/call.ts';
import { closed, MirrorView } from './mirror-view.ts';

/** The mirror in a process that has a replica: the replica's own tree. */
export class NodeMirror extends MirrorView {
  protected readonly tree: TreeReader;
  wasCurrent: boolean;
  readonly #node: EnsembleNode;
  readonly #clock: Clock;
  readonly #stopWatch: () => void;
  readonly #stopContact: () => void;
  readonly #stopFailure: () => void;
  readonly #waiters = new Waiters();
  #isClosed = false;
  #hasServed = false;

  /** The changes that `feed` gets are not emitted. */
  constructor(node: EnsembleNode, path: string, clock: Clock, feed?: Feed) {
    super(node, path);
    this.tree = node.tree;
    this.#node = node;
    this.#clock = clock;
    this.#stopWatch = internalsOf(node).follow!(this.path, this.#changed, feed);
    this.wasCurrent = this.isCurrent;
    this.#stopContact = onContact(node, this.#report);
    node.on('serving', this.#report);
    const { failure } = internalsOf(node);
    this.#stopFailure = onAbort(failure, () => this.lose(failure!.reason));
  }

  get isCurrent(): boolean {
    return this.#node.serving && !isCutOff(this.#node) && !this.#isClosed;
  }

  get staleness(): number {
    return internalsOf(this.#node).contact?.staleness ?? Number.POSITIVE_INFINITY;
  }

  /** A replica that has never served has no bound on its staleness. */
  protected get isLoaded(): boolean {
    return (this.#hasServed ||= this.#node.serving || Number.isFinite(this.staleness));
  }

  ready(options?: WaitOptions): Promise<void> {
    const cause = (): string => 'the replica has no quorum';
    return withWaitOptions({ clock: this.#clock, path: this.path, cause }, options, async ({ signal }) => {
      do {
        if (this.#isClosed) throw closed(this.path);
        await this.#node.ready({ signal });
        if (isCutOff(this.#node))
          await this.#waiters.when(() => this.#isClosed || !this.#node.serving || this.isCurrent, signal);
      } while (!this.isCurrent);
    });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#stopWatch();
    this.#node.off('serving', this.#report);
    this.#stopContact();
    this.#stopFailure();
    this.#report();
  }

  readonly #report = (): void => {
    this.#waiters.changed();
    if (this.isCurrent === this.wasCurrent) return;
    this.wasCurrent = this.isCurrent;
    this.emit('current', this.wasCurrent);
  };

  readonly #changed = ({ type, path }: WatchEvent): void => {
    if (type !== 'childrenChanged' && type !== 'overflow') this.emit('change', { type, path });
  };
}
