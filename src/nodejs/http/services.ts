import { createServer } from 'node:net';
import { isLoopback } from '../../base/util/ip-address.ts';
import { portUnavailable } from '../../io/transport/open-port.ts';
import { metricsWriter } from '../../operations/admin/metrics-text.ts';
import type { PageArchive } from '../../operations/admin/page-archive.ts';
import { anyone } from '../../operations/admin/policy.ts';
import type { Service } from '../../server/node/service.ts';
import { needsCertificate } from '../../server/options/credentials.ts';
import type { ResolvedAdmin, ResolvedHttp, ResolvedPrometheus } from '../../server/options/http.ts';
import type { NodePlan } from '../../server/options/plan.ts';
import { pageArchive } from '../archive.ts';
import { commandRoutes, unknownCommand } from './commands.ts';
import { pageRoutes } from './page.ts';
import { type Route, router } from './router.ts';
import { type HttpResponse, HttpService } from './server.ts';

/** What the HTTP ports need to know about the server's options. */
interface ServiceContext {
  /** Reads the history of this server, if it has a data directory. */
  readonly archive: PageArchive | undefined;
  /** The schemes of the option `authProviders`. */
  readonly customSchemes: readonly string[];
  /** Whether every client port requires a client certificate. */
  needsCertificate(): boolean;
}

/** The admin and Prometheus services that the options enable. Throws BAD_OPTIONS for invalid certificates. */
export function servicesOf({ options, admin, prometheus }: NodePlan): Service[] {
  const { dataDir, dataLogDir } = options;
  const archive = dataDir === undefined ? undefined : pageArchive(dataDir, dataLogDir);
  const customSchemes = Object.keys(options.authProviders ?? {});
  const surroundings: ServiceContext = { archive, customSchemes, needsCertificate: () => needsCertificate(options) };
  const services: Service[] = [];
  if (admin !== undefined) services.push(adminService(admin, surroundings));
  if (prometheus !== undefined) services.push(prometheusService(prometheus, surroundings));
  return services;
}

const probeRoute = (path: string, isLiveness: boolean): Route => ({
  paths: [path],
  policy: anyone,
  isCrossSite: true,
  answer: ({ host }) => {
    const state = host.isHung() ? 'application hung' : host.node.readiness().state;
    const passes = isLiveness ? state !== 'application hung' : state === 'serving';
    return { status: passes ? 200 : 503, body: `${state}: server ${host.node.id}, ${host.node.role}\n` };
  },
});

/** An orchestrator restarts a server that is not live, and routes no clients to one that is not ready. */
const PROBES: readonly Route[] = [probeRoute('/livez', true), probeRoute('/readyz', false)];

/** All routes of the admin port. If `commandUrl` makes two routes share a path, the later one wins. */
export const adminRoutes = (options: ResolvedAdmin, archive: PageArchive | undefined): Route[] => [
  ...PROBES,
  ...pageRoutes(archive, options.pageChanges ?? false),
  ...commandRoutes(options),
];

function adminService(options: ResolvedAdmin, { archive, ...access }: ServiceContext): Service {
  const { host: listenHost, allowedHosts = [], tls, portUnification } = options;
  const missing = (path: string): HttpResponse | undefined => unknownCommand(path, options);
  const handler = router(adminRoutes(options, archive), {
    hosts: [listenHost, ...allowedHosts],
    ...access,
    missing,
  });
  const http = new HttpService('admin', 'admin server', options, handler);
  const isExposed = !isLoopback(listenHost) && (tls === undefined || portUnification === true);
  return {
    open: (host) => {
      const warning = `admin server accepts plain HTTP on ${listenHost}, so credentials and data are not encrypted (admin.forceHttps, option admin.tls)`;
      if (isExposed) host.logger('warn', warning, { server: host.node.id });
      return http.open(host);
    },
    checkPort: () => checkPort(options),
    close: () => http.close(),
  };
}

/** All routes of the Prometheus port. */
export function prometheusRoutes({ processMetrics }: ResolvedPrometheus): Route[] {
  const write = metricsWriter();
  const answer: Route['answer'] = async ({ url, caller, host }) => {
    const wanted = new Set(url.searchParams.getAll('name[]'));
    const wants = (family: string): boolean => wanted.size === 0 || wanted.has(family);
    return {
      type: 'text/plain; version=0.0.4; charset=utf-8',
      body: await write(host, { caller, processMetrics, wants }),
    };
  };
  return [...PROBES, { paths: ['/metrics'], policy: anyone, isCrossSite: true, answer }];
}

function prometheusService(options: ResolvedPrometheus, { customSchemes, needsCertificate }: ServiceContext): Service {
  const handler = router(prometheusRoutes(options), { hosts: [], customSchemes, needsCertificate });
  const http = new HttpService('prometheus', 'metrics for Prometheus', options, handler);
  return { open: (host) => http.open(host), checkPort: () => checkPort(options), close: () => http.close() };
}

/** See {@link Service.checkPort}. The service itself reports any other failure when it opens the port. */
function checkPort({ host, port }: ResolvedHttp): Promise<Error | null> {
  return new Promise((resolve) => {
    const probe = createServer((socket) => socket.destroy());
    probe.on('error', (cause: NodeJS.ErrnoException) =>
      resolve(cause.code === 'EADDRINUSE' ? portUnavailable(`${host}:${port}`, cause) : null),
    );
    probe.listen({ host, port, exclusive: true }, () => probe.close(() => resolve(null)));
  });
}
