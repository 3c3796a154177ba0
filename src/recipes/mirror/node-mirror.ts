import type { WaitOptions } from '../../api/kept-session.ts';
import type { EnsembleNode } from '../../api/node.ts';
import type { TreeReader } from '../../api/tree.ts';
import type { WatchEvent } from '../../api/watches.ts';
import type { Clock } from '../../seams/clock.ts';
import { withWaitOptions } from '../waits.ts';
import { closed, MirrorView } from './mirror-view.ts';

/** The mirror in a process that has a replica: the replica's own tree. */
export class NodeMirror extends MirrorView {
  protected readonly tree: TreeReader;
  readonly #node: EnsembleNode;
  readonly #clock: Clock;
  readonly #stopWatch: () => void;
  #isClosed = false;

  constructor(node: EnsembleNode, path: string, clock: Clock) {
    super(node, path);
    this.tree = node.tree;
    this.#node = node;
    this.#clock = clock;
    this.#stopWatch = node.watch(this.path, this.#changed, { recursive: true });
    node.on('serving', this.#serves);
  }

  get isCurrent(): boolean {
    return this.#node.serving && !this.#isClosed;
  }

  ready(options?: WaitOptions): Promise<void> {
    const cause = (): string => 'the replica has no quorum';
    return withWaitOptions({ clock: this.#clock, path: this.path, cause }, options, async ({ signal }) => {
      if (this.#isClosed) throw closed(this.path);
      await this.#node.ready({ signal });
    });
  }

  async close(): Promise<void> {
    const wasCurrent = this.isCurrent;
    this.#isClosed = true;
    this.#stopWatch();
    this.#node.off('serving', this.#serves);
    if (wasCurrent) this.emitCurrent(false);
  }

  readonly #serves = (serving: boolean): void => this.emitCurrent(serving);

  readonly #changed = ({ type, path }: WatchEvent): void => {
    if (type !== 'childrenChanged' && type !== 'overflow') this.emit('change', { type, path });
  };
}
