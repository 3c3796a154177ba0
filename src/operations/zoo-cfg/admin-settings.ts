import { parseInteger } from '../../base/util/integer.ts';
import type { AdminOptions, PrometheusOptions } from '../../seams/http.ts';
import type { AdminSettings, ConfigDraft, Setting } from './draft.ts';
import { nonEmpty, trueOrFalse } from './values.ts';

export const newAdminSettings = (): AdminSettings => ({
  isEnabled: false,
  forceHttps: false,
  portUnification: false,
  needClientAuth: false,
  admin: { port: 8080 },
  hasPrometheus: false,
  // All addresses, as in ZooKeeper, because Prometheus runs on another machine.
  prometheus: { port: 7000, host: '::' },
});

const PROMETHEUS = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider';
const BUILT_IN = /^org\.apache\.zookeeper\.metrics\.impl\.(?:Default|Null)MetricsProvider$/;

const hostOf = (value: string): string => (nonEmpty(value) === '0.0.0.0' ? '::' : value);

const set =
  (take: (settings: AdminSettings, value: string) => void): Setting =>
  (value, { admin }) =>
    take(admin, value);

const enableServer: Setting = (value, { admin }, warn) => {
  admin.isEnabled = value !== 'false';
  if (admin.isEnabled && !/^(?:true|yes|on|1)$/i.test(value))
    warn('opens the admin port, as in ZooKeeper: only the value false disables it');
};

const metricsProvider: Setting = (value, { admin }, warn) => {
  admin.hasPrometheus = value === PROMETHEUS;
  if (!admin.hasPrometheus && !BUILT_IN.test(value)) warn('has no effect: only the Prometheus provider opens a port');
};

export const ADMIN_SETTINGS: ReadonlyMap<string, Setting> = new Map([
  ['admin.enableServer', enableServer],
  ['admin.serverAddress', set(({ admin }, value) => void (admin.host = hostOf(value)))],
  ['admin.serverPort', set(({ admin }, value) => void (admin.port = parseInteger(value, 0, 65535)))],
  ['admin.idleTimeout', set(({ admin }, value) => void (admin.idleTimeout = parseInteger(value, 1)))],
  ['admin.commandURL', set(({ admin }, value) => void (admin.commandUrl = nonEmpty(value)))],
  ['admin.page.changes.enabled', set(({ admin }, value) => void (admin.pageChanges = trueOrFalse(value)))],
  ['admin.allowedHosts', set(({ admin }, value) => void (admin.allowedHosts = nonEmpty(value).split(/\s*,\s*/)))],
  ['admin.snapshot.enabled', set(({ admin }, value) => void (admin.snapshot = trueOrFalse(value)))],
  ['admin.restore.enabled', set(({ admin }, value) => void (admin.restore = trueOrFalse(value)))],
  ['admin.rateLimiterIntervalInMS', set(({ admin }, value) => void (admin.restoreInterval = parseInteger(value, 0)))],
  ['admin.forceHttps', set((settings, value) => void (settings.forceHttps = trueOrFalse(value)))],
  ['admin.portUnification', set((settings, value) => void (settings.portUnification = trueOrFalse(value)))],
  ['admin.needClientAuth', set((settings, value) => void (settings.needClientAuth = trueOrFalse(value)))],
  ['metricsProvider.className', metricsProvider],
  ['metricsProvider.httpHost', set(({ prometheus }, value) => void (prometheus.host = hostOf(value)))],
  ['metricsProvider.httpPort', set(({ prometheus }, value) => void (prometheus.port = parseInteger(value, 0, 65535)))],
  [
    'metricsProvider.exportJvmInfo',
    set(({ prometheus }, value) => void (prometheus.processMetrics = trueOrFalse(value))),
  ],
]);

const NO_KEY_STORE = 'requires ssl.quorum.keyStore.location or ssl.keyStore.location';

/**
 * Applies the enabled services to the options. Returns an error if the port would be less secure than the file
 * specifies.
 */
export function finishAdmin({ options, admin, tls }: ConfigDraft, warn: (text: string) => void): string | undefined {
  if (admin.hasPrometheus) options.prometheus = admin.prometheus as PrometheusOptions;
  if (!admin.isEnabled) return undefined;
  options.admin = admin.admin as AdminOptions;
  const hasKeyStore = (tls.quorum.keyStore.location ?? tls.client.keyStore.location) !== undefined;
  if (admin.portUnification && !hasKeyStore) {
    admin.portUnification = false;
    warn(`admin.portUnification=true has no effect: it ${NO_KEY_STORE}`);
  }
  if (admin.needClientAuth && !admin.forceHttps)
    warn('admin.needClientAuth=true does not apply to plain HTTP: set admin.forceHttps=true');
  return admin.forceHttps && !hasKeyStore ? `admin.forceHttps=true: ${NO_KEY_STORE}` : undefined;
}
