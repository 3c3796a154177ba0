import type { WriteListener, ZnodeTree } from '../../tree/tree.ts';

/** A receiver of the tree's events. */
export interface TreeWatcher {
  /**
   * Whether the watcher currently needs events. {@link TreeEvents.changed} must be called whenever this might have
   * changed.
   */
  readonly isWatching: boolean;
  readonly onEvent: WriteListener;
}

/**
 * Forwards the events of the current tree to its watchers. The tree generates events only while a watcher needs them.
 */
export class TreeEvents {
  readonly #watchers: TreeWatcher[] = [];
  #tree: ZnodeTree | null = null;

  add(watcher: TreeWatcher): void {
    this.#watchers.push(watcher);
  }

  /** Forwards the events of `tree` instead of those of the previous tree. */
  attach(tree: ZnodeTree): void {
    if (this.#tree !== null) this.#tree.onEvent = null;
    this.#tree = tree;
    this.changed();
  }

  /** Must not be called during an event, because the tree is then in the middle of a change. */
  changed(): void {
    if (this.#tree === null) return;
    let listener: WriteListener | null = null;
    for (const watcher of this.#watchers) {
      if (watcher.isWatching) listener = listener === null ? watcher.onEvent : this.#all;
    }
    this.#tree.onEvent = listener;
  }

  readonly #all: WriteListener = (type, path, zxid, acl, write) => {
    for (const watcher of this.#watchers) if (watcher.isWatching) watcher.onEvent(type, path, zxid, acl, write);
  };
}
