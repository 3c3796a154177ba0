import { ZabError } from '../../base/model/errors.ts';
import { compareZxid, longOf, ZXID_NONE } from '../../base/model/zxid.ts';
import type { ZooCfgOptions } from '../../operations/zoo-cfg/draft.ts';
import { storedEnsemble } from './stored-members.ts';

/**
 * Rejects with BAD_OPTIONS if the data directory shows that the configuration files have lost server lines, as after a
 * failed template or on a full disk. The server could otherwise acknowledge writes that its ensemble never gets.
 */
export async function checkNoMemberIsLost(path: string, options: ZooCfgOptions): Promise<void> {
  const loss = await lossOf(options);
  if (loss === undefined) return;
  const advice = 'Restore the server lines. To continue without those members, then run `zab-ensemble members --force`';
  throw new ZabError('BAD_OPTIONS', `${path}: server lines: ${loss}. ${advice}`);
}

async function lossOf({
  dataDir = '',
  servers,
  standalone,
  configVersion,
}: ZooCfgOptions): Promise<string | undefined> {
  // The start reports a directory that cannot be read.
  const { members, identity } = (await storedEnsemble(dataDir).catch(() => undefined)) ?? {};
  const isAlone = servers.length === 1;
  if (members === undefined) {
    const hasPeers = identity !== undefined && identity.proposedEpoch === undefined && identity.isAlone !== true;
    if (!isAlone || !hasPeers) return undefined;
    return `no other server is listed, but ${dataDir} belongs to ensemble ${identity.id}, which has other members`;
  }
  const missing = members.servers.map(({ id }) => id).filter((id) => !servers.some((server) => server.id === id));
  const order = compareZxid(members.version, longOf(configVersion) ?? ZXID_NONE);
  // Newer stored members replace the listed ones, but a standalone server has no port on which to reach them.
  if (missing.length === 0 || (order > 0 && !standalone)) return undefined;
  const isPart = order === 0 && servers.length + missing.length === members.servers.length;
  if (!isAlone && !isPart) return undefined;
  return `the ensemble in ${dataDir} also has ${missing.map((id) => `server.${id}`).join(', ')}`;
}
