import type { SnapshotSource } from '../../base/model/records.ts';
import { formatZxid } from '../../base/model/zxid.ts';
import { type AdminCommand, COMMANDS, NOT_SERVING, runCommand } from '../../operations/admin/commands.ts';
import { jsonPieces } from '../../operations/admin/json.ts';
import { inSlices, Turns } from '../../operations/admin/pacing.ts';
import { anyone, operators, readersOfAll } from '../../operations/admin/policy.ts';
import { snapshotFile } from '../../operations/admin/snapshot-command.ts';
import { backupName } from '../../operations/archive/store/backup-names.ts';
import { labelled } from '../../operations/archive/store/label.ts';
import { joined } from '../../server/client-port/long-reports.ts';
import type { ServiceHost } from '../../server/node/service.ts';
import type { ResolvedAdmin } from '../../server/options/http.ts';
import { commandRefusal, commandResponse } from './command-response.ts';
import { restoreRoute } from './restore.ts';
import type { HttpExchange, Route } from './router.ts';
import type { HttpResponse } from './server.ts';

/** The commands of ZooKeeper's admin server, and the page with links to them. */
export function commandRoutes(options: ResolvedAdmin): Route[] {
  const base = options.commandUrl;
  const names = COMMANDS.map(({ names }) => names[0]).sort();
  // The links are relative, because a proxy can serve the port below a path.
  const links = ({ pathname }: URL): string => {
    const directory = pathname.endsWith('/') ? '' : `${base.slice(base.lastIndexOf('/') + 1)}/`;
    return names.map((name) => `<a href="${directory}${name}">${name}</a>\n<br/>\n`).join('');
  };
  const commands = [...COMMANDS.map(reportRoute), snapshotRoute(options, new Turns()), restoreRoute(options)];
  return [
    {
      paths: [base, `${base}/`],
      policy: anyone,
      isCrossSite: true,
      answer: ({ url }) => ({ type: 'text/html; charset=utf-8', body: links(url) }),
    },
    ...commands.map((route) => ({
      ...route,
      paths: route.paths.map((name) => `${base}/${name}`),
      format: commandRefusal(route.paths[0]),
    })),
  ];
}

/** As in ZooKeeper, an unknown command returns status 200. Undefined for a path outside the command URL. */
export function unknownCommand(path: string, options: ResolvedAdmin): HttpResponse | undefined {
  const prefix = `${options.commandUrl}/`;
  if (!path.startsWith(prefix)) return undefined;
  const command = path.slice(prefix.length);
  return commandResponse({ command, error: `Unknown command: ${command}` });
}

const reportRoute = (command: AdminCommand): Route => ({
  paths: command.names,
  policy: command.word === null ? anyone : operators(command.word),
  isCrossSite: command.isMonitoring,
  answer: async ({ host, caller }) => {
    const fields = await runCommand(command, host, caller);
    if (command.isLong !== true) return commandResponse(fields);
    return { type: 'application/json', body: await inSlices(host.report, joined(jsonPieces(fields))) };
  },
});

const SNAPSHOT_OFF = 'The snapshot command is disabled: enable it with admin.snapshot.enabled (option admin.snapshot)';

const snapshotRoute = ({ snapshot }: ResolvedAdmin, turns: Turns): Route => ({
  paths: ['snapshot', 'snap'],
  policy: readersOfAll,
  disabled: snapshot ? undefined : { status: 503, error: SNAPSHOT_OFF },
  refused: ({ host, caller }) => host.audit?.command('snapshot', caller.ids, 'failure'),
  answer: (exchange) => download(exchange, turns),
});

/** Runs in the same turn as the policy, so the snapshot has the ACLs that were checked. */
function download({ host, caller }: HttpExchange, turns: Turns): HttpResponse {
  const { report, audit } = host;
  if (report.mode === null) return commandResponse({ command: 'snapshot', error: NOT_SERVING }, 503);
  const source = report.openSnapshot();
  audit?.command('snapshot', caller.ids, 'success');
  return {
    type: 'application/octet-stream',
    headers: { last_zxid: formatZxid(source.zxid) },
    body: snapshotFile(withLabel(source, host), turns),
  };
}

/** As in a backup that is made by hand, the state of a rehearsal gets no label. */
function withLabel(source: SnapshotSource, { fleet, node, clock }: ServiceHost): SnapshotSource {
  if (fleet === undefined || fleet.isRehearsal) return source;
  return labelled(source, backupName(fleet.name, node.ensembleId as string, source.zxid, clock.wall()));
}
