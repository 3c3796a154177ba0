import type { EntryKind } from './entries.ts';

/**
 * Whose clients take part: those of Apache Curator or of Python's kazoo. They name the znodes of a
 * line differently and do not see each other, so all clients of one path must use the same layout.
 */
export type Layout = 'curator' | 'kazoo';

/** How the znodes of a line are named. */
export interface LineLayout {
  /** What stands before the unique part of a name. */
  readonly before: string;
  /** What stands between the unique part and the mark. */
  readonly after: string;
  /** Whether missing directories are created as containers. */
  readonly hasContainers: boolean;
  readonly lock: EntryKind;
  readonly read: EntryKind;
  readonly write: EntryKind;
}

const alone = (mark: string): EntryKind => ({ mark, waitsFor: [mark] });

export const LAYOUTS: Readonly<Record<Layout, LineLayout>> = {
  curator: {
    before: '_c_',
    after: '-',
    hasContainers: true,
    lock: alone('lock-'),
    read: { mark: '__READ__', waitsFor: ['__WRIT__'] },
    write: { mark: '__WRIT__', waitsFor: ['__WRIT__', '__READ__'] },
  },
  kazoo: {
    before: '',
    after: '',
    // A lock of kazoo creates its directory only once, and fails from then on if that is removed.
    hasContainers: false,
    lock: alone('__lock__'),
    read: { mark: '__rlock__', waitsFor: ['__lock__'] },
    write: { mark: '__lock__', waitsFor: ['__lock__', '__rlock__'] },
  },
};

/** The line of Curator's `LeaderLatch`. Its `LeaderSelector` and kazoo's `Election` use a lock. */
export const LATCH: EntryKind = alone('latch-');

/** The marks of all lines: those above, and those of a semaphore's leases and of a queue's clients. */
export const ALL_MARKS: readonly string[] = [
  ...Object.values(LAYOUTS).flatMap(({ lock, read, write }) => [lock.mark, read.mark, write.mark]),
  LATCH.mark,
  'lease-',
  'next-',
];
