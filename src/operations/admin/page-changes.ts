import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { Perms } from '../../base/model/codes.ts';
import { type ErrorCode, ZabError } from '../../base/model/errors.ts';
import { deadlineIn } from '../../base/model/recipe-names.ts';
import type { Id } from '../../base/model/records.ts';
import { formatZxid } from '../../base/model/zxid.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { checkedPath } from '../../client/session/arguments.ts';
import { isSame } from '../../recipes/map/contents.ts';
import { MapLayout } from '../../recipes/map/layout.ts';
import { refund } from '../../recipes/queues/attempt-count.ts';
import { discardDeadLetter, retryDeadLetter } from '../../recipes/queues/dead-letters.ts';
import { entryOf, parentsOf } from '../../recipes/queues/layout.ts';
import { split } from '../../recipes/runtime/znodes/own-znode.ts';
import type { ServiceHost } from '../../server/node/service.ts';
import { PageError } from './page-error.ts';
import type { DeadLetterChange, PageChange } from './page-views.ts';
import { Reader } from './recipes/reader.ts';

type Change = PageChange | DeadLetterChange;

const STATUS: Partial<Record<ErrorCode, number>> = {
  NO_AUTH: 403,
  NO_NODE: 404,
  NODE_EXISTS: 409,
  NOT_EMPTY: 409,
  BAD_VERSION: 409,
  CONNECTION_LOSS: 503,
  NODE_STOPPED: 503,
  OVERLOADED: 503,
  SESSION_EXPIRED: 503,
};

/** Messages for the user of the page. */
const TEXT: Partial<Record<ErrorCode, string>> = {
  NO_AUTH: 'The ACL does not permit this with these credentials.',
  NO_NODE: 'The znode no longer exists.',
  NODE_EXISTS: 'The znode already exists.',
  NOT_EMPTY: 'The znode has children. Delete them first.',
  NO_CHILDREN_FOR_EPHEMERALS: 'An ephemeral znode cannot have children.',
  BAD_VERSION: 'Another client has changed the znode.',
};

const UNHASHED =
  "Nothing was changed: a digest id needs the hash of the password. Enter the result of digestId('user:password'), or log in as that user and choose the scheme auth.";

/**
 * Applies a change with the rights of `ids`, in a temporary session, and returns the path. The leader checks ACLs,
 * quotas and versions as for any client. Throws a {@link PageError}.
 */
export async function submitChange(
  change: unknown,
  ids: readonly Id[],
  host: ServiceHost,
  signal: AbortSignal,
): Promise<string> {
  const requested = readChange(change);
  if (host.report.mode === null || host.report.mode === 'read-only')
    throw new PageError(503, 'The server has no quorum. Nothing was changed.');
  let session: Session | undefined;
  try {
    session = await host.openSession(ids, { signal });
    await checkIdentity(requested.path, (change as Fields).czxid, session, signal);
    await checkDigests(requested, session, host, signal);
    return await applyChange(requested, session, host, signal);
  } catch (error) {
    if (!(error instanceof ZabError)) throw error;
    const { code, outcome, message } = error;
    const outcomeNote = outcome === 'unknown' ? ' The outcome is unknown: check the znode.' : '';
    throw new PageError(STATUS[code] ?? 400, (TEXT[code] ?? message) + outcomeNote, code);
  } finally {
    // A session that cannot be closed is detached, and expires.
    session?.close().catch(() => session?.detach().catch(() => {}));
  }
}

/** A znode that was deleted and created again can have the displayed version, but not the displayed `czxid`. */
async function checkIdentity(path: string, czxid: unknown, session: Session, signal: AbortSignal): Promise<void> {
  if (czxid === undefined) return;
  const stat = await session.exists(path, { signal });
  if (stat !== null && formatZxid(stat.czxid) !== czxid) throw new ZabError('BAD_VERSION', `${path} was replaced`);
}

/** An ACL with a password in place of its hash is valid, but admits nobody. An id that the znode already has can stay. */
async function checkDigests(change: Change, session: Session, host: ServiceHost, signal: AbortSignal): Promise<void> {
  if (change.kind !== 'create' && change.kind !== 'setAcl') return;
  const unhashed = change.acl.filter(({ scheme, id }) => scheme === 'digest' && !host.authentication.isHashed(id));
  if (unhashed.length === 0) return;
  const known = change.kind === 'create' ? [] : (await session.getAcl(change.path, { signal })).acl;
  if (!unhashed.every((entry) => known.some(({ scheme, id }) => scheme === entry.scheme && id === entry.id)))
    throw new PageError(400, UNHASHED);
}

/** The operations that must accompany a write of a znode's data, because a recipe gives a meaning to its Stat. */
function bookkeepingOf(path: string, reader: Reader): MultiOperation[] {
  const stat = reader.stat(path);
  if (stat === undefined) return [];
  const [parent, name] = split(path);
  const map = new MapLayout(parent);
  const key = map.entryAt(path);
  const expiry = key === undefined ? undefined : reader.data(map.expiryOf(key));
  // A deadline applies only if it was written together with the value.
  if (expiry !== undefined && isSame(expiry.stat, stat)) {
    const data = String(deadlineIn(expiry.octets, stat.mtime));
    return [{ type: 'setData', path: map.expiryOf(key!), data, version: expiry.stat.version }];
  }
  // The version of a queue's element counts its attempts.
  const { entries, delayed } = parentsOf(split(parent)[0]);
  return entryOf(name) !== undefined && [entries, delayed].includes(parent) ? refund(path) : [];
}

async function applyChange(change: Change, session: Session, host: ServiceHost, signal: AbortSignal): Promise<string> {
  const { path } = change;
  switch (change.kind) {
    case 'create': {
      const mode = change.isSequential ? 'persistentSequential' : 'persistent';
      return (await session.create(path, bytesOf(change.data), { acl: change.acl, mode, signal })).path;
    }
    case 'setData': {
      const [data, { version }] = [bytesOf(change.data), change];
      const others = bookkeepingOf(path, new Reader(host));
      if (others.length === 0) await session.setData(path, data, { version, signal });
      else await session.multi([{ type: 'setData', path, data, version }, ...others], { signal });
      return path;
    }
    case 'delete':
      await session.delete(path, { version: change.version, signal });
      return path;
    case 'setAcl':
      await session.setAcl(path, change.acl, { version: change.version, signal });
      return path;
    case 'retry':
    case 'discard': {
      const context = { session, parents: parentsOf(checkedPath(path)), clock: clockOf(session) };
      const settle = change.kind === 'retry' ? retryDeadLetter : discardDeadLetter;
      if (!(await settle(context, change.id, signal))) throw new PageError(404, 'The dead letter no longer exists.');
      // Wait for the deletion of the dead letter's failure record, which runs in the background.
      await session.sync().catch(() => {});
      return path;
    }
  }
}

const bytesOf = (base64: string): Uint8Array => Buffer.from(base64, 'base64');

// ---- request validation ----

type Fields = Readonly<Record<string, unknown>>;

const isFields = (value: unknown): value is Fields => typeof value === 'object' && value !== null;
const isText = (value: unknown): value is string => typeof value === 'string';
const isBase64 = (value: unknown): boolean =>
  isText(value) && /^[A-Za-z0-9+/]*={0,2}$/.test(value) && value.length % 4 === 0;
const isVersion = (value: unknown): boolean =>
  Number.isInteger(value) && (value as number) >= -1 && (value as number) <= 0x7fffffff;
const isEntry = (value: unknown): boolean =>
  isFields(value) &&
  isText(value.scheme) &&
  isText(value.id) &&
  Number.isInteger(value.perms) &&
  ((value.perms as number) & ~Perms.ALL) === 0;
const isAcl = (value: unknown): boolean => Array.isArray(value) && value.length > 0 && value.every(isEntry);

const REQUIRED_FIELDS: Readonly<Record<Change['kind'], Readonly<Record<string, (value: unknown) => boolean>>>> = {
  create: { data: isBase64, acl: isAcl, isSequential: (value) => typeof value === 'boolean' },
  setData: { data: isBase64, version: isVersion },
  delete: { version: isVersion },
  setAcl: { acl: isAcl, version: isVersion },
  retry: { id: isText },
  discard: { id: isText },
};

function readChange(requested: unknown): Change {
  if (!isFields(requested) || !isText(requested.kind) || !Object.hasOwn(REQUIRED_FIELDS, requested.kind))
    throw new PageError(400, 'Unknown kind of change.');
  const needed = { path: isText, ...REQUIRED_FIELDS[requested.kind as Change['kind']] };
  for (const [name, isValid] of Object.entries(needed)) {
    if (!isValid(requested[name])) throw new PageError(400, `The field ${name} is missing or invalid.`);
  }
  return requested as unknown as Change;
}
