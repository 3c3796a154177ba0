import type { ZnodeChange } from '../../api/changes.ts';
import { Perms } from '../../base/model/codes.ts';
import type { Acl } from '../../base/model/records.ts';
import type { Caller } from './caller.ts';
import type { HistoryQuery, PageArchive } from './page-archive.ts';

/** The maximum number of changes in one response. */
const MAX_CHANGES = 200;
/** How many bytes of the data of each change are included. */
const MAX_DATA = 4096;

/** A change with the start of its data, and the full size. */
type ShortenedChange = ZnodeChange & { readonly bytes: number };

export interface VisibleHistory {
  readonly total: number;
  /** The last ones, in order. */
  readonly changes: readonly ShortenedChange[];
  /** Whether an ACL hides the znode, or earlier changes of it. */
  readonly isHidden: boolean;
}

const HIDDEN: VisibleHistory = { total: 0, changes: [], isHidden: true };

/** The changes of a znode since the last time that its ACL denied the caller READ. */
export async function visibleHistory(
  path: string,
  archive: PageArchive,
  caller: Caller,
  query: Pick<HistoryQuery, 'signal' | 'applied'>,
): Promise<VisibleHistory> {
  const isDeniedNow = (): boolean => caller.permitsAt(path, Perms.READ) === false;
  if (isDeniedNow()) return HIDDEN;
  let changes: ShortenedChange[] = [];
  let total = 0;
  let isHidden = false;
  /** Undefined until the log names one: the znode is older than the log. */
  let acl: readonly Acl[] | undefined;
  let aclInSnapshot: readonly Acl[] | undefined;
  const denies = (one: readonly Acl[] | undefined): boolean =>
    one === undefined ? !caller.bypassesAcls : !caller.permits(one, Perms.READ);
  const hideEarlier = (): void => {
    isHidden ||= total > 0;
    changes = [];
    total = 0;
  };
  for await (const change of archive.history(path, { ...query, onFirstAcl: (found) => void (aclInSnapshot = found) })) {
    // The snapshot can be newer than an ACL change, so it does not show the ACL before that change.
    if (acl === undefined && change.type === 'aclChanged' && denies(undefined)) hideEarlier();
    acl = change.acl ?? acl;
    total++;
    const { data } = change;
    changes.push({ ...change, data: data && new Uint8Array(data.subarray(0, MAX_DATA)), bytes: data?.length ?? 0 });
    if (changes.length > MAX_CHANGES) changes.shift();
    // Without a change of the ACL, a znode that still exists has had the current one.
    if ((acl !== undefined || change.type === 'deleted') && denies(acl ?? aclInSnapshot)) hideEarlier();
  }
  const isUnchecked =
    acl === undefined && changes.at(-1)?.type !== 'deleted' && caller.permitsAt(path, Perms.READ) === undefined;
  if (isUnchecked && denies(aclInSnapshot)) hideEarlier();
  return isDeniedNow() ? HIDDEN : { total, changes, isHidden };
}
