import type { ServerSpec } from '../../api/members.ts';
import { ZabError } from '../../base/model/errors.ts';
import { badOption, integerOption } from '../../base/validation/values.ts';
import { MAX_SERVER_ID } from '../../client/session/session-id.ts';
import { MAX_PARTICIPANTS } from '../../zab/quorum.ts';

/** The lowest randomly chosen server id. Lower ids are left for manual assignment. */
export const MIN_RANDOM_ID = 1000;

/** A server with the defaults filled in. */
export interface ResolvedServer extends ServerSpec {
  readonly role: 'participant' | 'observer';
  readonly weight: number;
  /**
   * Undefined for every server unless the quorum is hierarchical. Even then undefined for observers
   * without a group.
   */
  readonly group: number | undefined;
}

/** Validates the members of an ensemble, and sorts them by id. */
export function resolveServers(servers: readonly ServerSpec[]): readonly ResolvedServer[] {
  if (!Array.isArray(servers) || servers.length === 0)
    throw badOption('servers', 'must be a list of at least one server', servers);
  const resolved = servers.map((server, index) => resolveServer(server, `servers[${index}]`));
  const ids = new Set<number>();
  const ports = new Map<string, string>();
  resolved.forEach((server, index) => {
    if (ids.has(server.id)) throw badOption(`servers[${index}].id`, "must differ from every other server's", server.id);
    ids.add(server.id);
    for (const name of ['quorumPort', 'electionPort'] as const) {
      const where = `${server.host.toLowerCase()} ${server[name]}`;
      const other = ports.get(where);
      if (other !== undefined)
        throw badOption(`servers[${index}].${name}`, `must differ from ${other} on the same host`, server[name]);
      ports.set(where, `servers[${index}].${name}`);
    }
  });
  checkQuorum(resolved);
  return resolved.sort((a, b) => a.id - b.id);
}

/** Validates one server. `at` is the name of its option. */
export function resolveServer(server: ServerSpec, at: string): ResolvedServer {
  if (typeof server !== 'object' || server === null) throw badOption(at, 'must be an object', server);
  if (typeof server.host !== 'string' || server.host === '')
    throw badOption(`${at}.host`, 'must be a host name or an IP address', server.host);
  const role = server.role ?? 'participant';
  if (role !== 'participant' && role !== 'observer')
    throw badOption(`${at}.role`, "must be 'participant' or 'observer'", role);
  if (server.weight !== undefined && server.group === undefined)
    throw badOption(`${at}.weight`, 'is allowed only for servers with a group', server.weight);
  return {
    id: integerOption(`${at}.id`, server.id, 0, MAX_SERVER_ID),
    host: server.host,
    quorumPort: integerOption(`${at}.quorumPort`, server.quorumPort, 1, 65535),
    electionPort: integerOption(`${at}.electionPort`, server.electionPort, 1, 65535),
    role,
    weight: integerOption(`${at}.weight`, server.weight ?? 1, 0),
    group: server.group === undefined ? undefined : integerOption(`${at}.group`, server.group, 0),
    client: server.client === undefined ? undefined : resolveClient(`${at}.client`, server.client),
  };
}

function resolveClient(at: string, { host, port }: NonNullable<ServerSpec['client']>): ServerSpec['client'] {
  if (typeof host !== 'string' || host === '')
    throw badOption(`${at}.host`, 'must be a host name or an IP address', host);
  return { host, port: integerOption(`${at}.port`, port, 1, 65535) };
}

/**
 * Checks that a quorum is possible: there are participants, all or none of them have a group, and
 * at least one has a weight.
 */
function checkQuorum(servers: readonly ResolvedServer[]): void {
  const voters = servers.filter((server) => server.role === 'participant');
  if (voters.length === 0) throw badOption('servers', 'must have at least one participant', servers);
  if (voters.length > MAX_PARTICIPANTS)
    throw badOption('servers', `must have at most ${MAX_PARTICIPANTS} participants`, voters.length);
  const grouped = voters.filter((server) => server.group !== undefined);
  if (grouped.length !== 0 && grouped.length !== voters.length) {
    const without = voters.find((server) => server.group === undefined)!;
    throw new ZabError(
      'BAD_OPTIONS',
      `option servers: either every participant has a group or none has; server ${without.id} has no group`,
    );
  }
  if (voters.every((server) => server.weight === 0)) {
    throw new ZabError('BAD_OPTIONS', 'option servers: at least one participant must have a weight above 0');
  }
}
