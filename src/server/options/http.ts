import { badOption, integerOption, optionError } from '../../base/validation/values.ts';
import type { AdminOptions, HttpAddress, PrometheusOptions } from '../../seams/http.ts';
import { DEFAULTS } from './settings.ts';

/** The options in `Names` have their defaults filled in. */
type With<Options, Names extends keyof Options> = Options & { readonly [Name in Names]-?: NonNullable<Options[Name]> };

export type ResolvedHttp = With<HttpAddress, keyof typeof DEFAULTS.http>;
export type ResolvedAdmin = ResolvedHttp & With<AdminOptions, keyof typeof DEFAULTS.admin>;
export type ResolvedPrometheus = ResolvedHttp & With<PrometheusOptions, keyof typeof DEFAULTS.prometheus>;

export function resolveAdmin(given: AdminOptions): ResolvedAdmin {
  const admin = { ...DEFAULTS.http, ...DEFAULTS.admin, ...given };
  integerOption('admin.restoreInterval', admin.restoreInterval, 0);
  checkAddress('admin', admin);
  return admin;
}

export function resolvePrometheus(given: PrometheusOptions): ResolvedPrometheus {
  const prometheus = { ...DEFAULTS.http, ...DEFAULTS.prometheus, ...given };
  checkAddress('prometheus', prometheus);
  return prometheus;
}

function checkAddress(option: string, { port, host, idleTimeout, tls, portUnification }: ResolvedHttp): void {
  integerOption(`${option}.port`, port, 0, 65535);
  integerOption(`${option}.idleTimeout`, idleTimeout, 1);
  if (typeof host !== 'string' || host === '')
    throw badOption(`${option}.host`, 'must be a host name or an IP address', host);
  if (portUnification && tls === undefined) throw optionError(`${option}.portUnification`, `requires ${option}.tls`);
}
