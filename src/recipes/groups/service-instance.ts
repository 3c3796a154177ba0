import { badArgument, show } from '../../session/arguments.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { buildUri, type UriPart, uriParts, uriSpecOf } from './uri-spec.ts';

/** What Curator calls the lifetime of an instance. Those of this library are `DYNAMIC`: they go with their session. */
export type ServiceType = 'DYNAMIC' | 'STATIC' | 'PERMANENT' | 'DYNAMIC_SEQUENTIAL';

/** What an instance tells of itself. */
export interface ServiceDetails<Payload = unknown> {
  readonly address?: string | null;
  readonly port?: number | null;
  readonly sslPort?: number | null;
  /** Anything that JSON can hold. */
  readonly payload?: Payload | null;
  /** How to make a URI of the other fields, such as `{scheme}://{address}:{port}/api`. See {@link uriOf}. */
  readonly uriSpec?: string | null;
  /** False for an instance that should not be chosen now. @default true */
  readonly enabled?: boolean;
}

/** A process that offers a service. */
export interface ServiceInstance<Payload = unknown> extends Required<ServiceDetails<Payload>> {
  /** Name of the service. */
  readonly name: string;
  readonly id: string;
  /** When it was registered, ms since 1970 by its own clock. */
  readonly registrationTimeUTC: number;
  readonly serviceType: ServiceType;
}

/** The name or the id of a service, if it can be the name of a znode. */
export function checkedName(field: 'name' | 'id', value: string): string {
  if (typeof value === 'string' && value !== '' && !value.includes('/')) return value;
  throw badArgument(`the ${field} of a service must be a text without a /, not ${show(value)}`);
}

/** The instance as Curator stores it. Versions before 2.12 do not accept `enabled`, and the others take it for true. */
export function encodeInstance(instance: ServiceInstance): string {
  const { name, id, address, port, sslPort, payload, registrationTimeUTC, serviceType, uriSpec, enabled } = instance;
  for (const [field, value] of Object.entries({ port, sslPort })) {
    if (value !== null && !(Number.isInteger(value) && value >= 0 && value <= 65535)) {
      throw badArgument(`the ${field} must be a whole number from 0 to 65535, not ${show(value)}`);
    }
  }
  if (address !== null && typeof address !== 'string')
    throw badArgument(`the address must be a string, not ${show(address)}`);
  const stored = { name, id, address, port, sslPort, payload, registrationTimeUTC, serviceType };
  const parts = uriSpec === null ? null : { parts: uriParts(uriSpec) };
  try {
    return JSON.stringify({ ...stored, uriSpec: parts, ...(enabled ? {} : { enabled }) });
  } catch (error) {
    throw badArgument(
      `the payload cannot be written as JSON: ${error instanceof Error ? error.message : String(error)}`,
    );
  }
}

/** Throws when the data is not that of an instance. `Payload` is what registrations put there. */
export function decodeInstance<Payload>(
  service: string,
  znodeName: string,
  znode: ZnodeData,
): ServiceInstance<Payload> {
  const stored = znode.json();
  if (typeof stored !== 'object' || stored === null || Array.isArray(stored))
    throw new TypeError('the data is no ServiceInstance');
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
 * The URI that the instance's `uriSpec` makes, '' without one. `fields` are for names beside those that
 * Curator knows: `scheme` (`https` for an instance with an `sslPort`, else `http`), `name`, `id`,
 * `address`, `port`, `ssl-port`, `registration-time-utc` and `service-type`.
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
