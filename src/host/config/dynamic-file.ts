import { existsSync, type Stats } from 'node:fs';
import { open, readFile, realpath, rename, rm, stat } from 'node:fs/promises';
import { dirname, isAbsolute, resolve } from 'node:path';
import type { ServerSpec } from '../../api/members.ts';
import { type Property, readProperties } from '../../config/properties.ts';
import { VERSION_SUFFIX } from '../../config/settings.ts';
import { MemberLines } from '../../membership/member-lines.ts';
import { ZabError } from '../../model/errors.ts';
import { counterOf, type LongInput, zxidHex } from '../../model/zxid.ts';
import { checkedLong } from '../../session/arguments.ts';
import { readTextFile } from '../../util/text-file.ts';
import { configText } from '../../zab/ensemble-config.ts';

/**
 * Saves the members of an ensemble after a reconfiguration, so that the next start finds them. As
 * in ZooKeeper they go into a new file whose name ends with the version, and the line
 * `dynamicConfigFile` of the configuration file then names that file. It takes the place of the
 * server, group and weight lines if the file has those. Each file is replaced atomically, with the mode
 * and owner of the configuration file. Resolves to the name of the new file. Server lines stay until a
 * reconfiguration has changed the members; the result is undefined then.
 *
 * @param id this server. If its line has a client port, `clientPort` leaves the configuration file,
 *   because the two must not differ
 */
export async function keepMembers(
  path: string,
  version: LongInput,
  servers: readonly ServerSpec[],
  id?: number,
): Promise<string | undefined> {
  const { text } = readTextFile(await readFile(path));
  const properties = propertiesOf(path, text);
  const dynamic = properties.findLast(({ key }) => key === 'dynamicConfigFile');
  const listed = properties.filter(({ key }) => MemberLines.has(key));
  const line = dynamic ?? listed.shift();
  const zxid = checkedLong('the version', version);
  // A leader gives members that come from files the start of its epoch as their version.
  if (line === undefined || (dynamic === undefined && counterOf(zxid) === 0)) return undefined;
  const implied = dynamic === undefined ? impliedSettings(properties, servers, id) : [];
  // After `process.chdir` a relative name leads to a directory that the next start does not read.
  const isReachable = dynamic !== undefined && (isAbsolute(dynamic.value) || existsSync(dynamic.value));
  const stem = isReachable ? dynamic.value.replace(VERSION_SUFFIX, '') : `${resolve(path)}.dynamic`;
  const file = `${stem}.${zxidHex(zxid)}`;
  const access = await stat(path);
  const members = configText(servers).split('\n').slice(0, -1);
  await replace(file, `${members.join('\n')}\n`, access);
  const lines = text.split(/\r\n|\r|\n/);
  const isMoved = servers.some((server) => server.id === id && server.client !== undefined);
  const gone = properties.filter(({ key }) => isMoved && (key === 'clientPort' || key === 'clientPortAddress'));
  for (const { line: first } of [line, ...listed, ...gone].sort((a, b) => b.line - a.line)) {
    let end = first;
    while (/(?<!\\)(?:\\\\)*\\$/.test(lines[end - 1])) end++;
    const replacement = first === line.line ? [...implied, `dynamicConfigFile=${file.replaceAll('\\', '\\\\')}`] : [];
    lines.splice(first - 1, end - first + 1, ...replacement);
  }
  // A symbolic link stays one.
  await replace(await realpath(path), lines.join('\n'), access);
  return file;
}

function propertiesOf(path: string, text: string): Property[] {
  try {
    return readProperties(text);
  } catch (cause) {
    throw new ZabError('BAD_OPTIONS', `${path}: ${(cause as Error).message}`, 'not-done', undefined, { cause });
  }
}

/** What followed from the server lines of a file, and would change with their move to a dynamic file. */
function impliedSettings(
  properties: readonly Property[],
  servers: readonly ServerSpec[],
  id: number | undefined,
): string[] {
  const own = new MemberLines();
  for (const { key, value } of properties) if (key === `server.${id}`) own.take(key, value);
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

/**
 * Replaces a file durably, together with its name, because the file that is replaced next may name
 * this one. Writes ASCII with `\u` escapes, which ZooKeeper can read.
 */
async function replace(path: string, text: string, { mode, uid, gid }: Stats): Promise<void> {
  const draft = `${path}.tmp`;
  const octets = text.replaceAll(/[^\0-\xff]/g, (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, '0')}`);
  await rm(draft, { force: true });
  try {
    // The file may hold passwords, so nobody else can open it before it has its mode.
    await using file = await open(draft, 'wx', 0o600);
    // Only root can give a file away. Others can keep the group if they belong to it.
    const hasGroup = await file
      .chown(uid, gid)
      .catch(() => file.chown(-1, gid))
      .then(
        () => true,
        () => false,
      );
    // Another group gets no more than everybody had.
    await file.chmod(hasGroup ? mode & 0o7777 : mode & (0o707 | ((mode & 0o7) << 3)));
    await file.writeFile(octets, 'latin1');
    await file.sync();
    await rename(draft, path);
  } finally {
    await rm(draft, { force: true });
  }
  await using folder = await open(dirname(path), 'r');
  await folder.sync();
}
