import { formatZxid } from '../../base/model/zxid.ts';
import { isSessionOf } from '../../client/session/session-id.ts';
import { signerOf } from '../../recipes/locks/signature.ts';
import { split } from '../../recipes/runtime/znodes/own-znode.ts';
import type { ServiceHost } from '../../server/node/service.ts';
import type { Caller } from './caller.ts';
import { inSlices } from './pacing.ts';
import { checkHasTree } from './page-error.ts';
import { operators } from './policy.ts';
import { visibleEphemerals, visibleWatches } from './visible-paths.ts';

/* The page's API for sessions and watches. */

/** The maximum number of sessions, of watches, and of ephemeral znodes per session in one response. */
const MAX_ROWS = 1000;

export async function sessions(host: ServiceHost, caller: Caller): Promise<unknown> {
  const { node, report } = host;
  checkHasTree(host);
  const owners = await inSlices(report, visibleEphemerals(report, caller));
  const seesClients = operators('cons')(caller, host) === undefined;
  const connections = seesClients ? report.connections() : [];
  const clients = new Map(connections.map((connection) => [connection.sessionId.toString(), connection]));
  const owned = new Map(owners.map(([id, paths]) => [id.toString(), paths]));
  const all = report.allSessions();
  // The id of a session is enough to take it over. A Stat reveals that of an ephemeral znode's owner anyway.
  const seesAll = operators('dump')(caller, host) === undefined;
  const listed = seesAll ? all : all.filter(({ id }) => owned.has(id.toString()));
  const [{ servers }, now] = [node.members, host.clock.wall()];
  return {
    total: all.length,
    server: node.id,
    isOnlyServer: servers.length === 1,
    seesClients,
    sessions: listed.slice(0, MAX_ROWS).map(({ id, timeout }) => {
      const client = clients.get(id.toString());
      const ephemerals = owned.get(id.toString()) ?? [];
      const openers = servers.filter((server) => isSessionOf(server.id, id, now));
      return {
        id: formatZxid(id),
        timeout,
        isInProcess: host.isInProcess(id),
        openedAt: openers.length === 1 ? openers[0].id : undefined,
        ephemerals: ephemerals.slice(0, MAX_ROWS),
        process: ephemerals
          .slice(0, MAX_ROWS)
          .map((path) => signerOf(split(path)[1]))
          .find(Boolean),
        ephemeralCount: ephemerals.length,
        client: client && {
          remote: client.remote,
          isSecure: client.isSecure,
          latency: client.latency,
          requests: client.received,
        },
      };
    }),
  };
}

export async function watches(host: ServiceHost, caller: Caller): Promise<unknown> {
  const all = await inSlices(host.report, visibleWatches(host.report, caller, 'wchp'));
  const own = await host.inProcessWatches();
  const seesAll = caller.canUseWord('wchp');
  const idOf = operators('wchp')(caller, host) === undefined ? formatZxid : (): string => 'hidden';
  return {
    total: all.length,
    watches: all.slice(0, MAX_ROWS).map(([path, ids]) => ({ path, sessions: ids.map(idOf) })),
    inProcess: own && { ...own, watches: own.watches.filter(({ path }) => seesAll || caller.canSee(path)) },
  };
}
