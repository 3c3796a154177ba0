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

const exclusive = (mark: string): EntryKind => ({ mark, waitsFor: [mark] });

export const LAYOUTS: Readonly<Record<Layout, QueueLayout>> = {
  curator: {
    before: '_c_',
    after: '-',
    hasContainers: true,
    lock: exclusive('lock-'),
    read: { mark: '__READ__', waitsFor: ['__WRIT__'] },
    write: { mark: '__WRIT__', waitsFor: ['__WRIT__', '__READ__'] },
  },
  kazoo: {
    before: '',
    after: '',
    // kazoo's lock creates its parent only once, and fails permanently if the parent is removed.
    hasContainers: false,
    lock: exclusive('__lock__'),
    read: { mark: '__rlock__', waitsFor: ['__lock__'] },
    write: { mark: '__lock__', waitsFor: ['__lock__', '__rlock__'] },
  },
};

/** The entries of Curator's `LeaderLatch`. Its `LeaderSelector` and kazoo's `Election` use a lock. */
export const LATCH: EntryKind = exclusive('latch-');

/** The markers of all wait queues: those above, semaphore leases and the clients of a queue. */
export const ALL_MARKS: readonly string[] = [
  ...Object.values(LAYOUTS).flatMap(({ lock, read, write }) => [lock.mark, read.mark, write.mark]),
  LATCH.mark,
  'lease-',
  'next-',
];
