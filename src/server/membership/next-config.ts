import type Long from 'long';
import type { ServerSpec } from '../../api/members.ts';
import { Err } from '../../base/model/codes.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { ReconfigRequest } from '../../base/model/records.ts';
import { formatZxid, zxidEquals } from '../../base/model/zxid.ts';
import { parseInteger } from '../../base/util/integer.ts';
import { MAX_SERVER_ID } from '../../client/session/session-id.ts';
import { configText, isVoter, serversIn } from '../../zab/ensemble-config.ts';
import { MAX_PARTICIPANTS, QuorumRules } from '../../zab/quorum.ts';
import { MemberLines } from './member-lines.ts';
import { resolveServers } from './resolve-servers.ts';
import { readServerLine } from './server-line.ts';

/** The ensemble state that decides whether a reconfiguration is allowed. */
export interface ReconfigContext {
  readonly reconfigEnabled: boolean;
  readonly standalone: boolean;
  /** The last reconfiguration is proposed but not yet committed. */
  readonly isInProgress: boolean;
  /** The current configuration. */
  readonly text: string;
  readonly version: Long;
  readonly minParticipants: number;
  /** This server, and the followers that are synchronised, whether they have a vote or not. */
  readonly present: readonly number[];
}

/** The text of the new configuration, or the request's error code with its cause for the log. */
export type NextConfig = { readonly text: string } | { readonly err: number; readonly cause: string };

/**
 * Computes the configuration that results from a reconfig request. `zxid` is that of its transaction and becomes the
 * version. The checks run in ZooKeeper's order (docs/internals/protocol/configuration.md#changing-the-members); only
 * the requester's permissions are checked later, where the znode is changed.
 */
export function nextConfig(request: ReconfigRequest, terms: ReconfigContext, zxid: Long): NextConfig {
  if (!terms.reconfigEnabled) return { err: Err.reconfigDisabled, cause: 'reconfigEnabled is off' };
  if (terms.standalone) return { err: Err.unimplemented, cause: 'this server is standalone' };
  if (terms.isInProgress) return { err: Err.reconfigInProgress, cause: 'another reconfiguration is in progress' };
  if (!isAny(request.version) && !zxidEquals(request.version, terms.version)) {
    return {
      err: Err.badVersion,
      cause: `the version is ${formatZxid(terms.version)}, not ${formatZxid(request.version)}`,
    };
  }
  const before = serversIn(terms.text) ?? [];
  let servers: readonly ServerSpec[];
  try {
    servers = resolveServers(request.newMembers === null ? changed(before, request) : membersIn(request.newMembers));
    checkClientAddresses(servers);
  } catch (error) {
    if (!(error instanceof RangeError || error instanceof ZabError)) throw error;
    return { err: Err.badArguments, cause: error.message };
  }
  const voters = servers.filter(isVoter);
  if (voters.length < terms.minParticipants) {
    return { err: Err.badArguments, cause: `at least ${terms.minParticipants} participants must remain` };
  }
  if (new Set([...before.filter(isVoter), ...voters].map(({ id }) => id)).size > MAX_PARTICIPANTS) {
    return {
      err: Err.badArguments,
      cause: `the old and new participants together must not exceed ${MAX_PARTICIPANTS} servers`,
    };
  }
  const quorum = new QuorumRules(voters);
  if (!quorum.isQuorum(terms.present.reduce((set, id) => set | quorum.bit(id), 0))) {
    return {
      err: Err.newConfigNoQuorum,
      cause: 'the synchronised servers do not form a quorum of the new participants',
    };
  }
  return { text: configText(servers, zxid) };
}

const isAny = ({ low, high }: Long): boolean => low === -1 && high === -1;

const partsOf = (list: string | null): string[] => (list ?? '').split(',').filter((part) => part.trim() !== '');

/** Servers leave by their ids, and join by their lines, which replace those of the same id. */
function changed(before: readonly ServerSpec[], { joining, leaving }: ReconfigRequest): readonly ServerSpec[] {
  if (before.some(({ group }) => group !== undefined))
    throw new RangeError('groups can only be changed by a full membership list');
  const servers = new Map(before.map((server) => [server.id, server]));
  for (const id of partsOf(leaving)) servers.delete(parseInteger(id.trim(), 0, MAX_SERVER_ID));
  for (const line of partsOf(joining)) {
    const server = joiner(line);
    servers.set(server.id, server);
  }
  return [...servers.values()];
}

/** ZooKeeper looks only at what follows the last dot of the key. */
function joiner(line: string): ServerSpec {
  const [, id, value] = /^(?:[^=]*\.)?([^.=]*)=([^=]*)$/.exec(line) ?? [];
  if (value === undefined) throw new RangeError(`${line.trim()}: must be server.N=address`);
  const { server, client, secure } = readServerLine(parseInteger(id.trim(), 0, MAX_SERVER_ID), value);
  if (client === null || secure !== null) throw new RangeError(`${line.trim()}: must have one client port`);
  return { ...server, client };
}

/** Parses a full membership list, separated by line breaks or commas. A version in it is ignored. */
function membersIn(list: string): readonly ServerSpec[] {
  const members = new MemberLines();
  for (const line of list.split(/[,\r\n]/)) {
    if (line.trim() === '') continue;
    const [, key, value] = /^\s*([^=\s]+)\s*=(.*)$/.exec(line) ?? [];
    if (key === 'version' && /^\s*[0-9a-f]{1,16}\s*$/i.test(value)) continue;
    if (key === undefined || !MemberLines.has(key))
      throw new RangeError(`${line.trim()}: must be a server, group or weight line`);
    members.add(key, value.trim());
  }
  const [problem] = members.problems();
  if (problem !== undefined) throw new RangeError(problem);
  return members.specs();
}

/** These addresses refer to a different machine on each server, so several servers can share them. */
const LOCAL_ADDRESS = /^(?:0\.0\.0\.0|::|127\.[\d.]+|::1|localhost)$/i;

function checkClientAddresses(servers: readonly ServerSpec[]): void {
  const taken = new Set(
    servers.flatMap(({ host, quorumPort, electionPort }) => [`${host} ${quorumPort}`, `${host} ${electionPort}`]),
  );
  for (const { id, client } of servers) {
    if (client === undefined || LOCAL_ADDRESS.test(client.host)) continue;
    const address = `${client.host} ${client.port}`;
    if (taken.has(address)) throw new RangeError(`server ${id}: its client address is already in use`);
    taken.add(address);
  }
}
