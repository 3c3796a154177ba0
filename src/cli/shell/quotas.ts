import { isRootQuota } from '../../tree/paths.ts';
import { hasCode } from '../has-code.ts';
import type { Calls } from './calls.ts';
import { UsageError } from './words.ts';

/*
 * Quotas are znodes under /zookeeper/quota (docs/internals/protocol/configuration.md#quotas): clients write the limits,
 * and the servers track the usage.
 */

const ROOT = '/zookeeper/quota';
const quotaPathOf = (path: string): string => (path === '/' ? ROOT : ROOT + path);
const limitsOf = (path: string): string => `${quotaPathOf(path)}/zookeeper_limits`;
const statsOf = (path: string): string => `${quotaPathOf(path)}/zookeeper_stats`;

/** Ignores the errors that another client causes by changing quotas at the same time. */
const unless =
  (...codes: readonly string[]) =>
  (error: unknown): undefined => {
    if (!hasCode(error, ...codes)) throw error;
  };

/** The limits of a znode and all below it; -1 for none. */
export interface Limits {
  readonly count: number;
  readonly bytes: number;
  readonly countHardLimit: number;
  readonly byteHardLimit: number;
}

const NONE: Limits = { count: -1, bytes: -1, countHardLimit: -1, byteHardLimit: -1 };

/** ZooKeeper's format. The `=` after the bytes is for versions before 3.7. */
export const limitsText = ({ count, bytes, countHardLimit, byteHardLimit }: Limits): string =>
  `count=${count},bytes=${bytes}=;byteHardLimit=${byteHardLimit};countHardLimit=${countHardLimit}`;

function readLimits(text: string): Limits {
  const found = [...text.matchAll(/(\w+)=(-?\d+)/g)].map(([, name, value]) => [name, Number(value)]);
  return { ...NONE, ...Object.fromEntries(found) };
}

/** The limits and what the servers have counted; undefined if there is no quota. */
export async function quotaOf(
  session: Calls,
  path: string,
): Promise<{ readonly limits: Limits; readonly used: string } | undefined> {
  if ((await session.exists(limitsOf(path))) === null) return undefined;
  const [limits, used] = await Promise.all([session.getData(limitsOf(path)), session.getData(statsOf(path))]);
  return { limits: readLimits(limits.text()), used: used.text() };
}

/** Sets limits. Resolves with warnings, in zkCli's wording, for those that are already exceeded. */
export async function setQuota(session: Calls, path: string, change: Partial<Limits>): Promise<string[]> {
  if (path.startsWith(ROOT)) throw new UsageError(`cannot set a quota under the path: ${ROOT}`);
  if (isRootQuota(limitsOf(path)))
    throw new UsageError('cannot set a quota on /: it limits nothing, and stops ZooKeeper servers before 3.9.7');
  if (Object.values(change).some((limit) => limit < -1))
    throw new UsageError('a quota must be 0 or more, or -1 for none');
  await writeLimits(session, path, change);
  const quota = await quotaOf(session, path);
  const used = readLimits(quota?.used ?? '');
  const limits = quota?.limits ?? NONE;
  const exceeded = (name: 'count' | 'bytes', hardLimit: number): string[] =>
    [limits[name], hardLimit].some((limit) => limit >= 0 && limit < used[name])
      ? [`[Warning]: the ${name} quota you create is less than the existing ${name}:${used[name]}`]
      : [];
  return [...exceeded('count', limits.countHardLimit), ...exceeded('bytes', limits.byteHardLimit)];
}

async function writeLimits(session: Calls, path: string, change: Partial<Limits>): Promise<void> {
  if ((await session.exists(path)) === null) throw new UsageError(`${path} does not exist.`);
  const old = await quotaOf(session, path);
  const limits = limitsText({ ...NONE, ...old?.limits, ...change });
  if (old !== undefined) {
    await session.setData(limitsOf(path), limits);
    return;
  }
  await refuseOverlap(session, path);
  let parent = '';
  for (const name of quotaPathOf(path).split('/').slice(1)) {
    parent += `/${name}`;
    if ((await session.exists(parent)) === null) await session.create(parent, null).catch(unless('NODE_EXISTS'));
  }
  await session.create(limitsOf(path), limits);
  await session.create(statsOf(path), 'count=0,bytes=0');
}

/** A znode can be under one quota only. */
async function refuseOverlap(session: Calls, path: string): Promise<void> {
  for (let above = path; above.lastIndexOf('/') > 0;) {
    above = above.slice(0, above.lastIndexOf('/'));
    if ((await quotaOf(session, above)) !== undefined)
      throw new UsageError(`${path} has a parent ${above} which has a quota`);
  }
  const below = async (quotaPath: string): Promise<string | undefined> => {
    const listing = await session.getChildren(quotaPath).catch(unless('NO_NODE'));
    for (const name of listing?.children ?? []) {
      const found = name === 'zookeeper_limits' ? quotaPath : await below(`${quotaPath}/${name}`);
      if (found !== undefined) return found;
    }
    return undefined;
  };
  const other = await below(quotaPathOf(path));
  if (other !== undefined) throw new UsageError(`${path} has a child ${other.slice(ROOT.length)} which has a quota`);
}

/** Removes some limits, or the whole quota. Resolves with false if there is no quota. */
export async function deleteQuota(session: Calls, path: string, limits: readonly (keyof Limits)[]): Promise<boolean> {
  if (limits.length > 0) {
    const old = await quotaOf(session, path);
    const removed = Object.fromEntries(limits.map((name) => [name, -1]));
    if (old !== undefined) await session.setData(limitsOf(path), limitsText({ ...old.limits, ...removed }));
    return old !== undefined;
  }
  // A quota whose creation has failed halfway has only one of its znodes.
  let hasDeleted = false;
  for (const znode of [limitsOf(path), statsOf(path)]) {
    if ((await session.exists(znode)) === null) continue;
    await session.delete(znode);
    hasDeleted = true;
  }
  if (!hasDeleted) return false;
  for (
    let quotaPath = quotaPathOf(path);
    quotaPath !== ROOT;
    quotaPath = quotaPath.slice(0, quotaPath.lastIndexOf('/'))
  ) {
    if ((await session.exists(quotaPath))?.numChildren !== 0) break;
    await session.delete(quotaPath).catch(unless('NO_NODE', 'NOT_EMPTY'));
  }
  return true;
}
