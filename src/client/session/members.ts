import type { Members, MembersChange, ReconfigureOptions, ServerSpec } from '../../api/members.ts';
import type { CallOptions } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { Op } from '../../base/model/codes.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { ReconfigRequest } from '../../base/model/records.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { configText, serversIn, versionOf } from '../../zab/ensemble-config.ts';
import { badArgument, checkedLong } from './arguments.ts';
import { checkOptions } from './call-options.ts';
import { copyOfServers } from './copies.ts';
import { USAGES } from './usages.ts';

/** Parses the membership from the data of /zookeeper/config. */
export function membersIn(data: ZnodeData): Members {
  const text = data.text();
  return { version: versionOf(text) ?? data.stat.mzxid, servers: serversIn(text) ?? [] };
}

/** Wildcard addresses. */
const ALL_ADDRESSES = /^(?:0\.0\.0\.0|::|0:0:0:0:0:0:0:0)$/;

/** The client addresses of the members that have one. */
export const clientAddresses = ({ servers }: Members): { readonly host: string; readonly port: number }[] =>
  servers.flatMap(({ host, client }) =>
    client === undefined ? [] : [{ host: ALL_ADDRESSES.test(client.host) ? host : client.host, port: client.port }],
  );

/** The membership that results from applying a change to `before`. */
export function membersAfter(
  before: readonly ServerSpec[],
  { add = [], remove = [], servers = before }: MembersChange,
): readonly ServerSpec[] {
  const next = new Map(servers.map((server) => [server.id, server]));
  for (const id of remove) next.delete(id);
  for (const server of add) next.set(server.id, server);
  return [...next.values()].sort((a, b) => a.id - b.id);
}

/** Whether the membership already reflects the change. */
export const isApplied = ({ servers }: Members, change: MembersChange): boolean =>
  configText(membersAfter(servers, change)) === configText(membersAfter(servers, {}));

/** Returns a validated copy, because a reconfiguration spans several requests. */
export function copyOfChange(change: MembersChange): MembersChange {
  const { add, remove, servers } = checkOptions(
    { call: 'A change of the members', takes: ['add', 'remove', 'servers'] },
    change,
  );
  if (![add ?? [], remove ?? [], servers ?? []].every(Array.isArray))
    throw badArgument('add, remove and servers must be lists');
  return { add: add && copyOfServers(add), remove: remove && [...remove], servers: servers && copyOfServers(servers) };
}

/** Returns a validated copy of the options. It has a `version` field only if one is set. */
export function copyOfOptions(options: ReconfigureOptions | undefined): ReconfigureOptions {
  checkOptions(USAGES.reconfigure, options);
  const { signal, version } = options ?? {};
  return version === undefined ? { signal } : { signal, version: checkedLong('the version', version) };
}

/**
 * See {@link Session.reconfigure}. Sends the complete membership, because the incremental form supports neither groups
 * nor servers without a client port. The version ensures that no concurrent reconfiguration is undone.
 */
export async function reconfigure(
  session: Session,
  wanted: MembersChange,
  given: ReconfigureOptions | undefined,
  send: (request: ReconfigRequest, options: CallOptions) => Promise<ZnodeData>,
): Promise<Members> {
  const options = copyOfOptions(given);
  const change = copyOfChange(wanted);
  for (;;) {
    const before = await session.getConfig({ signal: options.signal });
    const version = options.version === undefined ? before.version : checkedLong('the version', options.version);
    const newMembers = configText(membersAfter(before.servers, change));
    try {
      return membersIn(await send({ op: Op.reconfig, joining: null, leaving: null, newMembers, version }, options));
    } catch (error) {
      if (options.version !== undefined || !(error instanceof ZabError && error.code === 'BAD_VERSION')) throw error;
      // A concurrent reconfiguration won, and this server might not have applied it yet.
      await session.sync('/', options);
    }
  }
}
