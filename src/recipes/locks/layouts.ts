import { SUFFIXES } from '../../base/model/recipe-names.ts';
import type { EntryKind } from './entries.ts';

/**
 * The znode layout, for compatibility with clients of Apache Curator or of Python's kazoo. The two name their znodes
 * differently and ignore each other's, so all clients of a path must use the same layout.
 */
export type Layout = 'curator' | 'kazoo';

/** How the znodes of a wait queue are named. */
export interface QueueLayout {
  /** The text before the unique part of a name. */
  readonly before: string;
  /** The text between the unique part and the marker. */
  readonly after: string;
  /** Whether missing parents are created as containers. */
  readonly hasContainers: boolean;
  readonly lock: EntryKind;
  readonly read: EntryKind;
  readonly write: EntryKind;
}

const exclusive = (suffix: string): EntryKind => ({ suffix, waitsFor: [suffix] });

export const LAYOUTS: Readonly<Record<Layout, QueueLayout>> = {
  curator: {
    before: '_c_',
    after: '-',
    hasContainers: true,
    lock: exclusive(SUFFIXES.lock),
    read: { suffix: SUFFIXES.read, waitsFor: [SUFFIXES.write] },
    write: { suffix: SUFFIXES.write, waitsFor: [SUFFIXES.write, SUFFIXES.read] },
  },
  kazoo: {
    before: '',
    after: '',
    // kazoo's lock creates its parent only once, and fails permanently if the parent is removed.
    hasContainers: false,
    lock: exclusive(SUFFIXES.kazooLock),
    read: { suffix: SUFFIXES.kazooRead, waitsFor: [SUFFIXES.kazooLock] },
    write: { suffix: SUFFIXES.kazooLock, waitsFor: [SUFFIXES.kazooLock, SUFFIXES.kazooRead] },
  },
};

/** The entries of Curator's `LeaderLatch`. Its `LeaderSelector` and kazoo's `Election` use a lock. */
export const LATCH: EntryKind = exclusive(SUFFIXES.latch);

/** The suffixes of all wait queues: those above, the permits of a semaphore and the clients of a queue. */
export const ALL_SUFFIXES: readonly string[] = Object.values(SUFFIXES);
