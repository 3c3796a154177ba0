import type { PageArchive } from '../../admin/page-archive.ts';
import { everybody } from '../../admin/policy.ts';
import { prometheusText } from '../../metrics/prometheus.ts';
import type { Service, ServiceHost } from '../../node/service.ts';
import type { AdminOptions, PrometheusOptions } from '../../seams/http.ts';
import { commandRoutes, unknownCommand } from './commands.ts';
import { pageRoutes } from './page.ts';
import { type Route, router } from './router.ts';
import { type HttpAnswer, HttpService } from './server.ts';

/** What the HTTP ports must know of the options of the server. */
export interface Surroundings {
  /** Reads the past of this server, if it has files. */
  readonly archive: PageArchive | undefined;
  /** Whether no client port accepts a connection without a client certificate. */
  needsCertificate(): boolean;
}

/**
 * Everything that the admin port serves. Of two routes with one path, which `commandUrl` can cause, the later counts.
 */
export const adminRoutes = (options: AdminOptions, archive: PageArchive | undefined): Route[] => [
  { paths: ['/livez'], policy: everybody, isCrossSite: true, answer: ({ host }) => health(false, host) },
  { paths: ['/readyz'], policy: everybody, isCrossSite: true, answer: ({ host }) => health(true, host) },
  ...pageRoutes(archive, options.pageChanges ?? false),
  ...commandRoutes(options),
];

export function adminService(options: AdminOptions, { archive, needsCertificate }: Surroundings): Service {
  const { host: listenHost = '127.0.0.1', allowedHosts = [], tls, portUnification } = options;
  const missing = (path: string): HttpAnswer | undefined => unknownCommand(path, options);
  const handler = router(adminRoutes(options, archive), {
    hosts: [listenHost, ...allowedHosts],
    needsCertificate,
    missing,
  });
  const http = new HttpService('admin', 'admin server', options, handler);
  const isExposed = !LOOPBACK.test(listenHost) && (tls === undefined || portUnification === true);
  return {
    open: (host) => {
      const warning = `admin server accepts plain HTTP on ${listenHost}: credentials and data are not encrypted (admin.forceHttps, option admin.tls)`;
      if (isExposed) host.logger('warn', warning, { server: host.node.id });
      http.open(host);
    },
    close: () => http.close(),
  };
}

const LOOPBACK = /^(?:localhost|127\.[\d.]+|::1)$/;

/** An orchestrator restarts a server that does not live, and sends no clients to one that is not ready. */
function health(wantsReady: boolean, { node, report }: ServiceHost): HttpAnswer {
  const isReady = report.mode !== null;
  const body = `${isReady ? 'serving' : 'not serving'}: server ${node.id}, ${node.role}\n`;
  return { status: isReady || !wantsReady ? 200 : 503, body };
}

/** Everything that the port for Prometheus serves. */
export const prometheusRoutes = ({ processMetrics = true }: PrometheusOptions): Route[] => [
  {
    paths: ['/metrics'],
    policy: everybody,
    isCrossSite: true,
    answer: ({ url, caller, host: { report } }) => {
      const wanted = new Set(url.searchParams.getAll('name[]'));
      const all = [...caller.visibleMetrics(report.families()), ...(processMetrics ? report.processFamilies() : [])];
      const families = wanted.size === 0 ? all : all.filter(({ name }) => wanted.has(name));
      return { type: 'text/plain; version=0.0.4; charset=utf-8', body: prometheusText(families) };
    },
  },
];

export const prometheusService = (options: PrometheusOptions, { needsCertificate }: Surroundings): Service =>
  new HttpService(
    'prometheus',
    'metrics for Prometheus',
    options,
    router(prometheusRoutes(options), { hosts: [], needsCertificate }),
  );
