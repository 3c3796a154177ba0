import * as fs from 'node:fs';
import { open, readFile, realpath, rm, stat } from 'node:fs/promises';
import { dirname, isAbsolute, resolve } from 'node:path';
import { promisify } from 'node:util';
import type { ServerSpec } from '../../api/members.ts';
import { counterOf, type LongInput, zxidHex } from '../../base/model/zxid.ts';
import { checkedLong } from '../../client/session/arguments.ts';
import { storageError } from '../../io/storage/storage-error.ts';
import { escapedText, type Property } from '../../operations/zoo-cfg/properties.ts';
import { VERSION_SUFFIX } from '../../operations/zoo-cfg/settings.ts';
import { MemberLines } from '../../server/membership/member-lines.ts';
import { configText } from '../../zab/ensemble-config.ts';
import { renameFile } from '../disk/busy-files.ts';
import { syncDirectory } from '../disk/sync-directory.ts';
import { propertiesFileOf } from './properties-file.ts';

/**
 * Saves the membership after a reconfiguration, so that the next start finds it. As in ZooKeeper, it is written to a
 * new file whose name ends with the version, and `dynamicConfigFile` in the configuration file is set to that file.
 * This line replaces any server, group and weight lines. Each file is replaced atomically, with the mode and owner of
 * the configuration file.
 *
 * Resolves with the name of the new file. Server lines are left alone until a reconfiguration has changed the
 * membership, and the result is then undefined. Rejects with BAD_OPTIONS if the file has a syntax error, and with the
 * system's code (such as ENOENT) if a file cannot be read or written.
 *
 * @param path The configuration file.
 * @param version The configuration version, from the `config` event.
 * @param servers The members, from the `config` event.
 * @param id The id of this server. If its entry has a client port, `clientPort` is removed from the configuration file,
 * because the two must not differ.
 */
export async function keepMembers(
  path: string,
  version: LongInput,
  servers: readonly ServerSpec[],
  id?: number,
): Promise<string | undefined> {
  try {
    return await saveMembers(path, version, servers, id);
  } catch (error) {
    throw storageError(error as Error);
  }
}

async function saveMembers(
  path: string,
  version: LongInput,
  servers: readonly ServerSpec[],
  id: number | undefined,
): Promise<string | undefined> {
  const bytes = await readFile(path);
  const { properties } = propertiesFileOf(path, bytes);
  const dynamic = properties.findLast(({ key }) => key === 'dynamicConfigFile');
  const listed = properties.filter(({ key }) => MemberLines.has(key));
  const line = dynamic ?? listed.shift();
  const zxid = checkedLong('the version', version);
  // For a membership that comes from configuration files, the leader uses the start of its epoch as the version.
  if (line === undefined || (dynamic === undefined && counterOf(zxid) === 0)) return undefined;
  const implied = dynamic === undefined ? impliedSettings(properties, servers, id) : [];
  // After `process.chdir`, a relative name points to a directory that the next start does not read.
  const isReachable = dynamic !== undefined && (isAbsolute(dynamic.value) || fs.existsSync(dynamic.value));
  const stem = isReachable ? dynamic.value.replace(VERSION_SUFFIX, '') : `${resolve(path)}.dynamic`;
  const file = `${stem}.${zxidHex(zxid)}`;
  const access = await stat(path);
  const members = configText(servers).split('\n').slice(0, -1);
  await replace(file, escapedText(`${members.join('\n')}\n`), access);
  // Other lines keep their bytes, and so their meaning to every reader.
  const lines = bytes.toString('latin1').split(/\r\n|\r|\n/);
  const isMoved = servers.some((server) => server.id === id && server.client !== undefined);
  const obsolete = properties.filter(({ key }) => isMoved && (key === 'clientPort' || key === 'clientPortAddress'));
  for (const { line: first, lastLine } of [line, ...listed, ...obsolete].sort((a, b) => b.line - a.line)) {
    const replacement = first === line.line ? [...implied, `dynamicConfigFile=${file.replaceAll('\\', '\\\\')}`] : [];
    lines.splice(first - 1, lastLine - first + 1, ...replacement.map(escapedText));
  }
  // Preserves a symbolic link.
  await replace(await realpath(path), lines.join('\n'), access);
  return file;
}

/** The settings that the server lines imply, and that would change when those lines move to a dynamic file. */
function impliedSettings(
  properties: readonly Property[],
  servers: readonly ServerSpec[],
  id: number | undefined,
): string[] {
  const own = new MemberLines();
  for (const { key, value } of properties) if (key === `server.${id}`) own.add(key, value);
  const secure = [...own.servers.values()][0]?.secure;
  const settings = {
    reconfigEnabled: false,
    ...(servers.filter(({ role }) => role !== 'observer').length < 2 && { standaloneEnabled: false }),
    ...(secure && { secureClientPort: secure.port, secureClientPortAddress: secure.host }),
  };
  return Object.entries(settings)
    .filter(([name]) => !properties.some(({ key }) => key === name))
    .map(([name, value]) => `${name}=${value}`);
}

/** Replaces a file durably, including its directory entry, because the next file to be replaced can refer to it. */
async function replace(path: string, octets: string, { mode, uid, gid }: fs.Stats): Promise<void> {
  const temporary = `${path}.tmp`;
  await rm(temporary, { force: true });
  try {
    // The file can contain passwords, so it is private until its final mode is set.
    await using file = await open(temporary, 'wx', 0o600);
    // Only root can change the owner. Other users can keep the group if they belong to it.
    const hasGroup = await file
      .chown(uid, gid)
      .catch(() => file.chown(-1, gid))
      .then(
        () => true,
        () => false,
      );
    // If the group changes, the new group gets only the permissions that all other users had.
    await file.chmod(hasGroup ? mode & 0o7777 : mode & (0o707 | ((mode & 0o7) << 3)));
    await file.writeFile(octets, 'latin1');
    await file.sync();
    await promisify(renameFile)(fs, temporary, path);
  } finally {
    await rm(temporary, { force: true });
  }
  await promisify(syncDirectory)(fs, dirname(path));
}
