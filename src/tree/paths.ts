/** The root is "" inside the tree and "/" everywhere outside. */
export const inner = (path: string): string => (path === '/' ? '' : path);
export const outer = (path: string): string => (path === '' ? '/' : path);

/**
 * The path before the last slash: the parent in inner form. `path` is an inner path other than the
 * root.
 */
export const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/'));

/**
 * Whether a path could be that of a znode other than the root. Paths from a log or a snapshot are not checked further.
 */
export const isBelowRoot = (path: string): boolean => path.length > 1 && path.charCodeAt(0) === 0x2f;

/** The znode that holds the ensemble's membership. */
export const CONFIG_PATH = '/zookeeper/config';

/** While this znode exists, no recipe starts a hold (docs/internals/protocol/sessions.md#the-embargo). */
export const EMBARGO_PATH = '/zookeeper/embargo';

/** A tree that release 0.5.0 has written can have the schedule of its backups, and the name of the last good one. */
export const BACKUPS_PATH = '/zookeeper/backups';
export const LAST_BACKUP_PATH = '/zookeeper/last-backup';

/** The znodes that every tree has, besides the root. */
export const BUILT_IN = ['/zookeeper', '/zookeeper/quota', CONFIG_PATH];

/**
 * Whether `path` is a znode of a quota on the root. Such a quota limits nothing, and a ZooKeeper server before 3.9.7
 * cannot apply or load it. So it can be read and deleted, but not written.
 */
export const isRootQuota = (path: string): boolean =>
  path === '/zookeeper/quota/zookeeper_limits' || path === '/zookeeper/quota/zookeeper_stats';

/** A znode that no request may delete (docs/internals/protocol/znodes.md#checks-of-a-request). */
export const isSpecial = (path: string): boolean => path === '/' || BUILT_IN.includes(path);

/** Whether a UTF-16 unit is forbidden in a path (docs/internals/protocol/znodes.md#paths). */
const isForbiddenUnit = (c: number): boolean =>
  c <= 0x1f || (c >= 0x7f && c <= 0x9f) || (c >= 0xd800 && c <= 0xf8ff) || c >= 0xfff0;

const SLASH = 0x2f;
const DOT = 0x2e;
const MAX_DEPTH = 256;

/** Why `path` is invalid, as a clause about it; null if it is valid. */
export function pathProblem(path: string): string | null {
  const length = path.length;
  if (length === 0) return 'it is empty';
  if (path.charCodeAt(0) !== SLASH) return 'it does not begin with /';
  if (length === 1) return null;
  if (path.charCodeAt(length - 1) === SLASH) return 'it ends with /';
  let start = 1;
  for (let i = 1; i <= length; i++) {
    const c = i === length ? SLASH : path.charCodeAt(i);
    if (c === SLASH) {
      if (i === start) return `it has an empty name at ${start}`;
      if (
        path.charCodeAt(start) === DOT &&
        (i === start + 1 || (i === start + 2 && path.charCodeAt(start + 1) === DOT))
      ) {
        return `it has the relative name ${path.slice(start, i)} at ${start}`;
      }
      start = i + 1;
    } else if (c < 0x30 || c > 0x7e) {
      if (isForbiddenUnit(c)) return `it has the forbidden character ${codePoint(path, i)} at ${i}`;
    }
  }
  return null;
}

/** Why a path is too deep for a new znode, or null. Its ancestors cost its depth times its length. */
export function depthProblem(path: string): string | null {
  if (path.length <= 2 * MAX_DEPTH) return null;
  const [limit, of] = path.length > 65_536 ? [16, ' for a path of over 65536 characters'] : [MAX_DEPTH, ''];
  return path.split('/', limit + 2).length > limit + 1 ? `its depth exceeds the limit of ${limit} levels${of}` : null;
}

const codePoint = (text: string, at: number): string =>
  `U+${text.codePointAt(at)!.toString(16).toUpperCase().padStart(4, '0')}`;

/**
 * The suffix of a sequential znode's name: ten characters, a minus sign included
 * (docs/internals/protocol/znodes.md#sequence-numbers).
 */
export function sequenceSuffix(counter: number): string {
  return counter >= 0 ? String(counter).padStart(10, '0') : `-${String(-counter).padStart(9, '0')}`;
}

/** The ancestors of a valid path, from the top, without the root. */
export function parentsOf(path: string): string[] {
  const parents: string[] = [];
  for (let at = path.indexOf('/', 1); at !== -1; at = path.indexOf('/', at + 1)) parents.push(path.slice(0, at));
  return parents;
}
