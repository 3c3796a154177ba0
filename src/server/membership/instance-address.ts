import type { Check } from '../../base/util/shape.ts';
import { notAnAddress, parseAddress } from '../../client/remote/address.ts';
import { canBeHost } from '../../client/remote/host-syntax.ts';

/* The addresses of a fleet's instances, as the option `discover` and the discovery port state them. */

/** The number of consecutive ports that an instance uses: for discovery, the quorum and elections. */
export const PORTS_PER_INSTANCE = 3;
export const MAX_PORT = 65536 - PORTS_PER_INSTANCE;

/** The address of a discovery port. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

export const formatAddress = ({ host, port }: Address): string => `${host.includes(':') ? `[${host}]` : host}:${port}`;

/** Excludes the characters that would change the meaning of a configuration line. */
export const isHost: Check = (value) => typeof value === 'string' && /^[\w.:%-]{1,255}$/.test(value);

/**
 * The host of an instance's entry until the instance corrects its address. It differs from the hosts of `members`,
 * which can have the same ports, and can include another placeholder.
 */
export function placeholderHost(members: readonly { readonly host: string }[]): string {
  const taken = new Set(members.map(({ host }) => host.toLowerCase()));
  let host = 'localhost.';
  for (let i = 2; taken.has(host); i++) host = `${i}.localhost.`;
  return host;
}

type List = string | readonly string[];
/** The option `discover`. */
export type DiscoverySource = List | (() => List | Promise<List>);

/** Parses a value of `discover`. An entry without a port gets `port`. Throws an Error that names an invalid entry. */
export function parseList(list: unknown, port: number): Address[] {
  const entries: unknown = typeof list === 'string' ? list.split(',') : list;
  if (!Array.isArray(entries) || !entries.every((entry) => typeof entry === 'string'))
    throw new TypeError('must be a string or a list of strings');
  return entries
    .map((entry: string) => entry.trim())
    .filter((entry) => entry !== '')
    .map((entry) => {
      const isBareIpv6 = /^[^[]*:.*:/.test(entry);
      const address = isBareIpv6 ? { host: entry, port } : parseAddress(entry, 'discovery', port);
      if (!isHost(address.host) || !canBeHost(address.host)) throw notAnAddress(entry, 'discovery');
      if (address.port <= MAX_PORT) return address;
      throw new RangeError(
        `the port of ${JSON.stringify(entry)} must be at most ${MAX_PORT}: an instance uses the next two`,
      );
    });
}
