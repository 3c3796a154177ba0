import { readFile } from 'node:fs/promises';
import { parseZxidHex } from '../../base/model/zxid.ts';
import type { Long, MembersChange } from '../../index.ts';
import { propertiesFileOf } from '../../nodejs/zoo-cfg/properties-file.ts';
import { MemberLines } from '../../server/membership/member-lines.ts';
import { readServerLine } from '../../server/membership/server-line.ts';
import type { Arguments } from './arguments.ts';
import { UsageError } from './words.ts';

/* The arguments of the command `reconfig`. */

/** The version that the membership must have, if one was given. As in zkCli, -1 stands for any. */
export function membersVersionOf(args: Arguments): Long | undefined {
  const text = args.text('v');
  if (text === undefined || text === '-1') return undefined;
  const version = parseZxidHex(text.replace(/^0x/, ''));
  if (version === undefined) throw new UsageError(`-v must be a hexadecimal version such as 100000000, not ${text}`);
  return version;
}

export async function membersChangeOf(args: Arguments): Promise<MembersChange> {
  args.refuseTogether('file', 'members', 'add', 'remove');
  args.refuseTogether('members', 'add', 'remove');
  const [add, remove] = [listOf(args, 'add').map(serverOf), listOf(args, 'remove').map(idOf)];
  const file = args.text('file');
  const all = file === undefined ? listOf(args, 'members') : await serverLinesIn(file);
  if (all.length + add.length + remove.length === 0) throw new UsageError('no change specified');
  return all.length > 0 ? { servers: all.map(serverOf) } : { add, remove };
}

function listOf(args: Arguments, option: string): string[] {
  // In a script, an empty list is usually an unset variable.
  if (args.all(option).includes('')) throw args.usageError(`-${option} is empty`);
  return args
    .all(option)
    .flatMap((text) => text.split(','))
    .filter((text) => text.trim() !== '');
}

async function serverLinesIn(file: string): Promise<string[]> {
  const { properties } = propertiesFileOf(file, await readFile(file));
  const lines = properties.filter(({ key }) => MemberLines.has(key.toLowerCase()));
  return lines.map(({ key, value }) => `${key}=${value}`);
}

function idOf(text: string): number {
  if (!/^\d{1,15}$/.test(text.trim())) throw new UsageError(`-remove must be a list of ids such as 1,4, not ${text}`);
  return Number(text);
}

function serverOf(entry: string): NonNullable<MembersChange['add']>[number] {
  const [, id, line] = /^(?:server\.)?(\d+)=(.+)$/.exec(entry.trim()) ?? [];
  if (id === undefined) throw new UsageError(`${entry} does not have the form serverId=host:port1:port2;port3`);
  try {
    const { server, client } = readServerLine(Number(id), line);
    return client === null ? server : { ...server, client };
  } catch (error) {
    throw new UsageError(`${entry}: ${(error as Error).message}`);
  }
}
