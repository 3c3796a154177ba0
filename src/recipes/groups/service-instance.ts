import { asError } from '../../base/util/exceptions.ts';
import { losslessJson } from '../../base/util/lossless-json.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { checkedLength } from '../runtime/options.ts';
import { buildUri, type UriPart, uriParts, uriSpecOf } from './uri-spec.ts';

/** Curator's lifetime of an instance. This library registers `DYNAMIC` instances, which end with their session. */
export type ServiceType = 'DYNAMIC' | 'STATIC' | 'PERMANENT' | 'DYNAMIC_SEQUENTIAL';

/** What an instance publishes about itself. */
export interface ServiceDetails<Payload = unknown> {
  readonly address?: string | null | undefined;
  readonly port?: number | null | undefined;
  readonly sslPort?: number | null | undefined;
  /** Any JSON value. */
  readonly payload?: Payload | null | undefined;
  /** A URI template over the other fields, such as `{scheme}://{address}:{port}/api`. See {@link uriOf}. */
  readonly uriSpec?: string | null | undefined;
  /** Set to false to take the instance out of load balancing. @default true */
  readonly enabled?: boolean | undefined;
}

/** A process that offers a service. */
export interface ServiceInstance<Payload = unknown> extends Required<ServiceDetails<Payload>> {
  /** Name of the service. */
  readonly name: string;
  readonly id: string;
  /** The registration time by the instance's own clock, in ms since the Unix epoch. */
  readonly registrationTimeUTC: number;
  readonly serviceType: ServiceType;
}

/** Checks that a service's name or id is a valid znode name. */
export function checkedName(field: 'name' | 'id', value: string): string {
  if (typeof value === 'string' && value !== '' && !value.includes('/'))
    return checkedLength(`a service's ${field}`, value);
  throw badArgument(`the ${field} of a service must be a non-empty string without a slash, not ${show(value)}`);
}

/**
 * Encodes an instance as Curator does. Curator before 2.12 rejects `enabled`, and later versions default it to true.
 */
export function encodeInstance(instance: ServiceInstance): string {
  const { name, id, address, port, sslPort, payload, registrationTimeUTC, serviceType, uriSpec, enabled } = instance;
  for (const [field, value] of Object.entries({ port, sslPort })) {
    if (value !== null && !(Number.isInteger(value) && value >= 0 && value <= 65535)) {
      throw badArgument(`the ${field} must be an integer from 0 to 65535, not ${show(value)}`);
    }
  }
  if (address !== null && typeof address !== 'string')
    throw badArgument(`the address must be a string, not ${show(address)}`);
  const stored = { name, id, address, port, sslPort, payload, registrationTimeUTC, serviceType };
  const parts = uriSpec === null ? null : { parts: uriParts(uriSpec) };
  try {
    return losslessJson({ ...stored, uriSpec: parts, ...(enabled ? {} : { enabled }) });
  } catch (error) {
    throw badArgument(`the service cannot be stored: ${asError(error).message}`);
  }
}

/** Throws if the data is not an instance. `Payload` is not validated. */
export function decodeInstance<Payload>(
  service: string,
  znodeName: string,
  znode: ZnodeData,
): ServiceInstance<Payload> {
  const stored = znode.json();
  if (typeof stored !== 'object' || stored === null || Array.isArray(stored))
    throw new TypeError('the data is not a ServiceInstance');
  const { name, id, address, port, sslPort, payload, registrationTimeUTC, serviceType, uriSpec, enabled } =
    stored as Partial<Omit<ServiceInstance<Payload>, 'uriSpec'> & { uriSpec: { parts?: readonly UriPart[] } | null }>;
  return {
    name: name ?? service,
    id: id ?? znodeName,
    address: address ?? null,
    port: port ?? null,
    sslPort: sslPort ?? null,
    payload: payload ?? null,
    registrationTimeUTC: registrationTimeUTC ?? 0,
    serviceType: serviceType ?? 'DYNAMIC',
    uriSpec: uriSpec?.parts === undefined ? null : uriSpecOf(uriSpec.parts),
    enabled: enabled ?? true,
  };
}

/**
 * Expands the instance's `uriSpec`; returns '' if it has none. `fields` adds variables to Curator's: `scheme` (`https`
 * if the instance has an `sslPort`, otherwise `http`), `name`, `id`, `address`, `port`, `ssl-port`,
 * `registration-time-utc` and `service-type`.
 */
export function uriOf(instance: ServiceInstance, fields: Readonly<Record<string, string | number>> = {}): string {
  const { name, id, address, port, sslPort, registrationTimeUTC, serviceType, uriSpec } = instance;
  return buildUri(uriSpec ?? '', {
    scheme: sslPort === null ? 'http' : 'https',
    name,
    id,
    address,
    port,
    'ssl-port': sslPort,
    'registration-time-utc': registrationTimeUTC,
    'service-type': serviceType.toLowerCase(),
    ...fields,
  });
}
